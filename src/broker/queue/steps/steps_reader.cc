#include "broker/queue/steps/steps_reader.h"

#include "broker/replicas/partition_host.h"
#include "partition/command.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

// After a recovery, another entry may have the index.
JobSteps steps_in_entry(const std::optional<Entry>& entry, Offset job) {
  if (!entry || entry->header.kind != EntryKind::kCommand) return {};
  auto command = partition::decode(entry->payload.bytes());
  auto* save = command ? std::get_if<partition::SaveSteps>(&*command) : nullptr;
  return save != nullptr && save->job == job ? std::move(save->steps) : JobSteps();
}

}  // namespace

ReadSteps StepsReader::read(const PartitionHost& host, Offset job, std::span<const StepKey> keys,
                            WakeUp* wake_up) {
  if (std::exchange(job_, job) != job) entries_.clear();
  std::vector<partition::StepPlace> places;
  for (const partition::StepPlace& place : host.partition().steps().places_of(job))
    if (keys.empty() || std::ranges::contains(keys, place.key)) places.push_back(place);

  for (const partition::StepPlace& place : places) {
    if (entries_.contains(place.entry)) continue;
    PartitionLog::FoundEntry found;
    if (!host.partition_log().is_lost(place.entry))
      found = host.partition_log().entry_at(place.entry, wake_up);
    if (found.pending || found.error != kafka::ErrorCode::kNone) return {found.pending, found.error};
    entries_.emplace(place.entry, steps_in_entry(found.entry, job));
  }

  ReadSteps read;
  // An entry with many steps has them in the order of their places, so the search goes on behind the last one.
  std::size_t next = 0;
  for (const partition::StepPlace& place : places) {
    const JobSteps& saved = entries_.at(place.entry);
    if (next >= saved.size() || saved[next].key() != place.key)
      next = static_cast<std::size_t>(std::ranges::find(saved, place.key, &JobStep::key) - saved.begin());
    if (next == saved.size() || place.kind == StepKind::kLost) {
      ++read.lost;
      continue;
    }
    read.steps.push_back(saved[next++]);
    read.steps.back().state = place.state;
    read.steps.back().has_failed = place.has_failed;
  }
  return read;
}

}  // namespace kontiki::broker

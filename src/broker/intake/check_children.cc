// The header of a child must be sound, and the partition must have room for its row. check_ids() drops the repeats.

#include "broker/intake/checks.h"
#include "kafka/job_headers.h"
#include "metadata/levels.h"
#include "model/child_jobs.h"
#include "partition/record_times.h"

#include <fmt/format.h>

#include <map>
#include <utility>

namespace kontiki::broker::intake {
namespace {

std::optional<std::string> mistake_of_child(const OpenBatch& batch, const OpenBatch::Record& record,
                                            const std::optional<CallHeader>& header, const Arrival& arrival) {
  if (arrival.cluster.level() < metadata::kLevelOfChildJobs)
    return fmt::format("the header {} needs feature level {}: upgrade all brokers first", kCallHeader,
                       metadata::kLevelOfChildJobs);
  if (!header)
    return fmt::format("the header {} is not that of a child job: leave it out, and use job.call()",
                       kCallHeader);
  const auto times = partition::RecordTimes::of(record);
  if (times.has_unique_id || times.has_batch_headers || batch.header().is_transactional())
    return "a child job cannot have a unique id, belong to a batch or a transaction, or run after a batch";
  return std::nullopt;
}

}  // namespace

std::optional<Refusal> check_children(const OpenBatch& batch, const Arrival& arrival, Facts& facts) {
  if (!facts.has_call_headers) return std::nullopt;
  const partition::Children& known = arrival.partition.children();
  std::map<CallId, QueuePlace> places;
  BadRecords bad;
  bool has_new = false;
  batch.for_each([&](const OpenBatch::Record& record) {
    const auto found = kafka::last_header(record, kCallHeader);
    if (!found) return;
    const auto header = decode_call_header(found->value.value_or(Bytes()));
    if (auto mistake = mistake_of_child(batch, record, header, arrival))
      return bad.add(record.offset_delta, kafka::ErrorCode::kInvalidRecord, std::move(mistake));
    const partition::Children::Family* family = known.family(header->call);
    // A restore may have moved the parent to another offset, so only its partition must be the same.
    const QueuePlace& place = header->origin.parent_place;
    const auto first =
        places.try_emplace(header->call, family == nullptr ? place : family->origin.parent_place).first;
    if (first->second != place)
      return bad.add(record.offset_delta, kafka::ErrorCode::kInvalidRecord,
                     fmt::format("the header {} names another parent than the other children of its call: "
                                 "leave it out, and use job.call()",
                                 kCallHeader));
    has_new |= !arrival.partition.offset_of_child(header->call, header->number);
  });
  if (!bad.is_empty() || !has_new) return std::move(bad).refusal();
  if (!arrival.room.takes_tokens) return arrival.room.refusal("child jobs");
  if (known.saved_bytes() < partition::Children::kSavedBytesMax) return std::nullopt;
  const std::string why =
      "the partition has too many child jobs: try later, start more workers, or add partitions";
  return Refusal{.error = kafka::ErrorCode::kNotEnoughReplicas, .message = why, .note = why};
}

}  // namespace kontiki::broker::intake

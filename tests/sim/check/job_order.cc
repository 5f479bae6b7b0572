#include "sim/check/job_order.h"

#include "kafka/job_headers.h"
#include "model/record_headers.h"
#include "partition/command.h"
#include "partition/moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace kontiki::sim {
namespace {

std::int64_t due_ms_of(const RecordBatchView& batch, const RecordBatchView::Record& record) {
  std::int64_t due_ms = 0;
  for_each_header(record, [&](const RecordHeader& header) {
    const auto number = [&] { return std::stoll(std::string(as_text(*header.value))); };
    if (header.name == "x-opt-delivery-time") due_ms = number();
    if (header.name == "x-opt-delivery-delay")
      due_ms = (batch.is_log_append_time() ? batch.max_timestamp() : record.timestamp) + number();
  });
  return due_ms;
}

class QueueReplay {
 public:
  QueueReplay(const Losses& losses, bool is_in_place, Index ordered_from)
      : losses_(losses), is_in_place_(is_in_place), ordered_from_(ordered_from) {}

  std::string read(const Entry& entry) {
    const RecordBatchView batch = *RecordBatchView::parse(entry.payload.bytes());
    std::string wrong;
    batch.for_each([&](const RecordBatchView::Record& record) {
      const Offset offset = entry.header.base_offset + record.offset_delta;
      const std::string value(as_text(record.value.value_or(Bytes())));
      if (partition::move_number(batch) && set_aside_.erase(value) == 0)
        wrong = fmt::format("offset {} is a second copy, or the copy of a job that was not set aside",
                            offset.value);
      if (is_set_aside(batch, record) && !is_in_place_) return set_aside_.insert(value).second;
      Job& job = jobs_[offset];
      job.has_long_delay = is_set_aside(batch, record);
      // A broker whose clock was ahead at its start has stamped a time that says nothing about the arrival.
      if (losses_.is_committed_after(entry.header.index, batch.max_timestamp()))
        job.due_ms = due_ms_of(batch, record);
      if (!record.key) return true;
      job.key = as_text(*record.key);
      job.has_no_place = job.has_long_delay && entry.header.index < ordered_from_;
      if (!job.has_no_place) by_key_[*job.key].push_back(offset);
      return true;
    });
    return wrong;
  }

  std::string apply(const share::Change& change, Index index) {
    Group& group = groups_[change.group];
    for (const auto& [offset, rank] : change.ranks)
      if (const std::string what = check_ranked(offset, rank, group, index); !what.empty())
        return fmt::format("offset {} gets its rank in group {} by entry {}, {}", offset.value, change.group,
                           index.value, what);
    for (const share::Part& part : change.parts)
      for (Offset at = part.first; at <= part.last; ++at) {
        if (part.state == share::State::kFinished) group.finished.insert(at);
        if (part.state != share::State::kAcquired) continue;
        // A worker may extend a lock that it has got before the order.
        if (index < ordered_from_) group.unordered.emplace(at, part.deliveries);
        if (group.unordered.contains({at, part.deliveries})) continue;
        if (const std::string what = check_acquired(at, group, index); !what.empty())
          return fmt::format("offset {} goes to group {} by entry {}, {}", at.value, change.group,
                             index.value, what);
      }
    return {};
  }

  // An operator's change ends the delay of each job that it ranks. A short delay keeps its place.
  std::string apply(const share::NoteJobs& note, Index index) {
    for (const share::Change& change : note.changes) {
      for (const auto& [offset, rank] : change.ranks) {
        Job& job = jobs_[offset];
        job.due_ms = 0;
        if (!(job.has_long_delay && job.key) && rank.place == offset) job.run_rank = rank;
      }
      if (std::string what = apply(change, index); !what.empty()) return what;
    }
    return {};
  }

  std::size_t still_set_aside() const { return set_aside_.size(); }

 private:
  struct Job {
    std::optional<std::string> key = {};
    std::int64_t due_ms = 0;
    bool has_long_delay = false;
    std::optional<share::Rank> run_rank = {};
    bool has_no_place = false;  // its long delay may have ended before the order
  };
  struct Group {
    std::set<Offset> finished;
    std::set<std::pair<Offset, int>> unordered;    // deliveries
    std::map<Offset, share::Rank> ranks;           // after long delays
    std::map<std::string, share::Rank> delivered;  // the last rank of each key
  };

  // None: its long delay is not over.
  std::optional<share::Rank> rank_of(Offset offset, const Group& group) const {
    if (!jobs_.at(offset).has_long_delay) return share::Rank{offset};
    const auto given = group.ranks.find(offset);
    return given == group.ranks.end() ? std::nullopt : std::optional(given->second);
  }

  // A job that comes back from a page names its rank again.
  std::string check_ranked(Offset offset, share::Rank rank, Group& group, Index index) const {
    const auto job = jobs_.find(offset);
    if (job != jobs_.end() && (job->second.run_rank == rank || job->second.has_no_place)) return {};
    if (job == jobs_.end() || !job->second.has_long_delay || !job->second.key)
      return "though it has no long delay";
    const auto [given, is_new] = group.ranks.emplace(offset, rank);
    if (!is_new) return given->second == rank ? "" : "and had another one";
    if (!losses_.is_committed_after(index, job->second.due_ms)) return "before it is due";
    const auto last = group.delivered.find(*job->second.key);
    return last != group.delivered.end() && rank < last->second ? "before a job that was delivered" : "";
  }

  std::string check_acquired(Offset offset, Group& group, Index index) const {
    const auto job = jobs_.find(offset);
    if (job == jobs_.end()) return "though it is set aside";
    if (!losses_.is_committed_after(index, job->second.due_ms)) return "before it is due";
    if (!job->second.key || job->second.has_no_place) return {};
    const auto rank = rank_of(offset, group);
    if (!rank) return "before it has a place among the jobs of its key";
    group.delivered[*job->second.key] = *rank;
    const Offset gone_below = losses_.gone_below(index);
    for (const Offset earlier : by_key_.at(*job->second.key))
      if (earlier >= gone_below && !group.finished.contains(earlier) &&
          rank_of(earlier, group).value_or(*rank) < *rank)
        return fmt::format("while offset {} of its key is not finished", earlier.value);
    return {};
  }

  const Losses& losses_;
  const bool is_in_place_;
  const Index ordered_from_;
  std::map<Offset, Job> jobs_;
  std::map<std::string, std::vector<Offset>> by_key_;
  std::set<std::string> set_aside_;  // the values of those without a copy
  std::map<std::string, Group> groups_;
};

}  // namespace

bool keeps_jobs_in_place(const FoundLog& log) {
  const Slice command = partition::encode(partition::KeepJobsInPlace{});
  return std::ranges::any_of(log.entries, [&](const Entry& entry) {
    return entry.header.kind == EntryKind::kCommand && entry.payload == command;
  });
}

bool is_set_aside(const RecordBatchView& batch, const RecordBatchView::Record& record) {
  if (!batch.is_log_append_time()) return due_ms_of(batch, record) - record.timestamp >= kSetAsideAgeMs;
  // The broker dates a batch whose jobs all have relative delays.
  return kafka::last_header(record, "x-opt-delivery-delay") &&
         due_ms_of(batch, record) - batch.max_timestamp() >= kSetAsideAgeMs;
}

std::string judge_job_order(const PartitionKey& key, const FoundLog& log, const Losses& losses,
                            Index ordered_from) {
  QueueReplay replay(losses, keeps_jobs_in_place(log), ordered_from);
  for (const Entry& entry : log.entries) {
    std::string what;
    if (entry.header.kind == EntryKind::kData) what = replay.read(entry);
    const auto command =
        entry.header.kind == EntryKind::kCommand ? partition::decode(entry.payload.bytes()) : std::nullopt;
    if (const auto* change = command ? std::get_if<share::Change>(&*command) : nullptr)
      what = replay.apply(*change, entry.header.index);
    if (const auto* plan = command ? std::get_if<partition::MovePlan>(&*command) : nullptr)
      what = replay.apply(plan->share_change(), entry.header.index);
    if (const auto* note = command ? std::get_if<share::NoteJobs>(&*command) : nullptr)
      what = replay.apply(*note, entry.header.index);
    if (!what.empty()) return fmt::format("{}: {}", key.text(), what);
  }
  if (replay.still_set_aside() == 0) return {};
  return fmt::format("{}: {} jobs were set aside and never came back", key.text(), replay.still_set_aside());
}

}  // namespace kontiki::sim

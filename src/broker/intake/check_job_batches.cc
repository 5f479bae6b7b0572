// A queue takes members and followers only with its setting, and while it has room for them.

#include "broker/intake/checks.h"
#include "broker/intake/joining_jobs.h"
#include "kafka/job_headers.h"
#include "partition/record_times.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

namespace kontiki::broker::intake {
namespace {

using kafka::ErrorCode;
using partition::JobBatches;

// The names of one announcement have at most so many bytes.
constexpr std::size_t kJoinedNameBytesMax = 16u << 20;

std::optional<std::string> mistake_of_joining(const JobBatchFields& fields, const OpenBatch& batch,
                                              const OpenBatch::Record& record, const Arrival& arrival) {
  const std::string_view header = fields.batch ? kBatchHeader : fields.after ? kAfterHeader : kWhenHeader;
  if (!arrival.queue.rules->has_batches)
    return fmt::format("the header {} needs a queue with batches: run `kontiki queue alter {} --batches`",
                       header, arrival.topic);
  if (batch.header().is_transactional())
    return fmt::format("a job with the header {} cannot be part of a transaction: add it after the commit",
                       header);
  bool follows_several = false;
  for_each_header(record, [&](const RecordHeader& one) {
    if (one.name == kAfterHeader && as_text(one.value.value_or(Bytes())) != fields.after)
      follows_several = true;
  });
  if (follows_several)
    return fmt::format("a job follows one batch, so give it one header {}: put all members into that batch",
                       kAfterHeader);
  const auto times = partition::RecordTimes::of(record);
  return fields.mistake(times.due_ms(0) > 0, "x-opt-");
}

std::string_view batch_of_original(Offset job, const partition::JoinJobBatches& join,
                                   const partition::Partition& state) {
  if (job >= join.base) {
    const auto at = std::ranges::lower_bound(join.jobs, job, {}, &partition::JoinJobBatches::Jobs::last);
    return at == join.jobs.end() || at->first > job ? std::string_view() : at->batch;
  }
  if (job >= state.high_watermark()) return state.pending_joins().batch_of(job);
  const auto member = state.batches().members().state_of(job);
  return member ? std::string_view(state.batches().all().at(member->batch).name) : std::string_view();
}

// The name of a flow is no batch, so such a follower would run at once. `joined` has the batches of the earlier records.
bool follows_name_of_flow(std::string_view after, const std::set<std::string, std::less<>>& joined,
                          const partition::Partition& state) {
  if (joined.contains(after) || state.pending_joins().has_members_of(after)) return false;
  const auto batch = state.batches().find(after);
  if (batch && state.batches().members().tally_of(*batch).runs > 0) return false;
  const std::string first_step = std::string(after) + "/1";
  return joined.contains(first_step) || state.pending_joins().has_members_of(first_step) ||
         !state.batches().steps_of(after).empty();
}

// All steps of the earlier run have ended, but its `on_failure` is not decided yet. That takes a moment.
bool is_about_to_end(const std::string& flow, const JobBatches& known) {
  bool is_due = false;
  for (const partition::JobBatchNumber step : known.steps_of(flow)) {
    if (known.members().tally_of(step).open > 0) return false;
    is_due |= known.due().contains(step);
  }
  return is_due;
}

std::optional<Refusal> refusal_for_room(const partition::JoinJobBatches& join, const Arrival& arrival) {
  const JobBatches& known = arrival.partition.batches();
  std::set<std::string_view> new_names;
  std::int64_t runs = 0;
  std::size_t bytes = 0;
  for (const partition::JoinJobBatches::Jobs& jobs : join.jobs)
    for (const std::string_view name : {std::string_view(jobs.batch), std::string_view(jobs.after)}) {
      if (name.empty()) continue;
      ++runs;
      bytes += name.size();
      if (!known.find(name)) new_names.insert(name);
    }
  if (runs > JobBatches::kBatchesMax || bytes > kJoinedNameBytesMax)
    return Refusal{ErrorCode::kMessageTooLarge,
                   "the jobs change their batches too often: send fewer at once"};
  if (arrival.room.is_full()) return arrival.room.refusal("batches");
  const std::int64_t pending = 2 * arrival.partition.pending_joins().rows();
  if (known.has_room(new_names.empty() ? 0 : std::ssize(new_names) + pending, runs + pending, arrival.now_ms))
    return std::nullopt;
  const std::string why = fmt::format(
      "a queue has at most {} batches, and {} runs of neighbouring members: try later, or start more workers",
      JobBatches::kBatchesMax, JobBatches::kRunsMax);
  return Refusal{.error = ErrorCode::kNotEnoughReplicas, .message = why, .note = why};
}

}  // namespace

std::optional<Refusal> check_job_batches(const OpenBatch& batch, const Arrival& arrival, Facts& facts) {
  const bool is_moved = arrival.origin == Origin::kMove;
  if (!is_moved && !facts.has_batch_headers) return std::nullopt;
  const Offset base = arrival.partition.log_end_offset();
  JoiningJobs joining(std::string(arrival.topic), base, arrival.now_ms, is_moved);
  std::set<std::string, std::less<>> joined;
  const ProducedRecords none;
  const ProducedRecords& answers = facts.unique ? facts.unique->records : none;
  BadRecords bad;
  Offset next = base;
  batch.for_each([&](const OpenBatch::Record& record) {
    const auto* answer = answers.empty() ? nullptr : &answers[static_cast<std::size_t>(record.offset_delta)];
    const bool is_stored = answer == nullptr || Offset(answer->offset) == next;
    if (is_stored) ++next;
    // A known token gets its first answer, whatever the settings are now.
    if (!is_stored && !answer->is_repeat) return;
    const JobBatchFields fields = joining.fields_of(record);
    if (fields.is_empty()) return;
    auto mistake = is_moved ? std::nullopt : mistake_of_joining(fields, batch, record, arrival);
    // A job that returns is dropped as any repeat is, and its failure stands.
    if (!mistake && !is_stored && fields.batch && !kafka::last_header(record, kReturnedHeader) &&
        batch_of_original(Offset(answer->offset), joining.command(), arrival.partition) != *fields.batch)
      mistake =
          "a job outside of this batch has the same unique id, so a follower would not wait for it: use another id";
    if (!mistake && is_stored && !is_moved && fields.after && !kafka::last_header(record, kReturnedHeader) &&
        follows_name_of_flow(*fields.after, joined, arrival.partition))
      mistake = "after names a flow, so the job would run at once: name the flow's last step, such as NAME/2";
    if (fields.batch && !joined.contains(*fields.batch)) joined.emplace(*fields.batch);
    if (!is_stored && fields.batch && Offset(answer->offset) < base) joining.note_repeat_in(*fields.batch);
    if (mistake)
      bad.add(record.offset_delta, ErrorCode::kInvalidRecord, std::move(mistake));
    else if (is_stored)
      joining.add(next - 1, fields, record);
  });
  if (!bad.is_empty()) return std::move(bad).refusal();
  if (joining.command().jobs.empty()) return std::nullopt;
  if (auto refusal = is_moved ? std::nullopt : refusal_for_room(joining.command(), arrival)) return refusal;
  partition::JoinJobBatches join = std::move(joining).take();
  for (const std::string& flow : join.begun_flows)
    if (!is_moved && is_about_to_end(flow, arrival.partition.batches()))
      return Refusal{ErrorCode::kNotEnoughReplicas, "the earlier run of this flow is just ending: try again"};
  facts.joins = std::move(join);
  return std::nullopt;
}

}  // namespace kontiki::broker::intake

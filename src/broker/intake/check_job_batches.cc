// A queue takes members and followers only with its setting, and while it has room for them. It refuses a follower that
// would run too early, too late or never.

#include "base/printable.h"
#include "broker/intake/checks.h"
#include "broker/intake/joining_jobs.h"
#include "broker/intake/named_flows.h"
#include "kafka/job_headers.h"
#include "partition/job_batches/follower_circles.h"
#include "partition/record_times.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::broker::intake {
namespace {

using kafka::ErrorCode;
using partition::JobBatches;

// The names of one announcement have at most so many bytes.
constexpr std::size_t kJoinedNameBytesMax = 16u << 20;

std::optional<std::string> mistake_of_joining(const JobBatchFields& fields, const OpenBatch& batch,
                                              const OpenBatch::Record& record, const Arrival& arrival,
                                              const Facts& facts) {
  const std::string_view header = fields.batch ? kBatchHeader : fields.after ? kAfterHeader : kWhenHeader;
  if (!arrival.queue.rules->has_batches && !facts.turns_on_batches)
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

// A follower that a producer adds. A redrive or a merge has not brought it back.
struct NewFollower {
  std::int32_t place;
  Offset job;
  JobBatchFields fields;
  // It has a key, and later jobs of that key may not pass it.
  bool keeps_place;
  bool is_added_again;
};

// The batches of the members in the arriving records.
using JoinedBatches = std::set<std::string_view, std::less<>>;

bool has_any_member(std::string_view name, const JoinedBatches& joined, const partition::Partition& state) {
  if (joined.contains(name) || state.pending_joins().has_members_of(name)) return true;
  const auto batch = state.batches().find(name);
  return batch && state.batches().members().tally_of(*batch).runs > 0;
}

std::optional<std::string> mistake_of_follower(const NewFollower& follower, const JoinedBatches& joined,
                                               const Arrival& arrival) {
  if (follower.keeps_place && arrival.queue.rules->is_ordered && !follower.is_added_again)
    return std::string(kMistakeOfKeyedFollower);
  const std::string_view after = *follower.fields.after;
  const partition::Partition& state = arrival.partition;
  if (has_any_member(after, joined, state)) return std::nullopt;
  if (has_any_member(std::string(after) + "/1", joined, state) || !state.batches().steps_of(after).empty())
    return "after names a flow, so the job would run at once: name the flow's last step, such as NAME/2";
  if (follower.fields.may_be_empty) return std::nullopt;
  return fmt::format(
      "the batch '{}' has no members in this queue, so the job would run at once: check the name and add the "
      "members first, or allow it with may_be_empty",
      printable(after));
}

bool awaits_failure_of(std::string_view name, const partition::Partition& state) {
  for (const partition::JoinJobBatches::Jobs* jobs : state.pending_joins().followers_of(std::string(name)))
    if (jobs->when == When::kFailed) return true;
  const auto batch = state.batches().find(name);
  if (!batch) return false;
  const partition::JobRuns& followers = state.batches().followers();
  for (auto run = followers.next_waiting_of(*batch, Offset(0)); run;
       run = followers.next_waiting_of(*batch, run->last + 1))
    if (run->state.when == When::kFailed) return true;
  return false;
}

std::optional<Refusal> refusal_of_followers(const std::vector<NewFollower>& followers,
                                            const JoinedBatches& joined,
                                            const partition::JoinJobBatches& join, const Arrival& arrival) {
  if (followers.empty()) return std::nullopt;
  const partition::Partition& state = arrival.partition;
  const auto closing = partition::job_that_closes_circle(state.batches(), state.pending_joins(), join);
  BadRecords bad;
  for (const NewFollower& follower : followers) {
    if (auto mistake = mistake_of_follower(follower, joined, arrival))
      bad.add(follower.place, ErrorCode::kInvalidRecord, std::move(mistake));
    else if (follower.job == closing)
      bad.add(
          follower.place, ErrorCode::kInvalidRecord,
          fmt::format("the batch '{}' waits for this job's batch '{}', so both would wait for ever: follow "
                      "another batch",
                      printable(*follower.fields.after), printable(follower.fields.batch.value_or(""))));
    else if (follower.is_added_again && awaits_failure_of(*follower.fields.after, state))
      bad.add(follower.place, ErrorCode::kDuplicateResource, "the on_failure job of this flow still waits");
  }
  return std::move(bad).refusal();
}

bool is_returning_job(const OpenBatch::Record& record, const JobBatchFields& fields) {
  const auto mark = kafka::last_header(record, kReturnedHeader);
  return mark && fields.offset_in_mark(as_text(mark->value.value_or(Bytes())));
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
  JoinedBatches joined;
  std::vector<NewFollower> followers;
  NamedFlows flows;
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
    auto mistake = is_moved ? std::nullopt : mistake_of_joining(fields, batch, record, arrival, facts);
    // A job that returns is dropped as any repeat is, and its failure stands.
    if (!mistake && !is_stored && fields.batch && !kafka::last_header(record, kReturnedHeader) &&
        batch_of_original(Offset(answer->offset), joining.command(), arrival.partition) != *fields.batch)
      mistake =
          "a job outside of this batch has the same unique id, so a follower would not wait for it: use another id";
    if (mistake) return bad.add(record.offset_delta, ErrorCode::kInvalidRecord, std::move(mistake));
    if (is_stored) joining.add(next - 1, fields, record);
    if (is_moved) return;
    if (fields.batch) joined.insert(*fields.batch);
    flows.note(record, fields, is_stored ? next - 1 : Offset(answer->offset), is_stored ? next - 1 : next);
    if (is_stored && fields.after && !is_returning_job(record, fields))
      followers.push_back({record.offset_delta, next - 1, fields,
                           record.key && partition::RecordTimes::of(record).keeps_place,
                           kafka::last_header(record, kAddedAgainHeader).has_value()});
  });
  if (!bad.is_empty()) return std::move(bad).refusal();
  if (joining.command().jobs.empty()) return std::nullopt;
  if (auto refusal = flows.refusal(arrival.partition)) return refusal;
  if (auto refusal = refusal_of_followers(followers, joined, joining.command(), arrival)) return refusal;
  if (auto refusal = is_moved ? std::nullopt : refusal_for_room(joining.command(), arrival)) return refusal;
  facts.joins = std::move(joining).take();
  return std::nullopt;
}

}  // namespace kontiki::broker::intake

// Letters: a redrive continues the flows of its letters. See docs/design/jobs.md.

#include "base/printable.h"
#include "kafka_client/jobs/earlier_moves.h"
#include "kafka_client/jobs/job_batch_fields.h"
#include "kafka_client/jobs/job_batches.h"
#include "kafka_client/jobs/letters.h"
#include "kafka_client/produce/producer.h"
#include "kafka_client/reader.h"
#include "metadata/levels.h"
#include "model/priority.h"
#include "model/time_headers.h"
#include "records/json_fields.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>
#include <utility>

namespace kontiki::kafka_client {
namespace {

using OnFailureJobs = std::span<const LaterSteps::OnFailure>;

// With so many notes, a long redrive continues its flows before it goes on.
constexpr std::size_t kChosenNotesBytes = 16u << 20;
constexpr std::size_t kAllNotesBytesMax = 256u << 20;
constexpr std::size_t kOnFailureJobsAtOnce = 100;
// The search begins so many letters before the first chosen one.
constexpr std::int64_t kNearLetters = 10'000;

// The job gets no unique id, for which the queue would drop it, and no ttl. Returns false for a header that a client has
// passed on from another job, or that no library has written.
Outcome<bool> pack_on_failure(const LaterSteps::OnFailure& carried, std::int64_t now_ms, Producer& producer) {
  const auto parsed = records::parse_json(carried.job);
  if (!parsed) return false;
  std::string error;
  const records::JsonFields fields(*parsed, error);
  const auto text_in = [&fields](std::string_view name) {
    return fields.has(name) ? std::optional(fields.text(name)) : std::nullopt;
  };
  const std::string_view value = fields.text("value");
  const auto key = text_in("key"), priority = text_in("priority");
  const auto id = fields.has("id") ? text_in("id") : text_in("unique_id");
  std::map<std::string, std::string> headers;
  if (fields.has("headers")) headers = fields.texts("headers");
  if (text_in("after") != carried.after || !error.empty()) return false;
  const auto added = producer.add(0, now_ms, key, value);
  if (!added) return unexpected(added.error());
  NewRecord& job = **added;
  for (const auto& [name, text] : headers) job.add({name, as_bytes(text)});
  if (priority) job.add({kPriorityHeader, as_bytes(*priority)});
  if (id) job.add({kDeliveryIdHeader, as_bytes(*id)});
  add_batch_headers({.after = carried.after, .when = when_text(When::kFailed)}, job);
  job.add({kAddedAgainHeader, as_bytes("true")});
  return true;
}

// The queue refuses a job whose earlier copy still waits, and the other jobs of its record batch with it.
Task<> add_on_failure_again(Client& client, const std::string& queue, OnFailureJobs jobs) {
  const TopicRef topic = co_await client.topic(queue);
  Producer producer(client, topic, 0);
  std::vector<const LaterSteps::OnFailure*> packed;
  for (const LaterSteps::OnFailure& job : jobs) {
    const bool is_packed = co_await pack_on_failure(job, client.loop().clock.wall_ms(), producer);
    if (is_packed) packed.push_back(&job);
  }
  if (packed.empty()) co_return;
  const auto outcomes = co_await producer.send(client);
  for (std::size_t place = 0; place < packed.size(); ++place) {
    if (outcomes[place]) continue;
    const Problem& problem = outcomes[place].error();
    const OnFailureJobs alone(packed[place], 1);
    if (packed.size() > 1)
      co_await add_on_failure_again(client, queue, alone);
    else if (problem.error != kafka::ErrorCode::kDuplicateResource)
      co_await refuse(
          problem.code,
          fmt::format("The letters are back in the queue '{}', but the step '{}' lacks its on_failure "
                      "job now. {}",
                      queue, printable(packed[place]->after), problem.message));
  }
}

std::size_t bytes_of_notes(const std::map<std::string, LaterSteps>& notes) {
  std::size_t bytes = 0;
  for (const auto& [queue, steps] : notes) bytes += steps.bytes();
  return bytes;
}

// Returns false if the time has not been enough for all of these letters.
Task<bool> note_open_letters(Client& client, const std::string& topic, const LetterChoice& choice,
                             const LetterMove& how, LaterSteps& steps, std::int64_t& left_us) {
  Letters open(client, topic, choice);
  co_await open.open();
  if (open.has_late_letters())
    co_await refuse(Code::kConflict,
                    fmt::format("The chosen letters are back, but the later steps of their flows are not: {} "
                                "with the reason \"{}\".",
                                kLateLetters, kReasonOfDeadFollower));
  while (!open.is_over() && left_us > 0) {
    const std::int64_t since_us = client.loop().now_us();
    const std::vector<Letters::Letter> some = co_await open.read();
    for (const Letters::Letter& letter : some)
      if (LaterSteps::concerns(*letter.record, letter.facts))
        steps.note_open(*letter.record, letter.facts, how.is_dry_run);
    left_us -= client.loop().now_us() - since_us;
    if (steps.bytes() > kAllNotesBytesMax)
      co_await refuse(
          Code::kConflict,
          fmt::format("The chosen letters are back, but the later steps of their flows have too many "
                      "jobs. Redrive those by the reason \"{}\".",
                      kReasonOfDeadFollower));
  }
  co_return open.is_over();
}

// Reads the letters behind the chosen ones first, so that a limit of time leaves out the least likely. Returns false if it
// has left out any.
Task<bool> search_later_steps(Client& client, const std::string& topic, const std::string& queue,
                              const LetterMove& how, LaterSteps& steps) {
  const TopicRef found = co_await client.topic(topic);
  const std::int32_t partition = steps.first_letter().first;
  const std::int64_t near_from = std::max<std::int64_t>(steps.first_letter().second - kNearLetters, 0);
  LetterChoice nearby, distant;
  nearby.origin = distant.origin = queue;
  nearby.ranges.push_back({.partition = partition, .first = near_from});
  if (near_from > 0) distant.ranges.push_back({partition, 0, near_from - 1});
  for (std::int32_t other = 0; other < std::ssize(found->partitions); ++other)
    if (other != partition) distant.ranges.push_back({.partition = other});
  const std::int64_t last_pass_us = client.loop().now_us() + 2 * how.search_us;
  bool has_read_all = true;
  while (steps.begin_further_pass()) {
    std::int64_t left_us = how.search_us > 0 ? how.search_us : INT64_MAX;
    has_read_all = co_await note_open_letters(client, topic, nearby, how, steps, left_us);
    if (has_read_all && !distant.ranges.empty())
      has_read_all = co_await note_open_letters(client, topic, distant, how, steps, left_us);
    if (!has_read_all && client.loop().now_us() > last_pass_us) break;
  }
  co_return has_read_all;
}

}  // namespace

void Letters::note_flow(const LetterMove& how, const records::RecordView& record,
                        const kafka::DeadLetter& facts) {
  const bool returns = !how.drops && (how.target.empty() || how.target == facts.topic);
  if (returns && LaterSteps::concerns(record, facts)) later_steps_[facts.topic].note_chosen(record, facts);
}

Task<> Letters::note_flows_at(const LetterMove& how, const std::vector<std::int64_t>& offsets) {
  LostOffsets passed;
  for (const std::int64_t offset : offsets) {
    const bool is_other = fetched_.records.empty() ? offset == offsets.front()
                                                   : fetched_.records.front().partition != in_.partition;
    if (is_other || offset >= fetched_.next_offset) {
      fetched_ = {};
      place_ = 0;
      fetched_ = co_await fetch_once(client_, in_, offset, &passed);
      if (fetched_.next_offset <= offset) co_return;
    }
    while (place_ < fetched_.records.size() && fetched_.records[place_].offset < offset) ++place_;
    if (place_ == fetched_.records.size() || fetched_.records[place_].offset != offset) continue;
    const records::RecordView& record = fetched_.records[place_];
    if (!batch_fields_in(record.headers).is_empty())
      note_flow(how, record, kafka::read_dead_letter(record.headers, record.key || record.value));
  }
}

bool Letters::has_many_flows() const {
  return bytes_of_notes(later_steps_) > kChosenNotesBytes;
}

Task<> Letters::continue_flows(const LetterMove& how) {
  std::map<std::string, LaterSteps> notes = std::exchange(later_steps_, {});
  for (; !notes.empty(); notes.erase(notes.begin())) {
    const std::string& queue = notes.begin()->first;
    LaterSteps& steps = notes.begin()->second;
    const bool has_read_all = co_await search_later_steps(client_, in_.topic, queue, how, steps);
    has_unread_letters_ |= !has_read_all;
    const std::set<std::string> names = steps.batches();
    const auto asking = first_members(client_, queue, names);
    auto asked = co_await attempt(asking);
    // The topic is no queue any more.
    if (!asked && asked.error().error == kafka::ErrorCode::kInvalidTopicException) continue;
    const std::map<std::string, std::int64_t> firsts = co_await std::move(asked);
    const LaterSteps::Plan plan = steps.plan(firsts);
    co_await move_followers(how, plan);
    if (plan.on_failure.empty() || how.is_dry_run) continue;
    // A leader of the release before would take a second copy while the first still waits.
    const std::uint32_t level = co_await client_.feature_level();
    if (level < metadata::kLevelOfRepeatedOnFailure) continue;
    for (OnFailureJobs left(plan.on_failure); !left.empty();) {
      const OnFailureJobs some = left.first(std::min(left.size(), kOnFailureJobsAtOnce));
      co_await add_on_failure_again(client_, queue, some);
      left = left.subspan(some.size());
    }
  }
}

Task<> Letters::move_followers(LetterMove how, const LaterSteps::Plan& plan) {
  how.passes_followers = true;
  Letters followers(client_, in_.topic);
  followers.flows_ = flows_;
  const std::int64_t moved_before = moved_;
  for (auto next = plan.letters.begin(); next != plan.letters.end();) {
    followers.in_.partition = next->first;
    std::vector<std::int64_t> offsets;
    while (next != plan.letters.end() && next->first == followers.in_.partition &&
           std::ssize(offsets) < kStepMax)
      offsets.push_back((next++)->second);
    co_await followers.ask_to_move(how, offsets);
    moved_ = moved_before + followers.moved_;
    flows_ = followers.flows_;
    expired_ += std::exchange(followers.expired_, 0);
  }
}

}  // namespace kontiki::kafka_client

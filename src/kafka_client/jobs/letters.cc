#include "kafka_client/jobs/letters.h"

#include "base/printable.h"
#include "kafka/messages/describe_share_records.h"
#include "kafka_client/jobs/earlier_moves.h"
#include "kafka_client/jobs/error_pattern.h"
#include "kafka_client/jobs/new_group.h"
#include "kafka_client/offsets.h"
#include "kafka_client/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::kafka_client {
namespace {

using LetterWindow = kafka::DescribeShareRecordsResponse::Partition;

Task<LetterWindow> letter_window(Client& client, const TopicPartition& partition, std::int64_t open_from) {
  constexpr std::int32_t kRunsAtOnce = 10'000;
  kafka::DescribeShareRecordsRequest request;
  request.group_id = kafka::redrive_group(partition.topic);
  request.topics.push_back({partition.topic, {partition.partition}});
  request.ranges_max = open_from < 0 ? 0 : kRunsAtOnce;
  request.open_from = open_from;
  const std::string action = fmt::format("read the offsets of group '{}'", request.group_id);
  const auto response = co_await client.call_leader(partition, request);
  co_await client.check_needing(response.error_code, action,
                                Need(AclOperation::kDescribe, partition.topic, request.group_id));
  const auto* of_topic = co_await only_entry(response.topics);
  const LetterWindow& answer = *co_await only_entry(of_topic->partitions);
  co_await client.check_needing(answer.error_code, action,
                                Need(AclOperation::kDescribe, partition.topic, request.group_id));
  co_return answer;
}

// A client sends the rest of a move back, and JavaScript would change a larger number.
constexpr std::int64_t kOpenEnd = (std::int64_t{1} << 53) - 1;

bool has_open_end(const OffsetRange& range) {
  return range.last >= kOpenEnd;
}

// They rise then, and do not overlap.
std::vector<OffsetRange> within_logs(std::vector<OffsetRange> ranges, const std::string& topic,
                                     Offsets& starts, Offsets& ends) {
  std::ranges::sort(ranges);
  std::vector<OffsetRange> within;
  for (OffsetRange range : ranges) {
    range.first = std::max(range.first, starts[{topic, range.partition}]);
    range.last = std::min(range.last, ends[{topic, range.partition}] - 1);
    if (!within.empty() && within.back().partition == range.partition)
      range.first = std::max(range.first, within.back().last + 1);
    if (range.first <= range.last) within.push_back(range);
  }
  return within;
}

}  // namespace

bool LetterChoice::takes(const kafka::DeadLetter& letter) const {
  return (letter.reason.contains(words) || printable(letter.reason) == words ||
          is_listed_as(error_pattern(letter.reason), words)) &&
         (!reason || letter.reason == *reason) && (!origin || letter.topic == *origin) &&
         text.takes_error(letter.reason);
}

Letters::Letters(Client& client, std::string topic, LetterChoice choice)
    : client_(client), choice_(std::move(choice)), in_{std::move(topic), -1} {}

Task<> Letters::open() {
  co_await choice_.text.validate();
  co_await await_arrivals();
  const TopicRef topic = co_await client_.current_topic(in_.topic);
  if (choice_.ranges.empty())
    for (const TopicPartition& one : partitions_of(*topic))
      choice_.ranges.push_back({.partition = one.partition});
  std::set<TopicPartition> named;
  for (const OffsetRange& range : choice_.ranges) {
    const TopicPartition one = co_await partition_in(*topic, range.partition);
    named.insert(one);
  }
  const std::vector<TopicPartition> partitions(named.begin(), named.end());
  Offsets starts = co_await offsets_at(client_, partitions, kBeginning);
  ends_ = co_await ends_with_gaps(client_, partitions);
  for (const OffsetRange& range : choice_.ranges)
    if (has_late_letters_ && has_open_end(range))
      late_.push_back(
          {range.partition, std::max(range.first, ends_.offsets[{in_.topic, range.partition}]), kOpenEnd});
  choice_.ranges = within_logs(std::move(choice_.ranges), in_.topic, starts, ends_.offsets);
  if (!co_await client_.is_kontiki()) co_return co_await skip_done_by_coordinator();
  co_await check_queue();
  for (const TopicPartition& one : partitions) {
    const auto wanted = std::ranges::equal_range(choice_.ranges, one.partition, {}, &OffsetRange::partition);
    const std::vector<OffsetRange> ranges(wanted.begin(), wanted.end());
    if (!ranges.empty()) co_await add_open(one, ranges);
  }
}

Task<> Letters::await_arrivals() {
  if (!choice_.ranges.empty() && std::ranges::none_of(choice_.ranges, has_open_end)) co_return;
  const bool have_arrived = co_await await_letters_to(client_, in_.topic, choice_.origin);
  has_late_letters_ = !have_arrived;
  if (have_arrived) co_return;
  // A missing topic would look as if no job were dead.
  const auto finding = client_.current_topic(in_.topic);
  const auto topic = co_await attempt(finding);
  if (!topic && topic.error().code == Code::kNoTopic)
    co_await refuse(
        Code::kConflict,
        fmt::format(
            "The topic '{0}' does not exist, and dead jobs wait for it. Create it with `kontiki topic create {0}`.",
            in_.topic));
}

// The broker knows whether a queue takes letters. A user who may not ask that cannot move letters either.
Task<> Letters::check_queue() {
  const auto rules = co_await rules_of_topic(client_, in_.topic);
  if (!rules) co_return;
  skips_jobs_ = !choice_.takes_jobs;
  kafka::RedriveDeadLettersRequest request;
  request.topic = in_.topic;
  request.count_max = 0;
  request.validate_only = true;
  const TopicPartition first{in_.topic, 0};
  const std::string action = fmt::format("look for dead letters in topic '{}'", in_.topic);
  auto step = [&]() -> Task<> {
    const auto response = co_await client_.call_leader(first, request, Wait(request.timeout_ms));
    const std::optional<std::string> reason = response.error_message;
    co_await check(response.error_code, action, reason);
  };
  const Task<> asking = client_.insist(step);
  Outcome<> asked = co_await attempt(asking);
  if (!asked && asked.error().code != Code::kForbidden) co_await std::move(asked);
}

Task<> Letters::add_open(const TopicPartition& partition, const std::vector<OffsetRange>& wanted) {
  auto next = wanted.begin();
  const auto add = [&](std::int64_t first, std::int64_t last) {
    while (next != wanted.end() && next->last < first) ++next;
    for (auto at = next; at != wanted.end() && at->first <= last; ++at)
      open_.push_back({partition.partition, std::max(first, at->first), std::min(last, at->last)});
  };
  for (std::int64_t from = wanted.front().first; from <= wanted.back().last;) {
    auto step = [&] { return letter_window(client_, partition, from); };
    const LetterWindow window = co_await client_.insist(step);
    for (const auto& run : window.open) add(run.first_offset, run.last_offset);
    if (window.open_end <= from) break;  // the topic was made anew
    from = window.open_end;
  }
}

// For Kafka.
Task<> Letters::skip_done_by_coordinator() {
  GroupOffsets done;
  const bool has_share_groups = co_await client_.serves(kafka::ApiKey::kDescribeShareGroupOffsets);
  if (has_share_groups) {
    const std::string group = kafka::redrive_group(in_.topic);
    const Task<GroupOffsets> asking = offsets_of_group(client_, group, true);
    Outcome<GroupOffsets> found = co_await attempt(asking);
    if (found || found.error().code != Code::kNoGroup) done = co_await std::move(found);
  }
  for (OffsetRange range : choice_.ranges) {
    range.first = std::max(range.first, done[{in_.topic, range.partition}].offset);
    if (range.first <= range.last) open_.push_back(range);
  }
}

std::int64_t Letters::offsets_left() const {
  std::int64_t count = 0;
  for (const OffsetRange& range : open_)
    count +=
        ends_.gaps_of({in_.topic, range.partition}).messages_in(Offset(range.first), Offset(range.last + 1));
  return count;
}

std::vector<OffsetRange> Letters::rest() const {
  std::vector<OffsetRange> rest = late_;
  if (open_.empty()) return rest;
  const OffsetRange& next = open_.front();
  for (OffsetRange range : choice_.ranges) {
    if (range.partition == next.partition) range.first = std::max(range.first, next.first);
    if (range.partition >= next.partition && range.first <= range.last) rest.push_back(range);
  }
  return rest;
}

void Letters::pass(std::int64_t end) {
  const auto is_here = [&] { return !open_.empty() && open_.front().partition == in_.partition; };
  while (is_here() && open_.front().last < end) open_.pop_front();
  if (is_here()) open_.front().first = std::max(open_.front().first, end);
}

Task<std::vector<Letters::Letter>> Letters::read(std::int64_t count_max) {
  std::vector<Letter> letters;
  if (open_.empty()) co_return letters;
  if (place_ == fetched_.records.size() || in_.partition != open_.front().partition) {
    in_.partition = open_.front().partition;
    const std::int64_t from = open_.front().first;
    fetched_ = {};
    place_ = 0;
    fetched_ = co_await fetch_once(client_, in_, from, &lost_);
    if (fetched_.next_offset <= from) fetched_.next_offset = INT64_MAX;
  }
  for (; place_ < fetched_.records.size() && std::ssize(letters) < count_max; ++place_) {
    const records::RecordView& record = fetched_.records[place_];
    pass(record.offset);
    if (open_.empty() || open_.front().partition != in_.partition) co_return letters;
    if (record.offset < open_.front().first) continue;
    pass(record.offset + 1);
    kafka::DeadLetter facts = kafka::read_dead_letter(record.headers, record.key || record.value);
    if (skips_jobs_ && facts.topic.empty()) continue;
    if (chooses(record, facts)) letters.push_back({&record, std::move(facts)});
  }
  if (place_ == fetched_.records.size()) pass(fetched_.next_offset);
  co_return letters;
}

bool Letters::chooses(const records::RecordView& record, const kafka::DeadLetter& facts) {
  if (!choice_.takes(facts)) return false;
  if (choice_.text.looks_at_batch() && facts.is_pointer) {
    ++without_value_;
    return false;
  }
  if (!choice_.text.takes_batch(record.headers)) return false;
  if (choice_.text.looks_at_value() && facts.is_pointer) ++without_value_;
  return choice_.text.takes_value(record.value.value_or(""));
}

// Without a look at the letters. An offset may have no record.
std::vector<std::int64_t> Letters::next_offsets(std::int64_t count_max) {
  std::vector<std::int64_t> offsets;
  in_.partition = open_.front().partition;
  while (!open_.empty() && open_.front().partition == in_.partition && std::ssize(offsets) < count_max) {
    offsets.push_back(open_.front().first);
    pass(offsets.back() + 1);
  }
  return offsets;
}

Task<> Letters::prepare(const LetterMove& how) {
  co_await client_.require_kontiki(how.drops ? "drop dead letters" : "redrive dead letters");
  // This makes the group known to `kontiki group`, and fails while somebody consumes with it.
  const std::string group = kafka::redrive_group(in_.topic);
  const GroupOffsets none;
  if (!how.is_dry_run) co_await set_share_offsets(client_, group, none);
  is_prepared_ = true;
}

Task<> Letters::move(const LetterMove& how, std::int64_t count_max) {
  if (!is_prepared_) co_await prepare(how);
  if (open_.empty()) co_return;
  count_max = std::min(count_max, kStepMax);
  std::vector<std::int64_t> offsets;
  if (skips_jobs_ || choice_.looks_at_headers()) {
    const std::vector<Letter> letters = co_await read(count_max);
    for (const Letter& letter : letters) {
      offsets.push_back(letter.record->offset);
      note_flow(how, *letter.record, letter.facts);
    }
  } else {
    offsets = next_offsets(count_max);
    if (!how.drops) co_await note_flows_at(how, offsets);
  }
  if (!offsets.empty()) co_await ask_to_move(how, offsets);
  if (has_many_flows()) co_await continue_flows(how);
}

// A request names its letters, so repeating it after a change of leaders takes no others.
Task<> Letters::ask_to_move(const LetterMove& how, const std::vector<std::int64_t>& offsets) {
  kafka::RedriveDeadLettersRequest request;
  request.topic = in_.topic;
  request.partition = in_.partition;
  request.end_offset = offsets.back() + 1;
  request.drops = how.drops;
  request.target_topic = how.target;
  request.validate_only = how.is_dry_run;
  request.validate_from = offsets.front();
  request.offsets = offsets;
  request.passes_followers = how.passes_followers;
  request.with_expired = how.with_expired;
  request.from_start = how.from_start;
  const std::string action =
      fmt::format("{} dead letters of topic '{}'", how.drops ? "drop" : "redrive", in_.topic);
  const std::int64_t moved_before = moved_;
  const OffsetGaps& gaps = ends_.gaps_of(in_);
  std::set<std::int64_t> kept;
  const auto is_moved = [&](std::int64_t offset) {
    return offset < request.validate_from && !kept.contains(offset) &&
           gaps.messages_in(Offset(offset), Offset(offset + 1)) > 0;
  };
  bool is_repeated = false;
  auto step = [&]() -> Task<> {
    const bool may_lack_counts = std::exchange(is_repeated, true);
    const auto response = co_await client_.call_leader(in_, request, Wait(request.timeout_ms));
    request.validate_from = std::max(request.validate_from, response.next_offset);
    const std::int64_t kept_before = std::ssize(kept);
    kept.insert(response.kept.begin(), response.kept.end());
    flows_.note_kept(std::ssize(kept) - kept_before, response.why_kept);
    for (const std::int64_t offset : response.expired) expired_ += kept.insert(offset).second ? 1 : 0;
    moved_ = moved_before + (may_lack_counts ? std::ranges::count_if(offsets, is_moved) : response.count);
    if (response.refused_offset >= 0) co_await refuse_letter(response);
    const std::optional<std::string> reason = response.error_message;
    co_await check(response.error_code, action, reason);
  };
  co_await client_.insist(step);
  pass(request.validate_from);  // the leader finishes a gap as a whole
}

Outcome<> Letters::refuse_letter(const kafka::RedriveDeadLettersResponse& response) {
  const bool is_named = response.error_code != kafka::ErrorCode::kPolicyViolation;
  refusal_ = Refusal{in_.partition, response.refused_offset, response.error_code, response.error_message,
                     fmt::format("kontiki dlq drop {} -p {} {}", in_.topic, in_.partition,
                                 is_named ? fmt::format("--offset {}", response.refused_offset) : "-n 1")};
  return refuse(
      response.error_code == kafka::ErrorCode::kTopicAuthorizationFailed ? Code::kForbidden : Code::kConflict,
      fmt::format(
          "The letter at offset {} of partition {} cannot be put back: {}. The letters before it are done. `{}` skips it.",
          refusal_->offset, refusal_->partition, refusal_->why, refusal_->skip_command));
}

std::string expired_letters_text(std::int64_t count) {
  return count == 1 ? "1 letter stays, because its ttl is over"
                    : fmt::format("{} letters stay, because their ttl is over", count);
}

Task<std::int64_t> count_letters(Client& client, const TopicPartition& partition, std::int64_t start,
                                 std::int64_t end) {
  const LetterWindow window = co_await letter_window(client, partition, -1);
  if (window.start_offset >= 0) co_return window.lag;
  co_return window.gap_offsets > 0 ? window.ready : end - start;
}

}  // namespace kontiki::kafka_client

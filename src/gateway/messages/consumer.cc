#include "gateway/messages/consumer.h"

#include "base/log.h"
#include "base/printable.h"
#include "kafka/messages/consumer_group_heartbeat.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kHeartbeatUs = 500 * kMillisecondUs;
constexpr std::int64_t kPollSliceUs =
    100 * kMillisecondUs;  // a poll reads newly assigned partitions after it
constexpr std::int32_t kRebalanceMs = 60'000;

// Waits until `users` is 0, and makes it 1 for as long as the result lives.
Task<std::shared_ptr<void>> lock(std::size_t& users, Signal& freed) {
  while (users > 0) co_await freed.wait();
  ++users;
  co_return std::shared_ptr<void>(nullptr, [&users, &freed](void*) {
    --users;
    freed.notify();
  });
}

}  // namespace

Consumer::Consumer(ClientRef client, Settings settings, env::Task expired)
    : client_(std::move(client)),
      settings_(std::move(settings)),
      reader_(client_, settings_.reset.value_or(kBeginning), settings_.isolation),
      freed_(client_->loop()),
      used_us_(client_->loop().now_us()),
      upkeep_(keep_up(std::move(expired))) {}

Task<std::shared_ptr<void>> Consumer::take_turn() {
  used_us_ = client_->loop().now_us();
  auto turn = co_await lock(turns_, freed_);
  co_await reader_.leave_replaced_topics(true);
  co_return turn;
}

// ---- the group ------------------------------------------------------------------------------------------

Task<> Consumer::keep_up(env::Task expired) {
  const Loop& loop = client_->loop();
  std::int64_t committed_us = loop.now_us();
  while (turns_ > 0 || loop.now_us() - used_us_ < kIdleUs) {
    co_await loop.pause(kHeartbeatUs);
    const bool is_user_deleted = co_await client_->is_user_deleted();
    if (is_user_deleted && turns_ == 0) break;
    Task<> step = heartbeat();
    Outcome<> outcome = co_await attempt(step);
    if (outcome) may_be_member_ = {};
    if (!outcome && outcome.error().code == Code::kForbidden) {
      may_be_member_ = outcome;
      continue;
    }
    if (outcome && settings_.commits_by_itself &&
        loop.now_us() - committed_us >= settings_.commit_ms * kMillisecondUs) {
      committed_us = loop.now_us();
      co_await reader_.leave_replaced_topics(true);
      step = commit_positions();
      outcome = co_await attempt(step);
    }
    // A poll finds by itself that a topic is gone. The topic may exist again by then.
    if (!outcome && !outcome.error().passes() && outcome.error().code != Code::kNoTopic)
      trouble_ = outcome.error();
  }
  const Task<> leaving = unsubscribe();
  const Outcome<> left = co_await attempt(leaving);
  if (!left)
    log(LogLevel::kWarning, "An idle HTTP consumer ends without leaving its group: {}",
        printable(left.error().message));
  expired();
}

Task<> Consumer::heartbeat() {
  const auto held = co_await lock(heartbeats_, freed_);
  for (bool has_news = !subscription_.empty(); has_news;) {
    kafka::ConsumerGroupHeartbeatRequest request;
    request.group_id = settings_.group;
    request.member_id = member_.id;
    request.member_epoch = member_.epoch;
    request.rebalance_timeout_ms = kRebalanceMs;
    request.subscribed_topic_names = subscription_.topics;
    if (!subscription_.pattern.empty())
      request.subscribed_topic_names = co_await pattern_.topics(*client_, subscription_.pattern);
    request.topic_partitions.emplace();
    for (const auto& [topic, partitions] : owned_) request.topic_partitions->push_back({topic, partitions});
    const std::int32_t coordinator = co_await client_->coordinator_of(settings_.group);
    const auto response = co_await client_->call(coordinator, request);
    using enum kafka::ErrorCode;
    if (member_.epoch > 0 &&
        (response.error_code == kFencedMemberEpoch || response.error_code == kUnknownMemberId)) {
      member_.epoch = 0;
      owned_.clear();
      set_assigned({});
      continue;
    }
    co_await check(response.error_code, fmt::format("join the group '{}'", settings_.group),
                   response.error_message);
    member_.epoch = response.member_epoch;
    if (!response.assignment) break;
    std::map<Uuid, std::vector<std::int32_t>> assignment;
    for (const auto& one : response.assignment->topic_partitions) assignment[one.topic_id] = one.partitions;
    has_news = assignment != owned_;
    if (has_news) co_await take_assignment(assignment);
  }
}

Task<> Consumer::take_assignment(const std::map<Uuid, std::vector<std::int32_t>>& assignment) {
  kafka::MetadataRequest request;
  for (const auto& [id, partitions] : assignment) request.topics->push_back({id, std::nullopt});
  const auto response = co_await client_->call(client_->home(), request);
  std::set<TopicPartition> partitions;
  for (const auto& topic : response.topics) {
    co_await check(topic.error_code, "find a topic of the subscription");
    if (const auto assigned = assignment.find(topic.topic_id); assigned != assignment.end())
      for (const std::int32_t number : assigned->second) partitions.insert({*topic.name, number});
  }
  co_await reader_.leave_replaced_topics(true);
  GroupOffsets revoked;
  for (const auto& [partition, offset] : unsent_.committable(reader_.positions()))
    if (!partitions.contains(partition)) revoked[partition].offset = offset;
  set_assigned(std::move(partitions));
  owned_ = assignment;
  if (settings_.commits_by_itself) co_await commit_offsets(revoked);
}

void Consumer::set_assigned(std::set<TopicPartition> partitions) {
  assigned_ = std::move(partitions);
  for (Offsets* offsets : {&reader_.positions(), &committed_})
    std::erase_if(*offsets, [this](const auto& one) { return !assigned_.contains(one.first); });
}

Task<> Consumer::subscribe(const Subscription& subscription) {
  if (subscription_.empty() && !assigned_.empty())
    co_await refuse(Code::kConflict,
                    "The consumer has partitions by assignment. Delete its subscription first.");
  if (subscription_.empty()) member_ = {"http-" + random_token(), 0};
  const Subscription before = std::exchange(subscription_, subscription);
  auto step = [this] { return heartbeat(); };
  const Task<> joining = client_->insist(step);
  Outcome<> joined = co_await attempt(joining);
  if (joined) may_be_member_ = {};
  if (!joined) subscription_ = before;
  if (subscription_.empty() && member_.epoch > 0) co_await unsubscribe();  // it has joined before it failed
  if (subscription_.empty()) member_ = {};
  co_await std::move(joined);
}

Task<> Consumer::assign(const std::vector<TopicPartition>& partitions) {
  if (!subscription_.empty())
    co_await refuse(Code::kConflict, "The consumer has a subscription. Delete that first.");
  for (const TopicPartition& one : partitions) {
    TopicRef topic = co_await client_->topic(one.topic);
    if (!partition_in(*topic, one.partition)) topic = co_await client_->current_topic(one.topic);
    co_await partition_in(*topic, one.partition);
  }
  if (settings_.commits_by_itself) co_await commit_positions();
  set_assigned({partitions.begin(), partitions.end()});
}

// The consumer is without partitions afterwards, also if this fails.
Task<> Consumer::unsubscribe() {
  const auto held = co_await lock(heartbeats_, freed_);
  const GroupOffsets moved = moved_positions();
  set_assigned({});  // a poll under way hands out nothing behind the commit
  Outcome<> committed;
  if (settings_.commits_by_itself) {
    const Task<> committing = commit_offsets(moved);
    committed = co_await attempt(committing);
  }
  kafka::ConsumerGroupHeartbeatRequest request;
  request.group_id = settings_.group;
  request.member_id = std::exchange(member_, {}).id;
  request.member_epoch = -1;
  subscription_ = {};
  owned_.clear();
  trouble_.reset();
  may_be_member_ = {};
  if (!request.member_id.empty()) {
    // Any answer will do: a member that the coordinator does not know has left.
    const std::int32_t coordinator = co_await client_->coordinator_of(settings_.group);
    co_await client_->call(coordinator, request);
  }
  co_await std::move(committed);
}

// ---- offsets --------------------------------------------------------------------------------------------

Task<> Consumer::commit_offsets(const GroupOffsets& offsets) {
  return commit(*client_, settings_.group, member_, offsets);
}

GroupOffsets Consumer::moved_positions() {
  GroupOffsets moved;
  for (const auto& [partition, offset] : unsent_.committable(reader_.positions()))
    if (const auto known = committed_.find(partition); known == committed_.end() || known->second != offset)
      moved[partition].offset = offset;
  return moved;
}

Task<> Consumer::commit_positions() {
  const GroupOffsets moved = moved_positions();
  co_await commit_offsets(moved);
  for (const auto& [partition, one] : moved)
    if (assigned_.contains(partition)) committed_[partition] = one.offset;
}

Outcome<> Consumer::seek(const Offsets& offsets) {
  for (const auto& [one, offset] : offsets)
    if (!assigned_.contains(one))
      return refuse(Code::kConflict,
                    fmt::format("Partition {} of the topic '{}' is not assigned to this consumer.",
                                one.partition, one.topic));
  for (const auto& [one, offset] : offsets) {
    unsent_.forget(one);
    reader_.positions()[one] = offset;
  }
  return {};
}

Task<> Consumer::find_positions() {
  std::vector<TopicPartition> missing;
  for (const TopicPartition& one : assigned_)
    if (!reader_.positions().contains(one)) missing.push_back(one);
  if (missing.empty()) co_return;
  GroupOffsets committed = co_await offsets_of_group(*client_, settings_.group, false);
  std::vector<TopicPartition> fresh;
  for (const TopicPartition& one : missing)
    if (!committed.contains(one)) fresh.push_back(one);
  if (!fresh.empty() && !settings_.reset)
    co_await refuse(Code::kConflict,
                    fmt::format("The group has no offset in the topic '{}', and auto.offset.reset is none.",
                                fresh.front().topic));
  Offsets starts = co_await offsets_at(*client_, fresh, settings_.reset.value_or(kEnd));
  for (const TopicPartition& one : missing) {
    committed_.erase(one);
    unsent_.forget(one);
    if (assigned_.contains(one))
      reader_.positions()[one] = starts.contains(one) ? starts[one] : committed[one].offset;
  }
  co_await reader_.leave_replaced_topics(true);  // it notes the ids of their topics
  if (subscription_.empty()) co_return;
  // The group assigns a topic that was made anew with a later heartbeat. Until then it refuses commits for that topic.
  std::erase_if(reader_.positions(), [this](const auto& one) {
    const auto id = reader_.topic_ids().find(one.first.topic);
    return id != reader_.topic_ids().end() && !owned_.contains(id->second);
  });
}

// ---- records --------------------------------------------------------------------------------------------

// Sets the positions back to the first records that the answer does not take.
Outcome<std::string> Consumer::hand_out(const records::FetchedRecords& fetched, std::size_t bytes_max) {
  std::string text;
  std::size_t bytes = 0;
  auto next = fetched.records.begin();
  for (; next != fetched.records.end() && next - fetched.records.begin() < settings_.records_max; ++next) {
    bytes += next->key.value_or("").size() + next->value.value_or("").size();
    const auto key = embed(settings_.format, next->key);
    const auto value = embed(settings_.format, next->value);
    if (!key || !value || (bytes > bytes_max && !text.empty())) break;
    fmt::format_to(std::back_inserter(text),
                   R"({}{{"topic":"{}","key":{},"value":{},"partition":{},"offset":{}}})",
                   text.empty() ? "" : ",", next->topic, *key, *value, next->partition, next->offset);
  }
  for (auto left = fetched.records.end(); left != next;) {
    --left;
    reader_.positions()[{std::string(left->topic), left->partition}] = left->offset;
  }
  if (!text.empty() || next == fetched.records.end()) return text;
  return refuse(
      Code::kKafka,
      fmt::format(
          "The message at offset {} of partition {} of the topic '{}' is not JSON. Seek past it, or use "
          "the format binary.",
          next->offset, next->partition, next->topic));
}

Task<std::string> Consumer::poll(std::int64_t wait_us, std::size_t bytes_max, http::Exchange exchange) {
  if (trouble_) co_await unexpected(*std::exchange(trouble_, std::nullopt));
  const auto has_source = [this] { return !subscription_.empty() || !assigned_.empty(); };
  if (!has_source()) co_await refuse(Code::kConflict, "The consumer has no subscription and no assignment.");
  const std::int64_t deadline_us = client_->loop().now_us() + wait_us;
  std::string text;
  do {
    if (!may_be_member_) co_await unexpected(may_be_member_.error());
    co_await find_positions();
    unsent_.rewind(reader_.positions());
    const auto fetched =
        co_await reader_.read(std::min(kPollSliceUs, deadline_us - client_->loop().now_us()));
    text = co_await hand_out(fetched, bytes_max);
    unsent_.add(exchange, fetched);
  } while (text.empty() && has_source() && client_->loop().now_us() < deadline_us);
  if (text.empty() && reader_.has_lasting_trouble()) {
    Problem problem = *reader_.trouble();
    problem.message += " `kontiki cluster health` says what to do.";
    co_await unexpected(problem);
  }
  co_return "[" + std::move(text) + "]";
}

}  // namespace kontiki::gateway

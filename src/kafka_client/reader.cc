#include "kafka_client/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kUnpackedBytes = 4u << 20;
constexpr std::size_t kUncountedBytes = 16u << 10;
constexpr std::int32_t kFetchWaitMs = 10'000;
constexpr std::int64_t kTroubleUs = 100 * kMillisecondUs;

kafka::FetchRequest fetch_request(const std::vector<std::pair<TopicPartition, std::int64_t>>& offsets,
                                  std::int32_t wait_ms, Isolation isolation, std::int32_t bytes) {
  kafka::FetchRequest request;
  request.max_wait_ms = wait_ms;
  request.min_bytes = 1;
  request.max_bytes = bytes;
  request.isolation_level = static_cast<std::int8_t>(isolation);
  for (const auto& [one, offset] : offsets)
    entry_for(request.topics, &kafka::FetchRequest::Topic::topic, one.topic)
        .partitions.push_back(
            {.partition = one.partition, .fetch_offset = offset, .partition_max_bytes = bytes});
  return request;
}

// The client's turn for its quota has not come. The broker has waited before this answer.
bool is_denied(const kafka::FetchResponse& response) {
  return response.throttle_time_ms > 0 && response.responses.empty();
}

std::string reading(const TopicPartition& from) {
  return fmt::format("read partition {} of the topic '{}'", from.partition, from.topic);
}

// CORRUPT_MESSAGE does not pass with time, so its problem has no error that a caller would retry.
Outcome<> check_fetched(const Client& client, const kafka::FetchResponse::Partition& answer,
                        const TopicPartition& from, std::int64_t offset) {
  if (answer.error_code != kafka::ErrorCode::kCorruptMessage)
    return client.check_needing(answer.error_code, reading(from), Need(AclOperation::kRead, from.topic));
  const std::int64_t next = answer.snapshot_id.end_offset;
  if (next <= offset)
    return refuse(Code::kKafka,
                  fmt::format("Cannot {} at offset {}: it has lost data of which no broker has a sound copy. "
                              "`kontiki cluster health` names the command that lets it go on.",
                              reading(from), offset));
  return refuse(
      Code::kKafka,
      fmt::format("Cannot {0} at offset {1}: no broker has a sound copy. Go on from offset {2}. A queue's "
                  "workers do so by themselves: do not reset their group. For a consumer group, run "
                  "`kontiki group reset-offsets GROUP -t {3}:{4} --to-offset {2}`. "
                  "`kontiki cluster health` names the command that lets all readers pass.",
                  reading(from), offset, next, from.topic, from.partition));
}

bool passes_loss(const kafka::FetchResponse::Partition& answer, std::int64_t offset, LostOffsets* lost) {
  const std::int64_t next = answer.snapshot_id.end_offset;
  if (lost == nullptr || answer.error_code != kafka::ErrorCode::kCorruptMessage || next <= offset)
    return false;
  lost->add(answer.partition_index, offset, next);
  return true;
}

// A few plain records do not wait for the memory that slow clients hold.
Task<> wait_for_memory(const Client& client, const kafka::FetchResponse& response) {
  std::size_t bytes = 0;
  for (const auto& topic : response.responses)
    for (const auto& answer : topic.partitions) {
      const Slice batches = answer.records ? answer.records->whole() : Slice();
      bytes += batches.size();
      if (bytes > kUncountedBytes || records::has_compressed(batches))
        co_return co_await client.answers().wait_while_overdrawn();
    }
}

Outcome<records::FetchedRecords> records_in(const Client& client,
                                            const kafka::FetchResponse::Partition& answer,
                                            std::string_view topic, std::int64_t offset) {
  records::Selection selection{.wanted = [offset](std::int64_t one) { return one >= offset; },
                               .bytes_max = kUnpackedBytes,
                               .memory_bytes = client.answers().bytes_max()};
  if (answer.aborted_transactions)
    for (const auto& one : *answer.aborted_transactions)
      selection.aborted.push_back({one.producer_id, one.first_offset});
  auto fetched = records::unpack(topic, answer.partition_index,
                                 answer.records ? answer.records->whole() : Slice(), selection);
  if (!fetched) return unexpected(problem_of(fetched.error(), {std::string(topic), answer.partition_index}));
  fetched->next_offset = std::max(fetched->next_offset, offset);
  return std::move(*fetched);
}

}  // namespace

Problem problem_of(const records::Unreadable& unreadable, const TopicPartition& in) {
  return {
      Code::kKafka,
      fmt::format("Partition {} of the topic '{}' has a batch at offset {} that {}.", in.partition, in.topic,
                  unreadable.first_offset,
                  unreadable.is_too_large
                      ? "needs more memory than this broker has for HTTP answers. Read it with a Kafka client"
                      : "cannot be decoded")};
}

Task<records::FetchedRecords> fetch_once(Client& client, const TopicPartition& from, std::int64_t offset,
                                         LostOffsets* lost) {
  const kafka::FetchRequest request = fetch_request({{from, offset}}, 0, Isolation::kCommitted, kFetchBytes);
  const std::vector<TopicPartition> partitions{from};
  auto step = [&]() -> Task<records::FetchedRecords> {
    co_await client.topic(from.topic);
    co_await client.check_not_stranded(partitions);
    const std::int32_t leader = co_await client.leader_of(from);
    auto response = co_await client.call(leader, request);
    while (is_denied(response)) response = co_await client.call(leader, request);
    co_await check(response.error_code, reading(from));
    const auto* of_topic = co_await only_entry(response.responses);
    const auto& answer = *co_await only_entry(of_topic->partitions);
    if (answer.error_code == kafka::ErrorCode::kOffsetOutOfRange) {
      auto starts = co_await offsets_at(client, partitions, kBeginning);
      co_return records::FetchedRecords{{}, {}, starts[from] > offset ? starts[from] : INT64_MAX};
    }
    if (passes_loss(answer, offset, lost))
      co_return records::FetchedRecords{{}, {}, answer.snapshot_id.end_offset};
    co_await check_fetched(client, answer, from, offset);
    co_await wait_for_memory(client, response);
    auto fetched = co_await records_in(client, answer, from.topic, offset);
    // A broker that has no memory for the answer sends no records.
    if (fetched.next_offset == offset && offset < answer.last_stable_offset)
      co_await check(kafka::ErrorCode::kRequestTimedOut, reading(from));
    co_return fetched;
  };
  co_return co_await client.insist(step);
}

Reader::Reader(ClientRef client, std::int64_t reset, Isolation isolation, std::int32_t fetch_bytes)
    : client_(std::move(client)),
      reset_(reset),
      isolation_(isolation),
      fetch_bytes_(fetch_bytes),
      answered_(client_->loop()) {}

Task<bool> Reader::leave_replaced_topics(bool asks_again) {
  std::set<std::string> names;
  for (const auto& [partition, offset] : positions_) names.insert(partition.topic);
  std::erase_if(topic_ids_, [&](const auto& one) { return !names.contains(one.first); });
  bool has_left = false;
  for (const std::string& name : names) {
    const Task<TopicRef> asking = asks_again ? client_->current_topic(name) : client_->topic(name);
    const Outcome<TopicRef> topic = co_await attempt(asking);
    if (!topic) continue;  // a read reports it
    const Uuid id = (*topic)->topic_id;
    if (std::exchange(topic_ids_.try_emplace(name, id).first->second, id) == id) continue;
    std::erase_if(positions_, [&](const auto& one) { return one.first.topic == name; });
    fetches_.clear();
    has_left = true;
  }
  co_return has_left;
}

// A fetch that asks for other offsets than the current ones is cancelled.
Task<> Reader::start_fetches() {
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, offset] : positions_) partitions.push_back(partition);
  const auto led = co_await client_->by_leader(partitions);
  std::erase_if(fetches_, [&](const auto& fetch) { return !led.contains(fetch.first); });
  std::size_t served = 0;
  for (const auto& [leader, its] : led) {
    Offsets asked;
    for (const TopicPartition& one : its)
      if (const auto position = positions_.find(one); position != positions_.end()) asked.insert(*position);
    served += its.size();
    if (const auto running = fetches_.find(leader);
        running != fetches_.end() && running->second.asked == asked)
      continue;
    fetches_.erase(leader);
    if (asked.empty()) continue;
    // Each partition is the first in turn, because the first ones may fill the answer.
    std::vector<std::pair<TopicPartition, std::int64_t>> in_turn(asked.begin(), asked.end());
    std::ranges::rotate(in_turn, in_turn.begin() + static_cast<std::ptrdiff_t>(client_->loop().now_us() %
                                                                               std::ssize(in_turn)));
    Fetch& fetch = fetches_[leader];
    fetch.asked = std::move(asked);
    fetch.request = fetch_request(in_turn, kFetchWaitMs, isolation_, fetch_bytes_);
    fetch.answer = client_->call(leader, fetch.request, Wait(kFetchWaitMs));
    fetch.answer.when_done([this] { answered_.notify(); });
  }
  stranded_ = served < partitions.size() ? client_->check_not_stranded(partitions) : Outcome<>();
  if (served < partitions.size())
    trouble_ = check(kafka::ErrorCode::kLeaderNotAvailable, "read every partition").error();
}

// Returns whether a position has moved. No position moves before the last wait, so a cancelled read loses nothing.
Task<bool> Reader::take(const Fetch& fetch, records::FetchedRecords& into) {
  const auto response = co_await fetch.answer;
  co_await check(response.error_code, "read messages");
  is_throttled_ = response.throttle_time_ms > 0;
  std::vector<TopicPartition> outside;
  for (const auto& topic : response.responses)
    for (const auto& answer : topic.partitions)
      if (answer.error_code == kafka::ErrorCode::kOffsetOutOfRange)
        outside.push_back({topic.topic, answer.partition_index});
  Offsets moves;
  if (!outside.empty()) moves = co_await offsets_at(*client_, outside, reset_);
  co_await wait_for_memory(*client_, response);
  const bool has_left = co_await leave_replaced_topics(!outside.empty());
  if (has_left) co_return true;

  const auto is_current = [&](const TopicPartition& one) {
    const auto position = positions_.find(one);
    return position != positions_.end() && fetch.asked.contains(one) &&
           position->second == fetch.asked.at(one);
  };
  records::FetchedRecords all;
  for (const auto& topic : response.responses) {
    const std::string_view name = all.memory.emplace_back(Slice::copy_of(topic.topic)).text();
    for (const auto& answer : topic.partitions) {
      const TopicPartition from{topic.topic, answer.partition_index};
      if (!is_current(from) || moves.contains(from)) continue;
      if (passes_loss(answer, positions_[from], lost_)) {
        moves[from] = answer.snapshot_id.end_offset;
        continue;
      }
      if (answer.error_code != kafka::ErrorCode::kNone) {
        has_met_storage_error_ |= answer.error_code == kafka::ErrorCode::kKafkaStorageError;
        trouble_ = check_fetched(*client_, answer, from, positions_[from]).error();
        if (!trouble_->passes()) co_await unexpected(*trouble_);
        continue;
      }
      if (all.bytes >= kUnpackedBytes) continue;
      auto readable = records_in(*client_, answer, name, positions_[from]);
      if (!readable && !all.records.empty()) continue;  // a later read reports it
      auto fetched = co_await std::move(readable);
      if (watch_) watch_(from, fetched.memory.front().bytes(), positions_[from], fetched.next_offset);
      all.bytes += fetched.bytes;
      std::ranges::move(fetched.records, std::back_inserter(all.records));
      std::ranges::move(fetched.memory, std::back_inserter(all.memory));
      if (fetched.next_offset != positions_[from]) moves[from] = fetched.next_offset;
    }
  }
  for (const TopicPartition& one : outside)
    if (is_current(one)) reset_partitions_.push_back(one);
  for (const auto& [partition, offset] : moves)
    if (is_current(partition)) positions_[partition] = offset;
  into = std::move(all);
  co_return !moves.empty();
}

Task<records::FetchedRecords> Reader::read(std::int64_t wait_us) {
  const Loop& loop = client_->loop();
  const std::int64_t deadline_us = loop.now_us() + wait_us;
  records::FetchedRecords fetched;
  reset_partitions_.clear();
  has_met_storage_error_ = false;
  do {
    trouble_.reset();
    const Task<> starting = start_fetches();
    const Outcome<> started = co_await attempt(starting);
    if (!started) trouble_ = started.error();
    std::vector<std::int32_t> answered;
    for (const auto& [leader, fetch] : fetches_)
      if (fetch.answer.is_done()) answered.push_back(leader);
    if (!answered.empty()) {
      const auto fetch = fetches_.extract(answered[turn_++ % answered.size()]);
      const Task<bool> taking = take(fetch.mapped(), fetched);
      const Outcome<bool> has_moved = co_await attempt(taking);
      if (!has_moved) trouble_ = has_moved.error();
      if (trouble_) client_->forget_topics();
      if (has_moved.value_or(false)) {
        if (!trouble_) troubled_since_us_.reset();
        co_return fetched;
      }
    }
    if (trouble_) is_throttled_ = false;
    if (trouble_ && !trouble_->passes()) co_await unexpected(*trouble_);
    // The second lets a read notice positions that the owner has changed meanwhile.
    const std::int64_t until_us = std::min(deadline_us, loop.now_us() + (trouble_ ? kTroubleUs : kSecondUs));
    if (answered.empty())
      co_await answered_.wait_until(until_us);
    else if (trouble_)
      co_await loop.pause(kTroubleUs);
  } while (loop.now_us() < deadline_us);
  troubled_since_us_ = trouble_ ? std::optional(troubled_since_us_.value_or(loop.now_us())) : std::nullopt;
  // The other partitions have had their turn.
  if (!stranded_) co_await unexpected(stranded_.error());
  co_return fetched;
}

bool Reader::has_lasting_trouble() const {
  return trouble_ && troubled_since_us_ &&
         client_->loop().now_us() - *troubled_since_us_ >= client_->patience_us();
}

}  // namespace kontiki::kafka_client

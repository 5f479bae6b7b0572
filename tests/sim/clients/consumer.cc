#include "sim/clients/consumer.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::sim {
namespace {
constexpr std::int16_t kFetchVersion = 12;
constexpr std::int64_t kTickUs = 50'000;
using kafka::ErrorCode;
}  // namespace

Consumer::Consumer(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
                   Options options)
    : client_(node, std::move(bootstrap), seed,
              [this](const std::string& what) { watch_.garbled(who(), what); }),
      watch_(watch),
      options_(std::move(options)) {
  for (const std::string& topic : options_.topics) client_.follow(topic);
  if (options_.read_committed) watch_.transactions.reads(options_.number);
}

Offset Consumer::position(const PartitionKey& key) const {
  const auto it = positions_.find(key);
  return it == positions_.end() || it->second.rewinds ? Offset(0) : it->second.next;
}

void Consumer::rewind() {
  for (auto& [key, position] : positions_) position.rewinds = true;
}

void Consumer::tick() {
  if (std::exchange(refresh_wanted_, false)) client_.refresh([] {});
  std::set<std::int32_t> sources;
  for (const auto& [name, topic] : client_.topics()) {
    if (topic.id.is_zero()) refresh_wanted_ = true;
    for (std::size_t p = 0; p < topic.partitions.size(); ++p) sources.insert(source_of(topic, p));
  }
  if (sources.erase(-1) != 0) refresh_wanted_ = true;
  for (const std::int32_t source : sources)
    if (!asking_.contains(source)) fetch_from(source);
  client_.executor().schedule(kTickUs, [this] { tick(); });
}

// -1: the partition has no leader.
std::int32_t Consumer::source_of(const KafkaClient::TopicView& topic, std::size_t partition) const {
  const KafkaClient::Place& place = topic.partitions[partition];
  const auto at = positions_.find({topic.id, static_cast<std::int32_t>(partition)});
  const bool has_preferred =
      at != positions_.end() && at->second.preferred >= 0 && at->second.preferred_epoch == place.epoch;
  return has_preferred && place.leader >= 0 ? at->second.preferred : place.leader;
}

void Consumer::fetch_from(std::int32_t broker) {
  Wire* wire = client_.wire_to(broker);
  if (wire == nullptr) return lost();
  std::set<PartitionKey> followed;
  Request request;
  request.max_wait_ms = options_.max_wait_ms;
  request.rack_id = options_.rack;
  request.min_bytes = 1;
  request.max_bytes = 1 << 20;
  request.isolation_level = options_.read_committed ? 1 : 0;
  for (const auto& [name, topic] : client_.topics()) {
    Request::Topic wanted{.topic = name, .topic_id = {}, .partitions = {}};
    for (std::size_t p = 0; p < topic.partitions.size(); ++p) {
      if (source_of(topic, p) != broker) continue;
      const auto number = static_cast<std::int32_t>(p);
      if (topic.partitions[p].leader != broker) followed.insert({topic.id, number});
      auto& partition = wanted.partitions.emplace_back();
      partition.partition = number;
      partition.current_leader_epoch = topic.partitions[p].epoch;
      partition.fetch_offset = position({topic.id, number}).value;
      partition.partition_max_bytes = options_.partition_bytes;
    }
    if (!wanted.partitions.empty()) request.topics.push_back(std::move(wanted));
  }
  asking_.insert(broker);
  wire->call<Request>(request, kFetchVersion, kAnswerTimeoutUs,
                      [this, broker, request, followed](std::optional<Response> response) {
                        answered(broker, request, followed, std::move(response));
                      });
}

void Consumer::answered(std::int32_t broker, const Request& request, const std::set<PartitionKey>& followed,
                        std::optional<Response> response) {
  asking_.erase(broker);
  if (!response)
    for (const PartitionKey& key : followed) positions_[key].preferred = -1;
  if (!response || response->error_code != ErrorCode::kNone) return lost();
  for (const auto& topic : response->responses)
    for (const auto& got : topic.partitions) {
      const Request::Partition* asked = nullptr;
      for (const auto& wanted : request.topics)
        for (const auto& partition : wanted.partitions)
          if (wanted.topic == topic.topic && partition.partition == got.partition_index) asked = &partition;
      if (asked == nullptr) return watch_.garbled(who(), "a fetched partition that was not asked for");
      take(topic.topic, *asked, got, followed);
    }
  if (!asking_.contains(broker) && !refresh_wanted_) fetch_from(broker);
}

void Consumer::take(const std::string& name, const Request::Partition& asked, const Response::Partition& got,
                    const std::set<PartitionKey>& followed) {
  const auto* topic = client_.topic(name);
  if (topic == nullptr) return;
  const PartitionKey key{topic->id, asked.partition};
  Position& position = positions_[key];
  const bool from_follower = followed.contains(key);
  const bool is_retained = watch_.retained.follows(key.topic);
  if (asked.fetch_offset == 0 && std::exchange(position.rewinds, false)) position.next = Offset(0);
  if (got.error_code == ErrorCode::kOffsetOutOfRange && from_follower)
    return watch_.judge("consumer view", fmt::format("{}: a follower told {} that offset {} is out of range",
                                                     key.text(), who(), asked.fetch_offset));
  if (got.error_code == ErrorCode::kOffsetOutOfRange) {
    // Retention has passed the consumer; it can never be ahead of a leader of the epoch that it named.
    if (asked.fetch_offset < got.log_start_offset) {
      position.next = Offset(got.log_start_offset);
      if (is_retained) watch_.retained.reset(key, Offset(asked.fetch_offset), position.next);
    } else {
      watch_.judge("consumer view", fmt::format("{}: {} asked for {} and was told that it is out of range, "
                                                "with a log from {} to {}",
                                                key.text(), who(), asked.fetch_offset, got.log_start_offset,
                                                got.high_watermark));
    }
    return;
  }
  if (got.error_code != ErrorCode::kNone) return lost();
  const auto batches = all_facts_of(got.records.value_or(kafka::Pieces()).whole().bytes());
  if (!batches)
    return watch_.judge("consumer view", fmt::format("{}: {} asked for {} and got bytes that are not batches",
                                                     key.text(), who(), asked.fetch_offset));
  if (got.preferred_read_replica >= 0) {
    if (!batches->empty()) return watch_.garbled(who(), "records beside a preferred replica");
    position.preferred = got.preferred_read_replica;
    position.preferred_epoch = asked.current_leader_epoch;
    return;
  }
  if (is_retained)
    watch_.retained.fetched(key, Offset(asked.fetch_offset),
                            got.records.value_or(kafka::Pieces()).whole().bytes());
  watch_.consumed(options_.number, key,
                  {.asked = Offset(asked.fetch_offset),
                   .high_watermark = Offset(got.high_watermark),
                   .log_start = Offset(got.log_start_offset),
                   .epoch = asked.current_leader_epoch,
                   .batches = *batches,
                   .from_follower = from_follower});
  if (options_.read_committed) take_committed(key, got, *batches);
  if (!batches->empty()) position.next = batches->back().end();
}

// As clients do: who is named is left out from its first offset on, until its transaction ends.
void Consumer::take_committed(const PartitionKey& key, const Response::Partition& got,
                              const std::vector<BatchFacts>& batches) {
  if (!batches.empty() && batches.back().end() > Offset(got.last_stable_offset))
    watch_.judge("transactions",
                 fmt::format("{}: {} was given {}, which is undecided: all from {} on is", key.text(), who(),
                             batches.back().text(), got.last_stable_offset));
  auto named = got.aborted_transactions.value_or(std::vector<Response::AbortedTransaction>());
  std::set<ProducerId> aborted;
  for (const BatchFacts& batch : batches) {
    std::erase_if(named, [&](const auto& one) {
      const bool begins = one.first_offset <= batch.base.value;
      if (begins) aborted.insert(ProducerId(one.producer_id));
      return begins;
    });
    if (batch.is_control)
      aborted.erase(batch.producer);
    else if (batch.is_transactional && !aborted.contains(batch.producer))
      watch_.transactions.consumed(options_.number, batch.records);
  }
}

void Consumer::lost() {
  refresh_wanted_ = true;
}

}  // namespace kontiki::sim

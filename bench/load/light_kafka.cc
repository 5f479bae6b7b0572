// The light client's Kafka protocol: Produce with acks=all and without idempotence, and Fetch without sessions.
#include "clock.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/produce.h"
#include "kafka_frames.h"
#include "kafka_tls.h"
#include "light.h"
#include "message.h"
#include "model/record_batch.h"
#include "servers.h"
#include "tcp.h"
#include "toolkit/client_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::bench {
namespace {

// These versions name topics, and both Kafka 3 and Kafka 4 have them.
constexpr std::int16_t kLightProduceVersion = 9;
constexpr std::int16_t kLightFetchVersion = 12;
constexpr std::int16_t kLightMetadataVersion = 9;
constexpr std::int16_t kLightOffsetsVersion = 6;
constexpr std::int64_t kLeadersWaitNs = 30 * kSecondNs;
constexpr std::int64_t kLeadersPauseNs = 50'000'000;

// Waits for the answer, on a connection of its own.
template <class Response, class Request>
Response ask_broker(const std::string& address, const Request& request, std::int16_t version) {
  const int fd = connect_tcp(address);
  const auto tls = KafkaTls::begin(fd, address);
  auto response = tls ? tls->ask<Response>(request, version) : ask_on<Response>(fd, request, version);
  ::close(fd);
  return response;
}

void require_no_error(kafka::ErrorCode error, std::int32_t partition) {
  if (error != kafka::ErrorCode::kNone)
    fail(fmt::format("partition {} answers with Kafka's error {}", partition, static_cast<int>(error)));
}

struct Led {
  std::string leader = {};  // host:port
  std::int64_t end = 0;     // the offset after the last message
};

std::optional<std::int64_t> end_offset(const std::string& leader, const std::string& topic,
                                       std::int32_t partition) {
  kafka::ListOffsetsRequest request;
  request.topics.push_back({topic, {{.partition_index = partition, .timestamp = -1}}});
  const auto response = ask_broker<kafka::ListOffsetsResponse>(leader, request, kLightOffsetsVersion);
  const auto& answer = response.topics.at(0).partitions.at(0);
  return answer.error_code == kafka::ErrorCode::kNone ? std::optional(answer.offset) : std::nullopt;
}

// By partition. Empty unless each partition has a leader that serves it.
std::vector<Led> look_up_leaders(const LoadOptions& options) {
  kafka::MetadataRequest request;
  request.topics->emplace_back().name = options.topic;
  request.allow_auto_topic_creation = false;
  const auto cluster = ask_broker<kafka::MetadataResponse>(
      parse_servers(options.queue.servers).front().address(), request, kLightMetadataVersion);
  const auto& partitions = cluster.topics.at(0).partitions;
  std::vector<Led> all;
  for (std::int32_t i = 0; i < options.partitions; ++i) {
    const auto partition =
        std::ranges::find(partitions, i, &kafka::MetadataResponse::Partition::partition_index);
    if (partition == partitions.end()) return {};
    const auto broker =
        std::ranges::find(cluster.brokers, partition->leader_id, &kafka::MetadataResponse::Broker::node_id);
    if (broker == cluster.brokers.end()) return {};
    const std::string leader = fmt::format("{}:{}", broker->host, broker->port);
    const auto end = end_offset(leader, options.topic, i);
    if (!end) return {};
    all.push_back({leader, *end});
  }
  return all;
}

std::vector<Led> wait_for_leaders(const LoadOptions& options) {
  for (const std::int64_t deadline = now_ns() + kLeadersWaitNs; now_ns() < deadline;) {
    if (auto all = look_up_leaders(options); !all.empty()) return all;
    sleep_until_ns(now_ns() + kLeadersPauseNs);
  }
  fail(fmt::format("topic {} does not have {} partitions with a leader", options.topic, options.partitions));
}

std::string produce_frame(const LoadOptions& options, std::int32_t partition) {
  Payloads payloads(options.message_bytes, static_cast<std::uint64_t>(partition));
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  std::vector<RecordToBuild> records(options.batch_messages);
  for (RecordToBuild& record : records) {
    record.value = std::string(payloads.make({}));
    record.timestamp_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
  }
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 30'000;
  request.topic_data.push_back({options.topic, {{partition, build_batch(records)}}});
  return frame_of(request, kLightProduceVersion);
}

class LightProduce : public Conversation {
 public:
  LightProduce(std::shared_ptr<const std::string> frame, std::uint64_t messages)
      : frame_(std::move(frame)), messages_(messages) {}

  std::string_view request() override { return *frame_; }

  std::optional<Answer> answer(const Slice& received) override {
    const auto bytes = whole_frame(received);
    if (!bytes) return std::nullopt;
    const auto response = response_of<kafka::ProduceResponse>(received, *bytes, kLightProduceVersion);
    const auto& partition = response.responses.at(0).partition_responses.at(0);
    require_no_error(partition.error_code, partition.index);
    return Answer{*bytes, messages_};
  }

 private:
  const std::shared_ptr<const std::string> frame_;  // shared by the producers of a partition
  const std::uint64_t messages_;
};

class EncryptedProduce : public Conversation {
 public:
  EncryptedProduce(std::unique_ptr<Conversation> plain, std::unique_ptr<KafkaTls> tls)
      : plain_(std::move(plain)), tls_(std::move(tls)) {}

  std::string_view request() override { return tls_->encrypt(plain_->request()); }

  std::optional<Answer> answer(const Slice& received) override {
    const auto frame = tls_->decrypt(received.text().substr(std::exchange(decrypted_, received.size())));
    auto whole = frame ? plain_->answer(*frame) : std::nullopt;
    if (whole) whole->bytes = std::exchange(decrypted_, 0);
    return whole;
  }

 private:
  const std::unique_ptr<Conversation> plain_;
  const std::unique_ptr<KafkaTls> tls_;
  std::size_t decrypted_ = 0;  // received bytes of the next answer
};

LightConnection connect_producer(const std::string& leader, std::unique_ptr<Conversation> produce) {
  const int fd = connect_tcp(leader);
  if (auto tls = KafkaTls::begin(fd, leader))
    return {fd, std::make_unique<EncryptedProduce>(std::move(produce), std::move(tls)), false};
  return {fd, std::move(produce), false};
}

// Reads the headers of batches only. The limits of a request are the defaults of Java's consumer.
class LightFetch : public Conversation {
 public:
  LightFetch(const LoadOptions& options, std::int32_t partition, std::int64_t end)
      : reads_once_(options.reads_once),
        first_(std::max<std::int64_t>(0, end - options.behind)),
        next_(first_),
        end_(end) {
    request_.max_wait_ms = 500;
    request_.min_bytes = 1;
    request_.max_bytes = 50 << 20;
    auto& topic = request_.topics.emplace_back();
    topic.topic = options.topic;
    topic.partitions.push_back({.partition = partition, .partition_max_bytes = 1 << 20});
  }

  bool has_request() const override { return !reads_once_ || next_ < end_; }

  std::string_view request() override {
    if (first_ < end_ && next_ >= end_) next_ = first_;
    request_.topics.front().partitions.front().fetch_offset = next_;
    frame_ = frame_of(request_, kLightFetchVersion);
    return frame_;
  }

  std::optional<Answer> answer(const Slice& received) override {
    const auto bytes = whole_frame(received);
    if (!bytes) return std::nullopt;
    const auto response = response_of<kafka::FetchResponse>(received, *bytes, kLightFetchVersion);
    const auto& partition = response.responses.at(0).partitions.at(0);
    require_no_error(partition.error_code, partition.partition_index);
    const std::int64_t before = next_;
    const Slice whole = partition.records ? partition.records->whole() : Slice();
    Bytes records = whole.bytes();
    while (const auto batch = RecordBatchView::parse(records)) {
      next_ = batch->base_offset().value + batch->last_offset_delta() + 1;
      records = records.subspan(batch->size());
    }
    return Answer{*bytes, static_cast<std::uint64_t>(next_ - before)};
  }

 private:
  const bool reads_once_;
  const std::int64_t first_;
  std::int64_t next_;
  const std::int64_t end_;
  kafka::FetchRequest request_;
  std::string frame_;
};

}  // namespace

std::vector<LightConnection> connect_light_kafka(const LoadOptions& options) {
  if (toolkit::client_config().is_encrypted && (options.consumers > 0 || options.queue.window > 1))
    fail("with TLS the light client takes no --consumers, and only --window 1");
  if (options.creates)
    make_driver("kafka", options.queue)->create_topic(options.topic, options.partitions, options.replicas);
  const std::vector<Led> partitions = wait_for_leaders(options);
  std::vector<std::shared_ptr<const std::string>> frames(partitions.size());
  std::vector<LightConnection> connections;
  for (int i = 0; i < options.producers; ++i) {
    const auto place = static_cast<std::size_t>(i % options.partitions);
    if (!frames[place])
      frames[place] = std::make_shared<std::string>(produce_frame(options, i % options.partitions));
    connections.push_back(connect_producer(
        partitions[place].leader, std::make_unique<LightProduce>(frames[place], options.batch_messages)));
  }
  for (int i = 0; i < options.consumers; ++i) {
    const Led& led = partitions[static_cast<std::size_t>(i % options.partitions)];
    connections.push_back({connect_tcp(led.leader),
                           std::make_unique<LightFetch>(options, i % options.partitions, led.end), true});
  }
  return connections;
}

}  // namespace kontiki::bench

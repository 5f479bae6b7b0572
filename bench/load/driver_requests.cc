// The driver "requests": a producer without librdkafka's threads and timers. It sends one message at a time and waits for
// its answer. A transaction has the two requests of Kafka's transaction version 2: Produce and EndTxn.
// Any error ends the program, a change of leaders included.
#include "clock.h"
#include "driver.h"
#include "kafka/messages/end_txn.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/produce.h"
#include "kafka_frames.h"
#include "model/record_batch.h"
#include "posix/descriptor.h"
#include "toolkit/session.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::bench {
namespace {

template <class T>
T or_fail(toolkit::Outcome<T> outcome) {
  if (!outcome) fail(outcome.error().message);
  return std::move(*outcome);
}

void require_success(kafka::ErrorCode error, std::string_view what) {
  if (error != kafka::ErrorCode::kNone) fail(fmt::format("cannot {}: {}", what, kafka::to_string(error)));
}

class RequestProducer : public Producer {
 public:
  RequestProducer(const DriverOptions& options, std::string topic, OnAcked on_acked)
      : topic_(std::move(topic)), on_acked_(std::move(on_acked)) {
    const auto session = or_fail(toolkit::Session::connect(options.servers));
    const auto cluster = or_fail(session->cluster());
    const auto info = or_fail(session->topic(topic_));
    for (const auto& broker : cluster.brokers) brokers_.try_emplace(broker.id, connect_tcp(broker.address));
    for (const auto& partition : info.partitions) leaders_.push_back(partition.leader);
    if (options.transaction != 0) init_transactions(*session);
  }

  bool send(std::int32_t partition, std::string_view payload, std::uint64_t number) override {
    if (waiting_) return false;
    waiting_ = Message{partition, std::string(payload), number};
    return true;
  }

  void poll(std::chrono::microseconds timeout) override {
    if (!waiting_) return sleep_until_ns(now_ns() + std::chrono::nanoseconds(timeout).count());
    Message message = std::move(*waiting_);
    waiting_.reset();
    produce(message.partition, std::move(message.payload));
    if (transactional_id_) commit(*transactional_id_);
    on_acked_(message.number, true);
  }

 private:
  static constexpr std::int32_t kTimeoutMs = 30'000;
  static constexpr std::int16_t kProduceVersion = 12;
  static constexpr std::int16_t kEndTxnVersion = 5;

  struct Message {
    std::int32_t partition;
    std::string payload;
    std::uint64_t number;
  };

  int socket_of(std::int32_t node) const {
    const auto found = brokers_.find(node);
    if (found == brokers_.end()) fail(fmt::format("the cluster has no broker {}", node));
    return found->second.number();
  }

  void init_transactions(toolkit::Session& session) {
    const std::string id = fmt::format("kontiki-bench-{}", now_ns());
    const kafka::InitProducerIdRequest request{id, kTimeoutMs};
    const auto kind = kafka_client::CoordinatorOf::kTransaction;
    const auto answer =
        or_fail(session.run(session.client().ask_coordinator(id, request, "get a producer id", kind)));
    coordinator_ = or_fail(session.run(session.client().coordinator_of(id, kind)));
    stamp_ = {ProducerId{answer.producer_id}, answer.producer_epoch, 0};
    transactional_id_ = id;
  }

  void produce(std::int32_t partition, std::string payload) {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    const RecordToBuild record{std::nullopt, std::move(payload),
                               std::chrono::duration_cast<std::chrono::milliseconds>(now).count()};
    const Slice batch = build_batch({&record, 1}, stamp_, transactional_id_ ? kTransactionalBatch : 0);
    const kafka::ProduceRequest request{transactional_id_, -1, kTimeoutMs, {{topic_, {{partition, batch}}}}};
    const int leader = socket_of(leaders_.at(static_cast<std::size_t>(partition)));
    const auto answer = ask_on<kafka::ProduceResponse>(leader, request, kProduceVersion);
    require_success(answer.responses.at(0).partition_responses.at(0).error_code, "produce");
  }

  // The answer has the epoch of the next transaction, whose sequence starts at 0.
  void commit(const std::string& id) {
    const kafka::EndTxnRequest request{id, stamp_.id.value, stamp_.epoch, true};
    const auto answer = ask_on<kafka::EndTxnResponse>(socket_of(coordinator_), request, kEndTxnVersion);
    require_success(answer.error_code, "commit a transaction");
    stamp_ = {ProducerId{answer.producer_id}, answer.producer_epoch, 0};
  }

  const std::string topic_;
  const OnAcked on_acked_;
  std::map<std::int32_t, posix::Descriptor> brokers_;
  std::vector<std::int32_t> leaders_;  // by partition
  std::int32_t coordinator_ = -1;
  std::optional<std::string> transactional_id_;
  ProducerStamp stamp_;
  std::optional<Message> waiting_;
};

class RequestDriver : public Driver {
 public:
  explicit RequestDriver(const DriverOptions& options)
      : options_(options), kafka_(make_driver("kafka", options)) {
    const bool is_plain = options.acks == "all" && options.compression == "none" && options.keys == 0 &&
                          options.due_at_ms == 0 && options.settings.empty();
    if (!is_plain || options.window != 1 || options.transaction > 1)
      fail(
          "the driver 'requests' needs --window 1, and takes no other option of a producer than --transaction 1");
  }

  void create_topic(const std::string& topic, std::int32_t partitions, std::int32_t replicas) override {
    kafka_->create_topic(topic, partitions, replicas);
  }
  std::unique_ptr<Producer> make_producer(const std::string& topic, OnAcked on_acked) override {
    return std::make_unique<RequestProducer>(options_, topic, std::move(on_acked));
  }
  std::unique_ptr<Consumer> make_consumer(const std::string& topic,
                                          const std::vector<std::int32_t>& partitions, bool from_beginning,
                                          OnMessage on_message) override {
    return kafka_->make_consumer(topic, partitions, from_beginning, std::move(on_message));
  }

 private:
  const DriverOptions options_;
  const std::unique_ptr<Driver> kafka_;
};

const DriverRegistration kRegistered("requests", [](const DriverOptions& options) -> std::unique_ptr<Driver> {
  return std::make_unique<RequestDriver>(options);
});

}  // namespace
}  // namespace kontiki::bench

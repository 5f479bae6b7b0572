// The driver for everything that speaks the Kafka protocol, through librdkafka, the client that users have.
#include "base/prng.h"
#include "driver.h"
#include "kafka_client/settings.h"
#include "readable.h"
#include "share_member.h"
#include "toolkit/client.h"
#include "toolkit/offsets.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <random>
#include <thread>
#include <utility>

namespace kontiki::bench {
namespace {

using toolkit::Client;

constexpr std::chrono::minutes kCreateTimeout{5};
// Between looks at a new topic, which cost the brokers something for each partition.
constexpr std::chrono::milliseconds kCreatePause{50};
constexpr std::chrono::microseconds kCreatePausePerPartition{50};
constexpr int kMessagesAtOnce = 1000;

std::unique_ptr<Client> connect(rd_kafka_type_t type, const DriverOptions& options, Client::Settings settings,
                                Client::DeliveryCallback delivered = nullptr) {
  for (const auto& [key, value] : options.settings) {
    if (key.starts_with("consumer.")) {
      if (type == RD_KAFKA_CONSUMER) settings.emplace_back(key.substr(9), value);
    } else if (type == RD_KAFKA_PRODUCER) {
      settings.emplace_back(key, value);
    }
  }
  auto client = Client::connect(type, options.servers, settings, delivered);
  if (!client) fail(client.error().message);
  return std::move(*client);
}

Client::Settings producer_settings(const DriverOptions& options) {
  Client::Settings settings = {
      {"acks", options.acks},
      {"compression.type", options.compression},
      {"linger.ms", fmt::format("{}", options.linger_ms)},
      {"batch.size", std::to_string(options.batch_bytes)},
      {"message.max.bytes", std::to_string(std::max<std::size_t>(options.batch_bytes, 1'000'000))},
      {"batch.num.messages", "1000000"},  // the bytes decide
      {"queue.buffering.max.messages", std::to_string(std::max<std::size_t>(options.window, 1000))},
      {"queue.buffering.max.kbytes", "2097151"}};
  if (options.transaction != 0)
    settings.emplace_back("transactional.id", fmt::format("kontiki-bench-{}", std::random_device()()));
  return settings;
}

void check(rd_kafka_error_t* error, const char* what) {
  if (error == nullptr) return;
  fail(fmt::format("cannot {} a transaction: {}", what, rd_kafka_error_string(error)));
}

class KafkaProducer : public Producer {
 public:
  KafkaProducer(const DriverOptions& options, const std::string& topic, OnAcked on_acked)
      : on_acked_(std::move(on_acked)),
        keys_(options.keys),
        transaction_(options.transaction),
        due_at_ms_(options.due_at_ms),
        due_within_ms_(options.due_within_ms),
        has_ids_(options.has_ids),
        priorities_(options.priorities),
        client_(connect(RD_KAFKA_PRODUCER, options, producer_settings(options), &delivered)),
        events_(rd_kafka_queue_get_main(client_->handle())) {
    readable_.watch(events_.get());
    rd_kafka_topic_conf_t* conf = rd_kafka_topic_conf_new();
    rd_kafka_topic_conf_set_opaque(conf, this);
    topic_.reset(rd_kafka_topic_new(client_->handle(), topic.c_str(), conf));
    if (!topic_) fail(fmt::format("cannot use topic {}: {}", topic, rd_kafka_err2str(rd_kafka_last_error())));
    // Asked for only now, since librdkafka takes the settings of the first handle of a topic. With this its
    // metadata is here before the first message is due.
    if (const auto known = client_->topic(topic); !known) fail(known.error().message);
    if (transaction_ == 0) return;
    check(rd_kafka_init_transactions(client_->handle(), -1), "prepare");
    check(rd_kafka_begin_transaction(client_->handle()), "begin");
  }

  // What is still outstanding is given up, not waited for.
  ~KafkaProducer() override {
    rd_kafka_purge(client_->handle(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  }

  bool send(std::int32_t partition, std::string_view payload, std::uint64_t number) override {
    if (is_transaction_full()) return false;
    const auto error = produce(partition, payload, number);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
      ++in_transaction_;
      return true;
    }
    if (error == RD_KAFKA_RESP_ERR__QUEUE_FULL) return false;
    fail(fmt::format("cannot produce to partition {}: {}", partition, rd_kafka_err2str(error)));
  }

  void poll(std::chrono::microseconds timeout) override {
    if (is_transaction_full()) return next_transaction();
    if (rd_kafka_poll(client_->handle(), 0) > 0 || timeout.count() == 0) return;
    readable_.wait(timeout);
    rd_kafka_poll(client_->handle(), 0);
  }

 private:
  rd_kafka_resp_err_t produce(std::int32_t partition, std::string_view payload, std::uint64_t number) {
    const std::uint64_t key_value = keys_ == 0 ? 0 : number % keys_;
    const void* key = keys_ == 0 ? nullptr : &key_value;
    const std::size_t key_bytes = keys_ == 0 ? 0 : sizeof key_value;
    void* value = const_cast<char*>(payload.data());
    void* opaque = reinterpret_cast<void*>(static_cast<std::uintptr_t>(number));
    if (due_at_ms_ == 0 && !has_ids_ && priorities_.empty()) {
      const int result = rd_kafka_produce(topic_.get(), partition, RD_KAFKA_MSG_F_COPY, value, payload.size(),
                                          key, key_bytes, opaque);
      return result == 0 ? RD_KAFKA_RESP_ERR_NO_ERROR : rd_kafka_last_error();
    }
    rd_kafka_headers_t* headers = rd_kafka_headers_new(2);
    const auto add_header = [headers](const char* name, const std::string& text) {
      rd_kafka_header_add(headers, name, -1, text.data(), std::ssize(text));
    };
    if (has_ids_) add_header("x-opt-delivery-id", "job-" + std::to_string(next_id_));
    if (!priorities_.empty()) add_header("x-opt-priority", priorities_[next_id_ % priorities_.size()]);
    if (due_at_ms_ != 0) {
      const auto later_ms =
          static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(due_within_ms_)));
      add_header("x-opt-delivery-time", std::to_string(due_at_ms_ + later_ms));
    }
    const auto error =
        rd_kafka_producev(client_->handle(), RD_KAFKA_VTYPE_RKT, topic_.get(), RD_KAFKA_VTYPE_PARTITION,
                          partition, RD_KAFKA_VTYPE_MSGFLAGS, RD_KAFKA_MSG_F_COPY, RD_KAFKA_VTYPE_VALUE,
                          value, payload.size(), RD_KAFKA_VTYPE_KEY, key, key_bytes, RD_KAFKA_VTYPE_OPAQUE,
                          opaque, RD_KAFKA_VTYPE_HEADERS, headers, RD_KAFKA_VTYPE_END);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR)
      ++next_id_;  // the message owns the headers
    else
      rd_kafka_headers_destroy(headers);
    return error;
  }

  bool is_transaction_full() const { return transaction_ != 0 && in_transaction_ == transaction_; }

  // Waits until this one is committed.
  void next_transaction() {
    in_transaction_ = 0;
    check(rd_kafka_commit_transaction(client_->handle(), -1), "commit");
    check(rd_kafka_begin_transaction(client_->handle()), "begin");
  }

  static void delivered(rd_kafka_t*, const rd_kafka_message_t* message, void*) {
    auto* self = static_cast<KafkaProducer*>(rd_kafka_topic_opaque(message->rkt));
    if (message->err == RD_KAFKA_RESP_ERR__PURGE_QUEUE || message->err == RD_KAFKA_RESP_ERR__PURGE_INFLIGHT)
      return;
    self->on_acked_(reinterpret_cast<std::uintptr_t>(message->_private),
                    message->err == RD_KAFKA_RESP_ERR_NO_ERROR);
  }

  OnAcked on_acked_;
  const std::uint64_t keys_;
  const std::uint64_t transaction_;
  const std::int64_t due_at_ms_;
  const std::int64_t due_within_ms_;
  const bool has_ids_;
  const std::vector<std::string> priorities_;
  std::uint64_t next_id_ = 0;
  Prng random_{1};
  std::uint64_t in_transaction_ = 0;  // messages that were sent in the open one
  Readable readable_;
  std::unique_ptr<Client> client_;
  toolkit::Queue events_;
  toolkit::TopicHandle topic_;
};

class KafkaConsumer : public Consumer {
 public:
  KafkaConsumer(const DriverOptions& options, const std::string& topic, std::vector<std::int32_t> partitions,
                bool from_beginning, OnMessage on_message)
      : on_message_(std::move(on_message)),
        client_(connect(RD_KAFKA_CONSUMER, options, {{"check.crcs", "false"}})),
        queue_(rd_kafka_queue_new(client_->handle())),
        partitions_(std::move(partitions)) {
    readable_.watch(queue_.get());
    topic_.reset(rd_kafka_topic_new(client_->handle(), topic.c_str(), nullptr));
    if (!topic_) fail(fmt::format("cannot use topic {}: {}", topic, rd_kafka_err2str(rd_kafka_last_error())));
    // From the beginning: not before the first poll(), since librdkafka would read ahead before the clock
    // runs. Else the present end is asked for now, so that whatever is sent after this is received.
    if (!from_beginning)
      start(toolkit::query_offsets(*client_, topic, partitions_, toolkit::OffsetKind::kLatest));
  }

  ~KafkaConsumer() override {
    if (!is_started_) return;
    for (const std::int32_t partition : partitions_) rd_kafka_consume_stop(topic_.get(), partition);
  }

  void poll(std::chrono::microseconds timeout) override {
    if (!is_started_) start(std::vector<std::int64_t>(partitions_.size(), RD_KAFKA_OFFSET_BEGINNING));
    if (take() || timeout.count() == 0) return;
    readable_.wait(timeout);
    take();
  }

 private:
  void start(const std::vector<std::int64_t>& offsets) {
    is_started_ = true;
    for (std::size_t i = 0; i < partitions_.size(); ++i) {
      if (offsets[i] == -1) fail(fmt::format("partition {} does not tell its end", partitions_[i]));
      if (rd_kafka_consume_start_queue(topic_.get(), partitions_[i], offsets[i], queue_.get()) != 0) {
        fail(fmt::format("cannot consume partition {}: {}", partitions_[i],
                         rd_kafka_err2str(rd_kafka_last_error())));
      }
    }
  }

  bool take() {
    const auto count = rd_kafka_consume_batch_queue(queue_.get(), 0, taken_.data(), taken_.size());
    for (ssize_t i = 0; i < count; ++i) {
      const rd_kafka_message_t& message = *taken_[static_cast<std::size_t>(i)];
      if (message.err == RD_KAFKA_RESP_ERR_NO_ERROR) {
        on_message_({static_cast<const char*>(message.payload), message.len}, message.partition);
      }
      rd_kafka_message_destroy(taken_[static_cast<std::size_t>(i)]);
    }
    return count > 0;
  }

  OnMessage on_message_;
  Readable readable_;
  std::unique_ptr<Client> client_;
  toolkit::Queue queue_;
  toolkit::TopicHandle topic_;
  std::vector<std::int32_t> partitions_;
  bool is_started_ = false;
  std::array<rd_kafka_message_t*, kMessagesAtOnce> taken_{};
};

class KafkaDriver : public Driver {
 public:
  explicit KafkaDriver(const DriverOptions& options) : options_(options) {}

  void create_topic(const std::string& topic, std::int32_t partitions, std::int32_t replicas) override {
    auto client = Client::connect(RD_KAFKA_CONSUMER, options_.servers);
    if (!client) fail(client.error().message);
    if (!(*client)->topic(topic)) {
      toolkit::Session& session = (*client)->session();
      const auto created = session.run(kafka_client::create_topic(
          session.client(), {topic, partitions, static_cast<std::int16_t>(replicas)}));
      // It may exist by now, and be on its way only: the look at its partitions decides.
      if (!created) fmt::print(stderr, "kontiki_bench: {}\n", created.error().message);
    }
    const auto deadline = std::chrono::steady_clock::now() + kCreateTimeout;
    while (!is_complete(**client, topic, partitions, replicas)) {
      if (std::chrono::steady_clock::now() > deadline) {
        fail(fmt::format("not all partitions of topic {} have a leader and {} replicas in step", topic,
                         replicas));
      }
      std::this_thread::sleep_for(kCreatePause + partitions * kCreatePausePerPartition);
    }
  }

  std::unique_ptr<Producer> make_producer(const std::string& topic, OnAcked on_acked) override {
    return std::make_unique<KafkaProducer>(options_, topic, std::move(on_acked));
  }

  std::unique_ptr<Consumer> make_consumer(const std::string& topic,
                                          const std::vector<std::int32_t>& partitions, bool from_beginning,
                                          OnMessage on_message) override {
    return std::make_unique<KafkaConsumer>(options_, topic, partitions, from_beginning,
                                           std::move(on_message));
  }

  std::unique_ptr<Consumer> make_worker(const std::string& topic, std::int32_t messages_max,
                                        OnMessage on_message) override {
    return make_share_member(options_.servers, topic, messages_max, options_.releases_odd,
                             std::move(on_message));
  }

 private:
  static bool is_complete(Client& client, const std::string& name, std::int32_t partitions,
                          std::int32_t replicas) {
    const auto topic = client.topic(name);
    if (!topic || std::cmp_less(topic->partitions.size(), partitions)) return false;
    return std::ranges::all_of(topic->partitions, [&](const toolkit::PartitionInfo& one) {
      return one.leader >= 0 && std::cmp_greater_equal(one.in_sync.size(), replicas);
    });
  }

  DriverOptions options_;
};

const DriverRegistration kRegistered("kafka", [](const DriverOptions& options) -> std::unique_ptr<Driver> {
  return std::make_unique<KafkaDriver>(options);
});

}  // namespace
}  // namespace kontiki::bench

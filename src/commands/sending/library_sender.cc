#include "commands/sending/library_sender.h"

#include "commands/sending/missing_topic.h"
#include "commands/sending/stall_brake.h"
#include "commands/terminal/shared.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <thread>

namespace kontiki::commands {
namespace {

// librdkafka takes a null pointer for a null value, so an empty value needs another one. It copies the bytes.
void* pointer_of(const std::optional<std::string_view>& bytes) {
  return bytes ? const_cast<char*>(bytes->empty() ? "" : bytes->data()) : nullptr;
}

Headers headers_of(const RecordView& record) {
  if (record.headers.empty()) return nullptr;
  Headers headers(rd_kafka_headers_new(record.headers.size()));
  for (const auto& [name, value] : record.headers)
    rd_kafka_header_add(headers.get(), name.data(), std::ssize(name), pointer_of(value),
                        std::ssize(value.value_or("")));
  return headers;
}

class LibrarySender final : public Sender {
 public:
  // `brake` is null unless the producer is idempotent. The client keeps it.
  LibrarySender(std::unique_ptr<Client> client, const TopicInfo& to, const SendOptions& options,
                StallBrake* brake, const std::string& key, std::FILE* err)
      : Sender(to, options, err),
        advice_(fmt::format("to see the broker's reason, remove {} from the client file", key)),
        client_(std::move(client)),
        partitions_(std::ssize(to.partitions)),
        timeout_(options.timeout_ms) {
    if (brake != nullptr) braking_ = brake->start(client_->handle(), to.name, to.partitions.size());
  }

  // Runs inside rd_kafka_poll and rd_kafka_flush.
  static void on_report(rd_kafka_t*, const rd_kafka_message_t* message, void*) {
    static_cast<LibrarySender*>(message->_private)->count(message->key_len + message->len, message->err);
  }

  Session& session() override { return client_->session(); }
  bool is_broken() const override { return fatal_error() != RD_KAFKA_RESP_ERR_NO_ERROR; }

 private:
  void enqueue(const RecordView& record) override {
    constexpr std::chrono::milliseconds kRoomPoll{100};
    const std::size_t key_bytes = record.key.value_or("").size();
    const std::size_t value_bytes = record.value.value_or("").size();
    if (record.partition >= partitions_) learn_of_partition(record.partition);
    count_queued(key_bytes + value_bytes);
    Headers headers = headers_of(record);
    const auto produce = [&] {
      return rd_kafka_producev(client_->handle(), RD_KAFKA_V_TOPIC(topic().name.c_str()),
                               RD_KAFKA_V_PARTITION(record.partition),
                               RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_OPAQUE(this),
                               RD_KAFKA_V_TIMESTAMP(std::max<std::int64_t>(0, record.timestamp_ms)),
                               RD_KAFKA_V_KEY(pointer_of(record.key), key_bytes),
                               RD_KAFKA_V_VALUE(pointer_of(record.value), value_bytes),
                               RD_KAFKA_V_HEADERS(headers.get()), RD_KAFKA_V_END);
    };
    auto error = produce();
    for (; error == RD_KAFKA_RESP_ERR__QUEUE_FULL; error = produce()) poll(kRoomPoll);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return count(key_bytes + value_bytes, error);
    static_cast<void>(headers.release());  // the message owns them now
  }

  // The KeyRouter may know of an added partition first, and librdkafka refuses a message for a partition that it does not know.
  // That refusal reports the failure if the time runs out here.
  void learn_of_partition(std::int32_t partition) {
    for (const auto deadline = SteadyClock::now() + timeout_; SteadyClock::now() < deadline;) {
      const auto found = client_->topic(topic().name);
      if (found && partition < std::ssize(found->partitions)) break;
      poll(std::chrono::milliseconds(100));
    }
    partitions_ = partition + 1;
  }

  void poll(std::chrono::milliseconds patience) override {
    rd_kafka_poll(client_->handle(), static_cast<int>(patience.count()));
  }
  void drain(std::chrono::milliseconds patience) override {
    rd_kafka_flush(client_->handle(), static_cast<int>(patience.count()));
  }
  bool was_throttled() const override { return client_->was_throttled(); }
  std::string refused_login() const override { return client_->refused_login(); }
  std::string out_of_reach() const override { return client_->out_of_reach(); }

  rd_kafka_resp_err_t fatal_error() const { return rd_kafka_fatal_error(client_->handle(), nullptr, 0); }

  // After a fatal error, such as a refused producer id, librdkafka reports only that it has given the messages up.
  void count(std::size_t bytes, rd_kafka_resp_err_t error) {
    const bool is_given_up = error == RD_KAFKA_RESP_ERR__FATAL || error == RD_KAFKA_RESP_ERR__PURGE_QUEUE;
    count_outcome({1, bytes}, is_given_up && is_broken() ? fatal_error() : error, advice_);
  }

  const std::string advice_;  // librdkafka drops the broker's reason
  const std::unique_ptr<Client> client_;
  std::int64_t partitions_;  // that librdkafka knows at least
  const std::chrono::milliseconds timeout_;
  std::jthread braking_;
};

}  // namespace

Outcome<std::unique_ptr<Sender>> connect_library_sender(const SendOptions& options, const std::string& key,
                                                        std::FILE* err) {
  Client::Settings settings{
      {"enable.idempotence", options.is_idempotent ? "true" : "false"},
      {"acks", std::to_string(options.acks)},
      {"compression.type", options.compression},
      {"message.timeout.ms", std::to_string(options.timeout_ms)},
      {"message.max.bytes", std::to_string(LineReader::kLineBytesMax)},  // the broker decides
      {"delivery.report.only.error", "false"},
      {"topic.metadata.refresh.fast.interval.ms", "50"},
      {"retry.backoff.ms", "50"},
      {"linger.ms", std::to_string(options.linger_ms)}};
  if (options.linger_ms == 0) settings.emplace_back("socket.nagle.disable", "true");
  const auto brake = options.is_idempotent ? std::make_shared<StallBrake>() : nullptr;
  Client::Prepare prepare;
  if (brake != nullptr) prepare = [brake](rd_kafka_conf_t* conf) { brake->listen(conf); };
  auto client = Client::connect(RD_KAFKA_PRODUCER, options.brokers, settings, &LibrarySender::on_report,
                                std::move(prepare));
  if (!client) return unexpected(client.error());
  const auto is_missing = check_missing_topic((*client)->session(), options.topic);
  if (!is_missing) return unexpected(is_missing.error());
  const auto topic = (*client)->topic(options.topic);
  if (!topic) return unexpected(topic.error());
  if (*is_missing) announce_new_topic(err, options.topic);
  return std::make_unique<LibrarySender>(std::move(*client), *topic, options, brake.get(), key, err);
}

}  // namespace kontiki::commands

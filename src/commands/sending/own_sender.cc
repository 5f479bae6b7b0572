#include "commands/sending/own_sender.h"

#include "commands/sending/batch_buffer.h"
#include "commands/sending/batch_stream.h"
#include "commands/sending/missing_topic.h"
#include "kafka_client/settings.h"
#include "metadata/names.h"
#include "posix/side_thread.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <thread>

namespace kontiki::commands {
namespace {

// Only an idempotent producer can always halve a batch that was too large. Any other keeps below the topic's limit, if it
// has the right to read that setting.
std::size_t batch_bytes_max(Session& session, const SendOptions& options) {
  if (options.is_idempotent) return kPackedBytesMax;
  const auto settings = session.wait(
      kafka_client::read_settings(session.client(), kafka_client::SettingsOf::kTopic, options.topic));
  if (!settings) return kPackedBytesMax;
  const std::string text = kafka_client::values_of(*settings)["max.message.bytes"];
  std::size_t limit = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), limit).ec != std::errc())
    return kPackedBytesMax;
  return std::min(kPackedBytesMax, limit - limit / 8);  // compression may make a batch larger
}

class OwnSender final : public Sender {
 public:
  // The second thread takes `connected` over. `spare` serves the command's thread.
  OwnSender(std::unique_ptr<Session> connected, std::unique_ptr<Session> spare,
            const kafka_client::TopicRef& to, const SendOptions& options, std::FILE* err)
      : Sender(info_of(*to), options, err),
        connected_(std::move(connected)),
        spare_(std::move(spare)),
        brokers_(connected_->dialer().brokers()),
        buffer_(
            connected_->loop().clock, options.linger_ms * coro::kMillisecondUs, [this] { stream_.wake(); },
            batch_bytes_max(*connected_, options)),
        stream_(*connected_, buffer_, to, options),
        sending_(
            posix::start_side_thread("sender", [this](const std::stop_token& stop) { stream_.run(stop); })) {}

  Session& session() override { return *spare_; }
  bool is_broken() const override { return condition_.is_broken; }

 private:
  void enqueue(const RecordView& record) override { count_queued(buffer_.add(record)); }

  void poll(std::chrono::milliseconds patience) override {
    for (const SettledBatch& batch : buffer_.take_outcomes(patience, condition_)) {
      const auto error = batch.error == kafka::ErrorCode::kRequestTimedOut
                             ? RD_KAFKA_RESP_ERR__MSG_TIMED_OUT
                             : static_cast<rd_kafka_resp_err_t>(batch.error);
      count_outcome({batch.messages, batch.content_bytes}, error, batch.reason);
    }
  }

  void drain(std::chrono::milliseconds patience) override {
    buffer_.end_lingering();
    poll(patience);
  }

  bool was_throttled() const override { return condition_.was_throttled; }
  std::string refused_login() const override { return condition_.refused_login; }
  std::string out_of_reach() const override { return spare_->out_of_reach(brokers_); }

  const std::unique_ptr<Session> connected_;
  const std::unique_ptr<Session> spare_;
  const std::vector<BrokerInfo> brokers_;
  BatchBuffer buffer_;
  BatchStream stream_;
  StreamCondition condition_;
  std::jthread sending_;
};

Outcome<kafka_client::TopicRef> topic_to_write(Session& session, const std::string& name) {
  auto step = [&]() -> coro::Task<kafka_client::TopicRef> {
    auto found = co_await attempt(session.client().topic_or_new(name));
    // A topic that was created a moment ago may still be unknown to the broker that answers. So this error passes.
    if (!found && found.error().code == coro::Code::kNoTopic)
      found.error().error = kafka::ErrorCode::kUnknownTopicOrPartition;
    co_return co_await std::move(found);
  };
  const auto topic = session.wait(session.client().insist(step, kReachUs));
  if (topic) return *topic;
  if (topic.error().code == coro::Code::kNoTopic) return unexpected(session.unknown_topic(name));
  Failure failure = session.without_metadata(topic.error(), fmt::format("use topic '{}'", name));
  if (!metadata::is_valid_topic_name(name))
    failure.message += "; a topic's name is 1 to 249 of a-z, A-Z, 0-9, '.', '_' and '-'";
  return unexpected(std::move(failure));
}

}  // namespace

Outcome<std::unique_ptr<Sender>> connect_own_sender(const SendOptions& options, std::FILE* err) {
  auto connected = Session::connect(options.brokers, err);
  if (!connected) return unexpected(connected.error());
  const auto is_missing = check_missing_topic(**connected, options.topic);
  if (!is_missing) return unexpected(is_missing.error());
  const auto topic = topic_to_write(**connected, options.topic);
  if (!topic) return unexpected(topic.error());
  if (*is_missing) announce_new_topic(err, options.topic);
  auto spare = Session::open(options.brokers, err);
  if (!spare) return unexpected(spare.error());
  return std::make_unique<OwnSender>(std::move(*connected), std::move(*spare), *topic, options, err);
}

}  // namespace kontiki::commands

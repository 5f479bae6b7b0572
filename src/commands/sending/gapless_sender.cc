#include "commands/sending/gapless_sender.h"

#include "kafka_client/produce/producer.h"

#include <algorithm>
#include <utility>

namespace kontiki::commands {
namespace {

using kafka_client::Producer;

// A record has its length, its attributes and two deltas before its content.
constexpr std::size_t kKeptFrameBytes = 10;

struct Kept {
  Producer producer;
  std::size_t count = 0;
  std::size_t bytes = 0;  // at most kPackedBytesMax, unless there is only one record
};

class GaplessSender final : public Sender {
 public:
  GaplessSender(std::unique_ptr<Session> session, kafka_client::TopicRef to, const SendOptions& options,
                std::FILE* err)
      : Sender(info_of(*to), options, err), session_(std::move(session)), to_(std::move(to)) {
    options_.codec = codec_of_flag(options.compression);
    options_.patience_us = options.timeout_ms * coro::kMillisecondUs;
    options_.leaves_no_gap = true;
    options_.throttle_ms = &throttle_ms_;
    options_.waits_for_quota = true;
  }

  Session& session() override { return *session_; }
  bool is_broken() const override { return failure_ != RD_KAFKA_RESP_ERR_NO_ERROR; }
  void drop_kept() override { kept_.reset(); }

  void send_kept() override {
    const std::unique_ptr<Kept> kept = std::move(kept_);
    if (kept == nullptr) return;
    for (std::size_t i = 0; i < kept->count; ++i) count_queued(0);
    if (is_broken()) return count_outcome({.messages = kept->count}, failure_, "");
    kept->producer.set_options(options_);
    const auto outcomes = session_->wait(kept->producer.send(session_->client()));
    if (!outcomes) return fail(kept->count, outcomes.error());
    const auto stored = static_cast<std::size_t>(
        std::ranges::count_if(*outcomes, [](const auto& one) { return one.has_value(); }));
    count_outcome({.messages = stored}, RD_KAFKA_RESP_ERR_NO_ERROR, "");
    if (const auto cause = kafka_client::cause_of_failure(*outcomes))
      fail(kept->count - stored, (*outcomes)[*cause].error());
  }

 private:
  // A record counts as queued only when it is sent, so the window of the base class never cuts the input.
  void enqueue(const RecordView& record) override {
    NewRecord copy(record.timestamp_ms > 0 ? record.timestamp_ms : session_->loop().clock.wall_ms(),
                   record.key.transform(as_bytes), record.value.transform(as_bytes));
    for (const auto& [name, value] : record.headers) copy.add({name, value.transform(as_bytes)});
    const std::size_t bytes = copy.written_size() + kKeptFrameBytes;
    if (kept_ != nullptr && kept_->bytes + bytes > kPackedBytesMax) send_kept();
    if (kept_ == nullptr) kept_ = std::make_unique<Kept>(Producer(session_->client(), to_, 0));
    *kept_->producer.add(std::nullopt, 0, std::nullopt, std::nullopt).value() = std::move(copy);
    ++kept_->count;
    kept_->bytes += bytes;
  }

  void fail(std::size_t messages, const coro::Problem& problem) {
    const bool is_refused = problem.error != kafka::ErrorCode::kNone && !problem.passes();
    failure_ =
        is_refused ? static_cast<rd_kafka_resp_err_t>(problem.error) : RD_KAFKA_RESP_ERR__MSG_TIMED_OUT;
    count_outcome({.messages = messages}, failure_,
                  is_refused ? problem.reason : failure_of(problem).message);
  }

  void poll(std::chrono::milliseconds) override {}
  void drain(std::chrono::milliseconds) override {}
  bool was_throttled() const override { return throttle_ms_ > 0; }
  std::string refused_login() const override { return ""; }
  std::string out_of_reach() const override { return session_->out_of_reach(session_->dialer().brokers()); }

  const std::unique_ptr<Session> session_;
  const kafka_client::TopicRef to_;
  Producer::Options options_;
  std::int32_t throttle_ms_ = 0;
  std::unique_ptr<Kept> kept_;
  rd_kafka_resp_err_t failure_ = RD_KAFKA_RESP_ERR_NO_ERROR;
};

}  // namespace

Outcome<std::unique_ptr<Sender>> connect_gapless_sender(const SendOptions& options, std::FILE* err) {
  auto connected = Session::connect(options.brokers, err);
  if (!connected) return unexpected(connected.error());
  auto topic = (*connected)->run((*connected)->client().topic(options.topic));
  if (!topic) return unexpected(topic.error());
  return std::make_unique<GaplessSender>(std::move(*connected), std::move(*topic), options, err);
}

}  // namespace kontiki::commands

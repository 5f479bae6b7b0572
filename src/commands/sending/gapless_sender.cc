#include "commands/sending/gapless_sender.h"

#include "commands/sending/batch.h"
#include "kafka_client/produce/producer.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::commands {
namespace {

using kafka_client::Producer;

// A record has its length, its attributes and two deltas before its content.
constexpr std::size_t kKeptFrameBytes = 10;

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
  void drop_kept() override {
    kept_.clear();
    kept_bytes_ = 0;
  }

  void send_kept() override {
    std::vector<NewRecord> records = std::exchange(kept_, {});
    kept_bytes_ = 0;
    for (std::size_t i = 0; i < records.size(); ++i) count_queued(0);
    if (records.empty()) return;
    if (is_broken()) return count_outcome({.messages = records.size()}, failure_, "");
    Producer producer(session_->client(), to_, 0);
    producer.set_options(options_);
    for (NewRecord& record : records) {
      const auto added = producer.add(0, 0, std::nullopt, std::nullopt);
      if (!added) return fail(records.size(), added.error());
      **added = std::move(record);
    }
    const auto outcomes = session_->wait(producer.send(session_->client()));
    if (!outcomes) return fail(records.size(), outcomes.error());
    const auto stored = static_cast<std::size_t>(
        std::ranges::count_if(*outcomes, [](const auto& one) { return one.has_value(); }));
    count_outcome({.messages = stored}, RD_KAFKA_RESP_ERR_NO_ERROR, "");
    if (const auto cause = kafka_client::cause_of_failure(*outcomes))
      fail(records.size() - stored, (*outcomes)[*cause].error());
  }

 private:
  // A record counts as queued only when it is sent, so the window of the base class never cuts the input.
  void enqueue(const RecordView& record) override {
    NewRecord copy(record.timestamp_ms > 0 ? record.timestamp_ms : session_->loop().clock.wall_ms(),
                   record.key.transform(as_bytes), record.value.transform(as_bytes));
    for (const auto& [name, value] : record.headers) copy.add({name, value.transform(as_bytes)});
    const std::size_t bytes = copy.written_size() + kKeptFrameBytes;
    if (kept_bytes_ + bytes > kPackedBytesMax) send_kept();
    kept_.push_back(std::move(copy));
    kept_bytes_ += bytes;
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
  // They have at most kPackedBytesMax, unless there is only one.
  std::vector<NewRecord> kept_;
  std::size_t kept_bytes_ = 0;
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

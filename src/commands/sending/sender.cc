#include "commands/sending/sender.h"

#include "base/check.h"
#include "commands/connection/silence.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

namespace kontiki::commands {
namespace {

constexpr std::chrono::milliseconds kSenderPoll{100};
constexpr std::uint64_t kUnsettledMessagesMax = 100'000;
constexpr std::size_t kUnsettledBytesMax = 64u << 20;
constexpr std::size_t kReasonsOfErrorMax = 3;

}  // namespace

Codec codec_of_flag(std::string_view name) {
  if (name == "gzip") return Codec::kGzip;
  if (name == "snappy") return Codec::kSnappy;
  if (name == "lz4") return Codec::kLz4;
  if (name == "zstd") return Codec::kZstd;
  CHECK(name == "none");
  return Codec::kNone;
}

void Sender::count_queued(std::size_t bytes) {
  ++waiting_.messages;
  waiting_.bytes += bytes;
}

void Sender::count_outcome(Amount amount, rd_kafka_resp_err_t error, const std::string& reason) {
  CHECK(amount.messages <= waiting_.messages && amount.bytes <= waiting_.bytes, "a message has one outcome");
  waiting_.messages -= amount.messages;
  waiting_.bytes -= amount.bytes;
  window_.add(amount.link_bytes(), std::chrono::steady_clock::now());
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
    delivered_ += amount.messages;
    return;
  }
  Failed& of_error = failures_[error];
  of_error.count += amount.messages;
  if (!reason.empty() && of_error.reasons.size() < kReasonsOfErrorMax)
    of_error.reasons.insert(printable(reason));
}

bool Sender::is_full() const {
  constexpr std::size_t kThrottledBytesMax = 1u << 20;  // a quota allows a burst, which widens the window
  if (waiting_.messages >= kUnsettledMessagesMax || waiting_.bytes >= kUnsettledBytesMax) return true;
  // Without a leader, each small window would take a whole timeout to fail.
  if (failures_.contains(RD_KAFKA_RESP_ERR__MSG_TIMED_OUT)) return false;
  return waiting_.link_bytes() > window_.bytes() || (waiting_.bytes > kThrottledBytesMax && was_throttled());
}

void Sender::send(const RecordView& record) {
  while (is_full()) poll(kSenderPoll);
  enqueue(record);
  poll({});
  if (!progress_) progress_.emplace(err_, "produced");
  progress_->show(delivered_);
}

Outcome<void> Sender::flush() {
  send_kept();
  Silence silence([this] { return refused_login(); }, [this] { return out_of_reach(); }, err_);
  while (waiting_.messages > 0) {
    drain(kSenderPoll);
    if (delivered_ == 0) silence.lasts();
    if (progress_) progress_->show(delivered_);
  }
  progress_.reset();
  if (failures_.empty()) return {};
  return unexpected(not_delivered());
}

std::uint64_t Sender::failures() const {
  std::uint64_t sum = 0;
  for (const auto& [error, of_error] : failures_) sum += of_error.count;
  return sum;
}

Failure Sender::not_delivered() const {
  std::vector<std::string> parts;
  for (const auto& [error, of_error] : failures_) {
    // A user who may write to no topic gets no producer id.
    const bool is_denied = error == RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED ||
                           error == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED;
    const std::string cause = describe(is_denied ? RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED : error,
                                       kafka_client::Need(kafka_client::AclOperation::kWrite, topic_.name));
    parts.push_back(fmt::format("{} for {}", cause, count_of(of_error.count, "message")));
    if (!is_denied && !of_error.reasons.empty())
      parts.back() += fmt::format(" ({})", fmt::join(of_error.reasons, "; "));
  }
  if (failures_.contains(RD_KAFKA_RESP_ERR__MSG_TIMED_OUT)) {
    std::string closed = refused_login();
    if (closed.empty()) closed = out_of_reach();
    if (!closed.empty()) parts.push_back(std::move(closed));
  }
  return {ExitCode::kNotDelivered,
          fmt::format("{} of {} were not acknowledged by topic '{}': {}", failures(),
                      count_of(failures() + delivered_, "message"), topic_.name, fmt::join(parts, "; "))};
}

}  // namespace kontiki::commands

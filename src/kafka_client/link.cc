#include "kafka_client/link.h"

#include "kafka/frame.h"
#include "kafka/messages/api_versions.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::int64_t kAnswerUs = 5 * kSecondUs;

// Ends when the connection has been silent for too long. A first look does not count a request that the system has taken
// whole, since the system does that for a dead broker too.
Task<> silence_of(const Loop& loop, const env::Connection& connection, Wait wait) {
  for (bool is_first = true;; is_first = false) {
    const std::uint64_t received = connection.received_bytes();
    const std::size_t unsent = connection.unsent_bytes();
    co_await loop.pause(kAnswerUs + (is_first || unsent > 0 ? wait.ms * kMillisecondUs : 0));
    const bool has_sent = connection.unsent_bytes() < unsent && (!is_first || connection.unsent_bytes() > 0);
    if (connection.received_bytes() == received && !has_sent) co_return;
  }
}

}  // namespace

unexpected<Problem> unanswered(std::int32_t node) {
  if (node < 0)
    return unexpected(Problem(Code::kUnavailable, "No broker answers.", kafka::ErrorCode::kNetworkException));
  return unexpected(Problem(Code::kUnavailable,
                            fmt::format("Broker {} does not answer. It is down, or cut off.", node),
                            kafka::ErrorCode::kNetworkException));
}

Link::Link(const Loop& loop, std::int32_t node, std::unique_ptr<env::Connection> connection,
           const char* client_id, std::size_t& links)
    : loop_(loop),
      node_(node),
      client_id_(client_id),
      counted_(links),
      connection_(std::move(connection)),
      next_size_(read(kafka::kFrameSizeBytes)) {}

// Every broker answers version 0, also before a login.
Task<> Link::negotiate() {
  served_ = ServedVersions{{kafka::ApiKey::kApiVersions, {0, 0}}};
  const kafka::ApiVersionsRequest request;
  const auto response = co_await call(request);
  co_await check(response.error_code, "list the features of the cluster");
  for (const auto& api : response.api_keys)
    (*served_)[static_cast<kafka::ApiKey>(api.api_key)] = {api.min_version, api.max_version};
}

Outcome<std::int16_t> Link::version_of(kafka::ApiKey key) const {
  if (const auto version = version_for(key, served_)) return *version;
  const std::string reason = fmt::format("this cluster does not offer the request {}", kafka::to_string(key));
  return unexpected(check(kafka::ErrorCode::kUnsupportedVersion, "send the request", reason).error());
}

unexpected<Problem> Link::unfit_request(kafka::ApiKey key, const std::string& why) {
  return refuse(Code::kBadRequest,
                fmt::format("Cannot send the request {}: {}. Change that text.", kafka::to_string(key), why));
}

void Link::renew_login_within(std::int64_t lifetime_ms, std::function<Task<>(Link&)> log_in) {
  constexpr std::int64_t kLifetimeMsMax = 86'400'000;
  renewal_us_ = loop_.now_us() + std::min(lifetime_ms, kLifetimeMsMax) * kMillisecondUs * 4 / 5;
  renewal_ = std::move(log_in);
}

Task<> Link::renew_login() {
  const auto renewal = std::exchange(renewal_, nullptr);
  const Task<> renewing = renewal(*this);
  co_await renewing;
}

Task<> Link::drain() {
  Future<bool> taken(loop_.executor);
  connection_->when_unsent_at_most(0, [set = taken.setter()] { set(true); });
  const Task<bool> waiting = wait_for(std::move(taken));
  co_await waiting;
  if (connection_->has_dropped_bytes()) co_await unanswered(node_);
}

Task<Link::Read> Link::read(std::size_t bytes) {
  Future<Read> done(loop_.executor);
  connection_->read_exactly(bytes, [set = done.setter()](Result<Slice, env::NetworkError> read) {
    set(read ? Read(std::move(*read)) : std::nullopt);
  });
  return wait_for(std::move(done));
}

Task<Slice> Link::read_answer(kafka::ApiKey key, std::int16_t version, Wait wait) {
  // These are locals, so that a cancelled call leaves nothing that would resume it.
  const Task<Read> size_read = std::move(next_size_);
  Task<> late = silence_of(loop_, *connection_, wait);
  const auto give_up = [this] {
    has_timed_out_ = true;
    connection_->close();
  };
  late.when_done(give_up);
  std::optional<GoneWatch::Waiting> watched;
  const std::int64_t expected_us = key == kafka::ApiKey::kProduce ? 0 : wait.ms * kMillisecondUs;
  if (gone_watch_ != nullptr) watched.emplace(*gone_watch_, destination_, expected_us, give_up);

  const Read size_field = co_await size_read;
  if (!size_field) co_await unanswered(node_);
  const auto size = kafka::frame_size(size_field->bytes(), kAnswerBytesMax);
  if (!size || *size == 0) co_await unanswered(node_);
  const Read frame = co_await read(*size);
  Slice body;
  if (!frame || !kafka::parse_response_header(*frame, key, version, body)) co_await unanswered(node_);
  next_size_ = read(kafka::kFrameSizeBytes);
  co_return body;
}

}  // namespace kontiki::kafka_client

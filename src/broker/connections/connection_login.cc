// Connection: reads and answers one small frame at a time until the client has logged in, and serves its later logins.

#include "broker/api/quotas/throttle.h"
#include "broker/cluster/metadata_check.h"
#include "broker/connections/connection.h"
#include "broker/connections/connections.h"
#include "broker/shard/shard_context.h"
#include "kafka/frame.h"
#include "kafka/pieces.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kRefusalUs = 100'000;  // Kafka's connection.failed.authentication.delay.ms
// By default, clients give up a request that has waited for this long.
constexpr std::int64_t kLoginGraceUsMax = 60'000'000;
constexpr std::int64_t kLastAnswersUsMax = 30'000'000;
constexpr std::int64_t kLastAnswersLookUs = 200'000;

bool belongs_to_login(kafka::ApiKey key) {
  using enum kafka::ApiKey;
  return key == kApiVersions || key == kSaslHandshake || key == kSaslAuthenticate;
}

}  // namespace

// ---- the first login ------------------------------------------------------------------------------------

// The API of a request shows whether a client with a certificate wants SASL.
void Connection::read_login() {
  reading_ = true;
  const std::size_t more = authenticator_->may_take_certificate() ? kafka::kHeaderStartBytes : 0;
  connection_->read_exactly(kafka::kFrameSizeBytes + more, reader<&Connection::start_login>());
}

void Connection::start_login(const Slice& start) {
  login_start_ = start.sub(kafka::kFrameSizeBytes);
  if (!login_start_.empty() && !belongs_to_login(kafka::parse_header_start(login_start_).api_key))
    return log_in_by_certificate(start);
  const auto bytes =
      kafka::frame_size(start.bytes().first(kafka::kFrameSizeBytes), Authenticator::kFrameBytesMax);
  if (!bytes) return close(fmt::format("before it has logged in: {}", kafka::to_string(bytes.error())));
  if (!login_start_.empty() && *bytes <= login_start_.size())
    return close(fmt::format("a request of {} bytes", *bytes));
  reading_ = true;
  connection_->read_exactly(*bytes - login_start_.size(), reader<&Connection::login_read>());
}

void Connection::log_in_by_certificate(const Slice& start) {
  login_start_ = {};
  const std::string refusal = authenticator_->take_certificate(connection_->certificate());
  if (!refusal.empty()) return close(refusal);
  logged_in(std::move(authenticator_));
  if (connection_ != nullptr) start_read(start);
}

void Connection::login_read(const Slice& rest) {
  const Slice frame = kafka::join(std::vector{std::exchange(login_start_, {}), rest});
  shard_.metrics().bytes_in += kafka::kFrameSizeBytes + frame.size();
  client_.traffic.received_before_login(frame, shard_.clock().monotonic_us());
  reading_ = true;  // until it is answered
  shard_.connections().login_queue().enter([weak = weak_from_this(), frame] {
    const auto self = weak.lock();
    if (self != nullptr && self->connection_ != nullptr) self->answer_login(frame);
  });
}

void Connection::answer_login(const Slice& frame) {
  auto answer = authenticator_->take(frame);
  if (answer.awaits_keys) return after_pause(sasl::kTokenRetryUs, [this, frame] { answer_login(frame); });
  if (!answer.refusal.empty()) return refuse_login(std::move(answer), std::nullopt);
  if (authenticator_->is_done()) logged_in(std::move(authenticator_));
  if (connection_ == nullptr) return;
  shard_.metrics().bytes_out += kafka::total_bytes(answer.frame);
  connection_->send(std::move(answer.frame));
  // Who does not take its answers is not read from.
  connection_->when_unsent_at_most(0, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr || self->connection_ == nullptr) return;
    self->reading_ = false;
    self->read_next();
  });
}

// ---- later logins ---------------------------------------------------------------------------------------

// Only a request closes the connection, and no timer: a worker is quiet during its job, and logs in before its verdict.
bool Connection::is_too_late(kafka::ApiKey key) const {
  if (client_.login_ends_us == kEndlessLogin || belongs_to_login(key)) return false;
  // The next login of a throttled client waits in the socket, behind requests that were sent in time.
  const std::int64_t grace_us = is_throttled() ? std::min(throttle_->throttled_us(), kLoginGraceUsMax) : 0;
  return shard_.clock().monotonic_us() - grace_us >= client_.login_ends_us;
}

void Connection::end_login() {
  reading_ = true;  // for good
  close_when_answered(shard_.clock().monotonic_us() + kLastAnswersUsMax);
}

// A producer sends a written batch again if it misses the answer. The client gets a moment to read the last one: closing
// a socket with unread requests resets it.
void Connection::close_when_answered(std::int64_t latest_us) {
  const bool is_over = is_quiet() || shard_.clock().monotonic_us() >= latest_us;
  after_pause(kLastAnswersLookUs, [this, is_over, latest_us] {
    if (!is_over) return close_when_answered(latest_us);
    close(fmt::format("the login of {:?} has ended, and the client did not log in again", client_.user));
  });
}

bool Connection::renews_login(kafka::ApiKey key) const {
  if (key == kafka::ApiKey::kSaslAuthenticate) return renewal_ != nullptr;
  return key == kafka::ApiKey::kSaslHandshake && client_.login_ends_us != kEndlessLogin;
}

void Connection::renew_login(const Request& request, std::uint64_t place) {
  if (renewal_ == nullptr) renewal_ = std::make_unique<Authenticator>(shard_, client_, remote_);
  const std::int64_t since_us = shard_.clock().monotonic_us();
  auto taken = renewal_->take_request(request.header, request.body);
  shard_.connections().request_queue().worked(shard_.clock().monotonic_us() - since_us);
  reading_ = true;  // until it is answered
  if (taken.awaits_keys)
    return after_pause(sasl::kTokenRetryUs, [this, request, place] { renew_login(request, place); });
  if (!taken.refusal.empty()) return refuse_login(std::move(taken), place);
  if (renewal_->is_done()) logged_in(std::move(renewal_));
  reading_ = false;
  answer(place, std::move(taken.frame));
}

// ---- both -----------------------------------------------------------------------------------------------

void Connection::logged_in(std::unique_ptr<Authenticator> by) {
  ClientTraffic traffic = std::move(client_.traffic);  // the authenticator's copy is older
  client_ = by->client();
  client_.traffic = std::move(traffic);
  active_us_ = shard_.clock().monotonic_us();
  users_changed();  // SCRAM has looked the user up a request earlier
}

void Connection::know_user() {
  caller_ = caller_of(shard_, client_.user, client_.groups, remote_);
}

// The broker that relays a client watches that client's login.
void Connection::users_changed() {
  if (connection_ == nullptr || client_.user.empty()) return;
  if (client_.has_password() && shard_.credentials_of(client_.user) == nullptr)
    return close(fmt::format("the user {:?} was deleted", client_.user));
  if (!client_.has_password() && !client_.is_relayed() && shard_.given_users().contains(client_.user))
    return close(reserved_user_reason(client_.user));
  know_user();
}

// Clients take each error code of a login for final. They come again after a closed connection.
void Connection::refuse_login(Authenticator::Answer refused, std::optional<std::uint64_t> place) {
  const Authenticator& by = place ? *renewal_ : *authenticator_;
  if (!by.has_looked_up_user() || !may_lack_metadata(shard_)) return send_refusal(std::move(refused), place);
  after_metadata_check([this, &by, refused = std::move(refused), place](bool is_current) mutable {
    if (!is_current || by.has_user_changed()) {
      refused.frame.clear();
      refused.refusal += ", by metadata that may be old; the client may try again";
    }
    send_refusal(std::move(refused), place);
  });
}

// Late, so that guessing takes its time.
void Connection::send_refusal(Authenticator::Answer refused, std::optional<std::uint64_t> place) {
  after_pause(kRefusalUs,
              [this, frame = std::move(refused.frame), why = std::move(refused.refusal), place]() mutable {
                if (frame.empty()) return close(why);
                place ? answer(*place, std::move(frame)) : connection_->send(std::move(frame));
                if (connection_ == nullptr) return;
                connection_->when_unsent_at_most(0, [weak = weak_from_this(), why] {
                  if (const auto still = weak.lock()) still->close(why);
                });
              });
}

void Connection::serve_after_check(const Request& request, std::uint64_t place) {
  reading_ = true;  // so later requests keep their order
  after_metadata_check([this, request, place](bool is_current) {
    if (!is_current)
      return close("its request would be refused, by metadata that may be old; the client may try again");
    reading_ = false;
    run_handler(request, place, false);
    read_next();
  });
}

void Connection::after_metadata_check(std::move_only_function<void(bool is_current)> task) {
  check_metadata(shard_, [weak = weak_from_this(), task = std::move(task)](bool is_current) mutable {
    const auto self = weak.lock();
    if (self != nullptr && self->connection_ != nullptr) task(is_current);
  });
}

void Connection::after_pause(std::int64_t pause_us, env::Task task) {
  shard_.deadlines().after(pause_us, [weak = weak_from_this(), task = std::move(task)]() mutable {
    const auto self = weak.lock();
    if (self != nullptr && self->connection_ != nullptr) task();
  });
}

}  // namespace kontiki::broker

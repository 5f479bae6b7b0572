#include "posix/tls/tls_connection.h"

#include "base/check.h"
#include "base/log.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstring>
#include <functional>
#include <utility>

namespace kontiki::posix {

using env::NetworkError;

struct TlsWire {
  std::deque<Slice> received;
  std::vector<Slice> to_send;
  std::size_t to_send_bytes = 0;
};

namespace {

constexpr std::size_t kRecordBytes = 16u << 10;  // TLS has no larger ones
constexpr std::size_t kReadBytesMin = kRecordBytes + 1024;
constexpr std::size_t kReadBytesMax = 256u << 10;
constexpr std::size_t kEmptyRecordsMax = 32;
constexpr std::size_t kUnaskedBytesMax = 1024;
constexpr std::size_t kAheadBytes = 256u << 10;  // encrypted, and not taken by the network

// ---- how OpenSSL reads and writes -----------------------------------------------------------------------

TlsWire& wire_of(BIO* bio) {
  return *static_cast<TlsWire*>(BIO_get_data(bio));
}

int read_wire(BIO* bio, char* into, std::size_t size, std::size_t* taken) {
  BIO_clear_retry_flags(bio);
  auto& received = wire_of(bio).received;
  *taken = 0;
  while (!received.empty() && *taken < size) {
    Slice& first = received.front();
    const std::size_t n = std::min(size - *taken, first.size());
    std::memcpy(into + *taken, first.data(), n);
    *taken += n;
    if (n == first.size())
      received.pop_front();
    else
      first = first.sub(n);
  }
  if (*taken > 0) return 1;
  BIO_set_retry_read(bio);
  return -1;
}

int write_wire(BIO* bio, const char* bytes, std::size_t size, std::size_t* written) {
  TlsWire& wire = wire_of(bio);
  wire.to_send.push_back(Slice::copy_of(std::string_view(bytes, size)));
  wire.to_send_bytes += size;
  *written = size;
  return 1;
}

long control_wire(BIO*, int command, long, void*) {
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

BIO* bio_over(TlsWire& wire) {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "kontiki");
    CHECK(made != nullptr, "OpenSSL has memory");
    BIO_meth_set_read_ex(made, &read_wire);
    BIO_meth_set_write_ex(made, &write_wire);
    BIO_meth_set_ctrl(made, &control_wire);
    return made;
  }();
  BIO* bio = BIO_new(method);
  CHECK(bio != nullptr, "OpenSSL has memory");
  BIO_set_data(bio, &wire);
  BIO_set_init(bio, 1);
  return bio;
}

// SSL_get_error needs an empty queue. ERR_clear_error frees all its slots, also if they are empty.
void clear_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

// The same only once a second: a broker with the wrong certificate tries more often than that.
bool may_tell(const std::string& reason) {
  static std::atomic<std::size_t> told = 0;
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  const auto second = std::chrono::duration_cast<std::chrono::seconds>(now).count();
  const std::size_t news = std::hash<std::string>()(reason) ^ static_cast<std::size_t>(second);
  return told.exchange(news) != news;
}

std::string reason_of(const SSL* ssl) {
  const unsigned long error = ERR_peek_last_error();
  const char* text = ERR_reason_error_string(error);
  std::string reason = text == nullptr ? "a protocol error" : text;
  if (const long verified = SSL_get_verify_result(ssl); verified != X509_V_OK)
    reason += std::string(": ") + X509_verify_cert_error_string(verified);
  const int code = ERR_GET_REASON(error);
  if (code == SSL_R_WRONG_VERSION_NUMBER || code == SSL_R_HTTP_REQUEST || code == SSL_R_UNSUPPORTED_PROTOCOL)
    reason += "; does the other side speak TLS?";
  return reason;
}

}  // namespace

TlsConnection::TlsConnection(std::unique_ptr<env::Connection> plain, env::Executor& executor,
                             TlsContext::Ssl ssl, const Slice& first,
                             std::shared_ptr<HandshakeQueue> handshakes)
    : TlsConnection(std::move(plain), executor, std::move(ssl), std::make_unique<TlsWire>()) {
  handshakes_ = std::move(handshakes);
  if (!first.empty()) wire_->received.push_back(first);
  BIO* bio = bio_over(*wire_);
  SSL_set_bio(ssl_.get(), bio, bio);
}

TlsConnection::TlsConnection(std::unique_ptr<env::Connection> plain, env::Executor& executor,
                             TlsContext::Ssl ssl, std::unique_ptr<TlsWire> wire)
    : executor_(&executor), plain_(std::move(plain)), wire_(std::move(wire)), ssl_(std::move(ssl)) {}

TlsConnection::~TlsConnection() = default;

void TlsConnection::post(void (TlsConnection::*what)()) {
  executor_->post([this, what, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) (this->*what)();
  });
}

// ---- agreeing on keys, and its failure ------------------------------------------------------------------

bool TlsConnection::is_open() {
  if (SSL_is_init_finished(ssl_.get()) == 1) return true;
  if (handshakes_ == nullptr || wire_->received.empty()) return shake_hands();
  if (!std::exchange(awaits_turn_, true))
    handshakes_->add([this, alive = std::weak_ptr(alive_)] {
      if (!alive.expired()) take_turn();
    });
  return false;
}

void TlsConnection::take_turn() {
  awaits_turn_ = false;
  if (over_) return;
  if (shake_hands()) write_on();
  post(&TlsConnection::read_on);
}

bool TlsConnection::shake_hands() {
  clear_errors();
  const int returned = SSL_do_handshake(ssl_.get());
  flush();
  if (returned == 1) return true;
  needs_more(returned);
  return false;
}

void TlsConnection::needs_more(int returned) {
  const int error = SSL_get_error(ssl_.get(), returned);
  if (error == SSL_ERROR_WANT_READ && ended_ && SSL_is_init_finished(ssl_.get()) == 0) return end();
  if (error == SSL_ERROR_WANT_READ) return ask_for_more();
  if (error == SSL_ERROR_ZERO_RETURN)
    ended_ = true;
  else
    fail();
}

void TlsConnection::ask_for_more() {
  if (ended_ || std::exchange(asking_, true)) return;
  // As much as the pending read lacks, in the fewest calls: a record is a little longer than what is in it.
  const std::size_t lacking = read_ ? read_->size - read_->have : 0;
  const std::size_t size = std::clamp(lacking + lacking / 128, kReadBytesMin, kReadBytesMax);
  plain_->read_some(size, [this](Result<Slice, NetworkError> bytes) {
    asking_ = false;
    if (bytes)
      wire_->received.push_back(std::move(*bytes));
    else
      ended_ = true;
    if (!queue_.empty()) write_on();
    read_on();  // whoever is told may end us
  });
}

void TlsConnection::fail() {
  failure_ = reason_of(ssl_.get());
  if (may_tell(failure_)) log(LogLevel::kWarning, "TLS with {} failed: {}", remote(), failure_);
  flush();  // which tells the other side
  end();
}

void TlsConnection::end() {
  over_ = true;
  has_dropped_bytes_ |= queued_bytes_ > 0;
  queue_.clear();
  queued_bytes_ = 0;
  // What was just sent leaves first: it says that this is the end, or why.
  executor_->post([this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) plain_->close();
  });
  for (Waiter& waiter : std::exchange(waiters_, {}))
    plain_->when_unsent_at_most(waiter.bytes, std::move(waiter.done));
  if (read_) post(&TlsConnection::read_on);
}

void TlsConnection::abort() {
  plain_->abort();
  if (!over_) end();
}

void TlsConnection::close() {
  if (over_) return;
  if (SSL_is_init_finished(ssl_.get()) == 1 && unsent_bytes() == 0) {
    SSL_shutdown(ssl_.get());
    flush();
  }
  end();
}

// ---- reading --------------------------------------------------------------------------------------------

void TlsConnection::read_rest(Buffer into, std::size_t have, ReadDone done) {
  const std::size_t size = into.size();
  read(size, true, std::move(done), std::move(into), have);
}

void TlsConnection::read(std::size_t size, bool exact, ReadDone done, Buffer into, std::size_t have) {
  CHECK(!read_, "one read at a time");
  CHECK(exact || size > 0, "a read of nothing");
  read_.emplace(Read{size, exact, std::move(into), have, std::move(done)});
  const bool must_wait = SSL_is_init_finished(ssl_.get()) == 1 && SSL_has_pending(ssl_.get()) == 0 &&
                         wire_->received.empty() && !over_ && !ended_ && size > have;
  must_wait ? ask_for_more() : post(&TlsConnection::read_on);
}

void TlsConnection::read_on() {
  while (read_) {
    if (over_) return finish_read(unexpected(NetworkError::kClosed));
    if (read_->have == read_->size) return finish_read(Slice(read_->into));
    if ((is_open() && decrypt()) || over_) continue;
    if (ended_ && !awaits_turn_) return finish_read(unexpected(NetworkError::kClosed));
    return;
  }
}

// Goes on with the pending read; false if there is nothing for it at the moment, or for good.
bool TlsConnection::decrypt() {
  std::size_t n = 0;
  int returned = 1;
  clear_errors();
  if (read_->into.size() == 0) {
    // Memory is taken once there is something for it.
    std::byte first{};
    returned = SSL_peek_ex(ssl_.get(), &first, 1, &n);
    if (returned == 1) {
      const auto ready = static_cast<std::size_t>(SSL_pending(ssl_.get()));
      if (!read_->exact) read_->size = std::min(read_->size, ready);
      read_->into = Buffer(read_->size);
    }
  }
  if (returned == 1)
    returned = SSL_read_ex(ssl_.get(), read_->into.data() + read_->have, read_->size - read_->have, &n);
  const bool wants_input = returned != 1 && SSL_get_error(ssl_.get(), returned) == SSL_ERROR_WANT_READ;
  unasked_bytes_ += wire_->to_send_bytes;
  flush();
  if (returned == 1) {
    read_->have += n;
    empty_records_ = unasked_bytes_ = 0;
    return true;
  }
  // New keys, tickets and warnings are rare. Each costs its receiver more than its sender, and may want an
  // answer.
  const bool was_empty = wants_input && !wire_->received.empty();
  if (unasked_bytes_ > kUnaskedBytesMax || (was_empty && ++empty_records_ > kEmptyRecordsMax)) {
    fail();
    return false;
  }
  if (!was_empty) needs_more(returned);
  return was_empty;
}

void TlsConnection::finish_read(Result<Slice, NetworkError> result) {
  auto done = std::move(read_->done);
  read_.reset();
  done(std::move(result));
}

// ---- sending --------------------------------------------------------------------------------------------

void TlsConnection::send(std::vector<Slice> pieces) {
  has_dropped_bytes_ |= over_;
  if (over_) return;
  for (Slice& piece : pieces) {
    if (piece.empty()) continue;
    queued_bytes_ += piece.size();
    queue_.push_back(std::move(piece));
  }
  write_on();
}

void TlsConnection::write_on() {
  if (over_ || queue_.empty() || !is_open()) return;
  while (!queue_.empty() && plain_->unsent_bytes() + wire_->to_send_bytes < kAheadBytes) {
    const std::size_t n = write_record();
    if (n == 0) return fail();
    queued_bytes_ -= n;
  }
  flush();
  if (!queue_.empty() && !std::exchange(waiting_, true))
    plain_->when_unsent_at_most(kAheadBytes / 2, [this] {
      waiting_ = false;
      write_on();
    });
  for (Waiter& waiter : std::exchange(waiters_, {}))
    when_unsent_at_most(waiter.bytes, std::move(waiter.done));
}

// Encrypts what fits into one record, and returns how much that was; small pieces share one.
std::size_t TlsConnection::write_record() {
  std::array<std::byte, kRecordBytes> gathered;
  Bytes record = queue_.front().bytes().first(std::min(queue_.front().size(), kRecordBytes));
  if (record.size() < kRecordBytes && queue_.size() > 1) {
    std::size_t size = 0;
    for (const Slice& piece : queue_) {
      const std::size_t n = std::min(piece.size(), kRecordBytes - size);
      std::memcpy(gathered.data() + size, piece.data(), n);
      size += n;
      if (size == kRecordBytes) break;
    }
    record = Bytes(gathered).first(size);
  }
  clear_errors();
  std::size_t written = 0;
  if (SSL_write_ex(ssl_.get(), record.data(), record.size(), &written) != 1) return 0;
  CHECK(written == record.size(), "nothing keeps OpenSSL from writing");
  for (std::size_t left = written; left > 0;) {
    Slice& first = queue_.front();
    const std::size_t n = std::min(left, first.size());
    left -= n;
    if (n == first.size())
      queue_.pop_front();
    else
      first = first.sub(n);
  }
  return written;
}

void TlsConnection::flush() {
  if (wire_->to_send.empty()) return;
  wire_->to_send_bytes = 0;
  plain_->send(std::exchange(wire_->to_send, {}));
}

void TlsConnection::when_unsent_at_most(std::size_t bytes, env::Task done) {
  if (queued_bytes_ > bytes) {
    waiters_.push_back({bytes, std::move(done)});
    return;
  }
  plain_->when_unsent_at_most(bytes - queued_bytes_, [this, bytes, done = std::move(done)]() mutable {
    if (unsent_bytes() > bytes)
      return when_unsent_at_most(bytes, std::move(done));  // more was sent meanwhile
    done();
  });
}

// ---- moving ---------------------------------------------------------------------------------------------

std::unique_ptr<env::Connection> TlsConnection::move_to(env::Executor& executor) {
  CHECK(!read_ && !asking_ && queue_.empty() && waiters_.empty(), "nothing may be pending");
  if (over_) plain_->close();
  std::unique_ptr<TlsConnection> moved(
      new TlsConnection(plain_->move_to(executor), executor, std::move(ssl_), std::move(wire_)));
  moved->over_ = over_;
  moved->ended_ = ended_;
  return moved;
}

}  // namespace kontiki::posix

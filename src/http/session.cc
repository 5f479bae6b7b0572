#include "http/session.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::http {
namespace {

constexpr std::size_t kHeadReadBytes = 4096;
constexpr std::size_t kDroppedReadBytes = 256u << 10;
constexpr std::int64_t kWatchUsMin = 200;
constexpr std::int64_t kWatchUsMax = 500'000;

}  // namespace

Session::Session(std::unique_ptr<env::Connection> connection, env::Executor& executor, const Serve& serve,
                 const Options& options, env::Task ended)
    : executor_(executor),
      serve_(serve),
      options_(options),
      ended_(std::move(ended)),
      connection_(std::move(connection)) {}

Session::~Session() {
  end_delivery();
  executor_.cancel(timer_);
  executor_.cancel(watch_);
}

void Session::start() {
  wait(options_.idle_us);
  read();
}

void Session::start_with(Parser parser, Request request) {
  parser_ = std::move(parser);
  state_ = State::kServing;
  ++number_;
  serve(request);
}

// Not at once: this runs inside a callback of the connection.
void Session::leave(Exit::Take take, Request request) {
  executor_.cancel(std::exchange(timer_, env::TimerId::kNone));
  executor_.post([weak = weak_from_this(), taker = std::move(take), head = std::move(request)]() mutable {
    const auto self = weak.lock();
    if (self == nullptr) return;
    taker({std::move(self->connection_), std::move(self->parser_), std::move(head)});
    std::exchange(self->ended_, nullptr)();
  });
}

// ---- reading --------------------------------------------------------------------------------------------

void Session::read() {
  if (std::exchange(is_reading_, true)) return;
  const std::size_t other_bytes = state_ == State::kLingering ? kDroppedReadBytes : kHeadReadBytes;
  connection_->read_some(body_done_ ? body_read_bytes_.value_or(other_bytes) : other_bytes,
                         [weak = weak_from_this()](Result<Slice, env::NetworkError> bytes) {
                           if (const auto self = weak.lock()) self->received(std::move(bytes));
                         });
}

void Session::received(Result<Slice, env::NetworkError> bytes) {
  is_reading_ = false;
  if (state_ == State::kEnded) return;
  if (!bytes) return input_ended();
  if (state_ == State::kLingering) return read();
  if (auto body = body_done_ && body_read_bytes_ ? parser_.pass_body(*bytes) : std::nullopt)
    return give_body(std::move(*body));
  parser_.feed(bytes->bytes());
  if (state_ == State::kWaiting) return serve_next();
  if (body_done_) return serve_body();
  if (gone_ && parser_.unread_bytes() < Parser::kHeadBytesMax) read_for_end();
}

void Session::read_for_end() {
  if (!exit_.stays_open || parser_.unread_bytes() == 0) read();
}

// A client may end its sending and wait for the answer (RFC 9112, section 9.6). A client that has closed the connection
// looks the same until it refuses a byte. All heads begin alike, so their first byte goes ahead.
void Session::input_ended() {
  const bool owes_answer = state_ != State::kWaiting && state_ != State::kLingering && !body_done_;
  if (!owes_answer || !connection_->may_still_receive()) return end();
  if (!gone_) return;
  if (state_ == State::kServing && !std::exchange(has_begun_head_, true))
    connection_->send({Slice::copy_of(kFirstByteOfHeads)});
  watch_client(kWatchUsMin);
}

void Session::watch_client(std::int64_t after_us) {
  executor_.cancel(watch_);
  watch_ = executor_.schedule(after_us, [weak = weak_from_this(), after_us] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->watch_ = env::TimerId::kNone;
    if (!self->gone_) return;
    if (!self->connection_->may_still_receive()) return self->end();
    self->watch_client(std::min(after_us * 3 / 2, kWatchUsMax));
  });
}

// Only a whole head restarts the timer, so a client that sends one byte a minute does not keep the connection.
void Session::serve_next() {
  auto parsed = parser_.next();
  if (parsed && !*parsed) return read();
  state_ = State::kServing;
  ++number_;
  if (!parsed) {
    is_head_ = false;
    has_unread_input_ = true;
    return answer(Response::text(parsed.error(), reason(parsed.error())));
  }
  if (exit_.choose && !is_reading_)
    if (Exit::Take take = exit_.choose(**parsed, parser_.unread()))
      return leave(std::move(take), std::move(**parsed));
  serve(**parsed);
}

void Session::serve(Request& request) {
  request.remote = connection_->remote();
  request.is_encrypted = connection_->is_encrypted();
  keep_alive_ = request.keep_alive;
  is_head_ = request.is_head();
  owes_continue_ = request.expects_continue && parser_.is_inside_body();
  stream_framing_ = request.is_http_1_0 ? Framing::kUntilClose : Framing::kChunks;
  wait_for_handler();
  serve_(request, exchange());
}

void Session::read_body(std::optional<std::size_t> bytes_max, Exchange::BodyDone done) {
  if (std::exchange(owes_continue_, false))
    connection_->send({Slice::copy_of("HTTP/1.1 100 Continue\r\n\r\n")});
  body_read_bytes_ = bytes_max;
  body_done_ = std::move(done);
  wait(options_.idle_us);
  serve_body();
}

// A read that is under way, as one of when_gone(), ends first.
void Session::read_rest_of_body() {
  if (std::exchange(is_reading_, true)) return;
  std::string start;
  const bool is_taken = parser_.take_body(start).has_value();
  CHECK(is_taken, "any bytes fit into a body with a length");
  Buffer body(start.size() + parser_.body_bytes_left());
  copy_bytes(as_bytes(start), body.data());
  connection_->read_rest(
      std::move(body), start.size(),
      [weak = weak_from_this(), taken = start.size()](Result<Slice, env::NetworkError> all) {
        if (const auto self = weak.lock()) self->received_whole_body(taken, std::move(all));
      });
}

void Session::received_whole_body(std::size_t taken_bytes, Result<Slice, env::NetworkError> body) {
  if (!body) return received(std::move(body));
  if (!body_done_) return received(Slice());  // the request is answered already, and the connection ends
  is_reading_ = false;
  const bool has_ended = parser_.pass_body(body->sub(taken_bytes)) && !parser_.is_inside_body();
  CHECK(has_ended, "the read had the length of the body");
  give_body(std::move(*body));
}

void Session::serve_body() {
  if (!body_read_bytes_ && parser_.unread_bytes() < parser_.body_bytes_left()) return read_rest_of_body();
  std::string bytes;
  bytes.reserve(parser_.unread_bytes());
  const auto taken = parser_.take_body(bytes);
  if (taken) return bytes.empty() && parser_.is_inside_body() ? read() : give_body(Slice::copy_of(bytes));
  wait_for_handler();
  has_unread_input_ = true;
  std::exchange(body_done_, nullptr)(unexpected(taken.error()));
}

void Session::give_body(Slice bytes) {
  wait_for_handler();
  std::exchange(body_done_, nullptr)(BodyPiece{std::move(bytes), !parser_.is_inside_body()});
}

// The connection goes on if the rest of the body has come already.
void Session::skip_body() {
  std::string dropped;
  has_unread_input_ = has_unread_input_ || !parser_.take_body(dropped) || parser_.is_inside_body();
  if (has_unread_input_) keep_alive_ = false;
}

void Session::when_gone(env::Task gone) {
  gone_ = std::move(gone);
  read_for_end();
}

// ---- answering ------------------------------------------------------------------------------------------

bool Session::serves(std::uint64_t number) const {
  return number == number_ && (state_ == State::kServing || state_ == State::kStreaming);
}

bool Session::answers(std::uint64_t number) const {
  return number == number_ && (state_ == State::kStreaming || state_ == State::kSending);
}

Slice Session::head_of(const Response& response, Framing framing) {
  const auto wall_ms = options_.clock == nullptr ? std::nullopt : std::optional(options_.clock->wall_ms());
  const Slice head = serialize_head(response, framing, keep_alive_, wall_ms);
  return std::exchange(has_begun_head_, false) ? head.sub(kFirstByteOfHeads.size()) : head;
}

void Session::answer(const Response& response) {
  CHECK(state_ == State::kServing, "a stream is not answered a second time");
  skip_body();
  // The loop sends single pieces of many connections in one system call.
  const Slice head = head_of(response, Framing::kLength);
  const Bytes body = is_head_ ? Bytes() : as_bytes(response.body);
  Buffer whole(head.size() + body.size());
  copy_bytes(body, copy_bytes(head.bytes(), whole.data()));
  connection_->send({Slice(whole)});
  finish();
}

void Session::begin_stream(const Response& head) {
  state_ = State::kStreaming;
  if (stream_framing_ == Framing::kUntilClose) keep_alive_ = false;
  connection_->send({head_of(head, stream_framing_)});
  wait_for_handler();
  if (is_head_) end_stream();
}

void Session::write(const Slice& piece) {
  if (piece.empty()) return;
  if (stream_framing_ != Framing::kChunks) return connection_->send({piece});
  static const Slice kChunkEnd = Slice::copy_of("\r\n");
  connection_->send({Slice::copy_of(fmt::format("{:x}\r\n", piece.size())), piece, kChunkEnd});
}

void Session::end_stream() {
  if (stream_framing_ == Framing::kChunks && !is_head_) connection_->send({Slice::copy_of("0\r\n\r\n")});
  skip_body();
  finish();
}

void Session::when_sent(Exchange::SentDone done) {
  sent_done_ = std::move(done);
  wait(options_.idle_us);
  connection_->when_unsent_at_most(0, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr || !self->sent_done_) return;
    self->wait_for_handler();
    std::exchange(self->sent_done_, nullptr)(true);
  });
}

std::shared_ptr<Delivery> Session::delivery() {
  if (!delivery_) delivery_ = std::make_shared<Delivery>(Delivery::kPending);
  return delivery_;
}

// A client may reset the connection as soon as it has the answer. So a broken connection alone does not tell of a cut.
void Session::end_delivery() {
  if (!delivery_ && !delivered_) return;
  const bool is_sent = is_sending() && unsent_bytes() == 0 && !connection_->has_dropped_bytes();
  if (delivery_) *std::exchange(delivery_, nullptr) = is_sent ? Delivery::kSent : Delivery::kCut;
  if (env::Task task = std::exchange(delivered_, nullptr); task && is_sent) task();
}

void Session::finish() {
  state_ = State::kSending;
  gone_ = nullptr;
  if (body_done_) std::exchange(body_done_, nullptr)(unexpected(Status::kRequestTimeout));
  when_sent([this](bool is_open) {
    if (is_open) sent();
  });
}

// Closing while bytes come in resets the connection, and the peer may never see the answer. So they are read and
// dropped, for a moment.
void Session::sent() {
  end_delivery();
  if (has_unread_input_) {
    state_ = State::kLingering;
    wait(options_.linger_us);
    return read();
  }
  if (!keep_alive_) return end();
  state_ = State::kWaiting;
  wait(options_.idle_us);
  serve_next();
}

// ---- ending ---------------------------------------------------------------------------------------------

void Session::wait(std::int64_t duration_us) {
  executor_.cancel(timer_);
  timer_ = executor_.schedule(duration_us, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->timed_out();
  });
}

void Session::wait_for_handler() {
  if (state_ != State::kStreaming) return wait(options_.idle_us);
  executor_.cancel(std::exchange(timer_, env::TimerId::kNone));
}

void Session::timed_out() {
  timer_ = env::TimerId::kNone;
  if (state_ != State::kServing) return end();
  keep_alive_ = false;
  answer(body_done_
             ? Response::text(Status::kRequestTimeout, "The body of the request did not arrive in time.")
             : Response::text(Status::kUnavailable, "The broker did not answer in time."));
}

void Session::end() {
  end_delivery();
  if (std::exchange(state_, State::kEnded) == State::kEnded) return;
  executor_.cancel(std::exchange(timer_, env::TimerId::kNone));
  connection_->close();
  if (body_done_) std::exchange(body_done_, nullptr)(unexpected(Status::kRequestTimeout));
  if (sent_done_) std::exchange(sent_done_, nullptr)(false);
  if (gone_) std::exchange(gone_, nullptr)();
  // Not at once: this runs inside a callback of the connection, which `ended` destroys.
  executor_.post(std::move(ended_));
}

}  // namespace kontiki::http

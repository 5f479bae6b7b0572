#include "posix/network/asio_connection.h"

#include "base/check.h"
#include "base/prefetch.h"
#include "base/queue.h"
#include "posix/asio_executor_impl.h"
#include "posix/descriptor.h"
#include "posix/network/read_buffer.h"
#include "posix/network/socket_options.h"
#include "posix/shared_counter.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <optional>
#include <poll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>
#include <utility>

namespace kontiki::posix {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using env::NetworkError;

namespace {

constexpr std::size_t kDirectBytes = 8u
                                     << 10;  // a read that lacks this much goes straight to its destination
constexpr std::size_t kSendPiecesPerCall = 64;  // of one sendmsg
// That leave in one turn of the shard: what a fast reader takes could keep it busy for milliseconds.
constexpr std::size_t kTurnBytes = 256u << 10;
constexpr std::size_t kTurnReadBytes = 2u << 20;  // likewise, for a fast writer
constexpr std::size_t kBusyWork = 4;              // tasks and events of the loop
// A receive stops before these, so it may return few bytes although the kernel has more to tell.
constexpr std::uint32_t kMarks = EPOLLRDHUP | EPOLLHUP | EPOLLERR | EPOLLPRI;
constexpr std::size_t kAnswersInTurnMin = 16;  // in a row, of a client that waits for each answer
static_assert(SocketCalls::kReceivedBytesMax <= ReadBuffer::kFewBytes);

SharedCounter transferred;
SharedCounter receives_done;

std::string text_of(const tcp::socket& socket) {
  error_code error;
  const tcp::endpoint end = socket.remote_endpoint(error);
  return error ? "unknown" : env::Address{end.address().to_string(), end.port()}.text();
}

}  // namespace

class Stream final : private Watcher, public std::enable_shared_from_this<Stream> {
 public:
  // Takes the descriptor. It is watched from the first wait on, since another thread may make the stream.
  Stream(LoopContext& context, int socket, std::string remote)
      : context_(context), socket_(socket), over_(socket < 0), remote_(std::move(remote)) {}
  ~Stream() override {
    if (socket_ >= 0) ::close(release_socket());
  }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  void set_options() const { set_stream_options(socket_); }

  void read(std::size_t size, bool exact, env::Connection::ReadDone done, Buffer into = {},
            std::size_t have = 0) {
    CHECK(!read_, "one read at a time");
    CHECK(exact || size > 0, "a read of nothing");
    read_.emplace(Read{size, exact, std::move(into), have, std::move(done)});
    if (over_ || peer_ended_ || buffer_.size() >= (exact ? size - have : 1))
      return post([this] { read_on(); });
    if (exact) fill_from_buffer();
    wait_readable();
  }

  std::optional<Slice> take_received(std::size_t size) {
    if (read_ || over_ || buffer_.size() < size) return std::nullopt;
    Buffer bytes(size);
    buffer_.take(bytes.span());
    return Slice(bytes);
  }

  void send(std::vector<Slice> pieces) {
    has_dropped_bytes_ |= over_;
    if (over_) return;
    std::erase_if(pieces, [](const Slice& piece) { return piece.empty(); });
    for (const Slice& piece : pieces) unsent_bytes_ += piece.size();
    queue_.append(std::move(pieces));
    if (queue_.empty() || std::exchange(writing_, true)) return;
    // At the end of the turn, so that all that the shard sends in it leaves in one call.
    if (!has_small_send()) return post([this] { write_on(); });
    context_.post_sender([self = shared_from_this()] { self->send_with_others(); });
  }

  std::size_t unsent_bytes() const { return unsent_bytes_; }
  bool has_dropped_bytes() const { return has_dropped_bytes_; }

  void when_unsent_at_most(std::size_t bytes, env::Task done) {
    waiters_.push_back({bytes, std::move(done)});
    wake_waiters();
  }

  void acknowledge_at_once() { acknowledges_at_once_ = true; }
  void prefetch_for_reads(Bytes owner, Bytes reader) { readers_ = {owner, reader}; }

  // No more I/O; a pending read gets kClosed later.
  void end() {
    if (std::exchange(over_, true)) return;
    if (socket_ >= 0) ::close(release_socket());
    has_dropped_bytes_ = unsent_bytes_ > 0;
    queue_.clear();
    sent_of_first_ = unsent_bytes_ = 0;
    buffer_.release();
    wake_waiters();
    if (read_) post([this] { read_on(); });
  }

  void reset() {
    if (socket_ >= 0) reset_at_close(socket_);
    end();
  }

  // The connection is gone: no callback from here on.
  void abandon() {
    abandoned_ = true;
    const auto read = std::exchange(read_, std::nullopt);
    const auto waiters = std::exchange(waiters_, {});
    end();
  }

  // What is buffered goes along; this one does nothing any more.
  std::shared_ptr<Stream> move_to(LoopContext& context) {
    CHECK(!read_ && waiters_.empty(), "nothing may be pending");
    auto moved = std::make_shared<Stream>(context, release_socket(), remote_);
    moved->peer_ended_ = peer_ended_;
    moved->acknowledges_at_once_ = acknowledges_at_once_;
    moved->unacknowledged_ = unacknowledged_;
    moved->answers_in_turn_ = answers_in_turn_;
    moved->received_bytes_ = received_bytes_;
    moved->buffer_.swap(buffer_);
    if (sent_of_first_ > 0) queue_.front() = queue_.front().sub(sent_of_first_);
    moved->send({std::make_move_iterator(queue_.begin()), std::make_move_iterator(queue_.end())});
    abandon();
    return moved;
  }

  std::uint64_t received_bytes() const { return received_bytes_; }
  const std::string& remote() const { return remote_; }

  bool may_still_receive() {
    pollfd broken{socket_, 0, 0};  // errors and hang-ups are always reported
    return !over_ && ::poll(&broken, 1, 0) <= 0;
  }

  bool has_peer_ended() const {
    pollfd ended{socket_, POLLRDHUP, 0};
    return over_ || ::poll(&ended, 1, 0) > 0;
  }

  void end_with_reset() const {
    if (socket_ >= 0) reset_at_close(socket_);
  }

 private:
  struct Read {
    std::size_t size;
    bool exact;
    Buffer into;  // allocated when the first bytes are there
    std::size_t have;
    env::Connection::ReadDone done;
  };
  struct Waiter {
    std::size_t bytes;
    env::Task done;
  };

  template <typename Work>
  void post(Work work) {
    context_.post([self = shared_from_this(), work = std::move(work)]() mutable {
      if (!self->abandoned_) work();
    });
  }

  int release_socket() {
    if (std::exchange(is_watched_, false)) context_.readiness().remove(socket_, *this);
    return std::exchange(socket_, -1);
  }

  void watch() {
    if (is_watched_) return;
    is_watched_ = context_.readiness().add(socket_, EPOLLIN | EPOLLOUT | kMarks, *this);
    if (!is_watched_) end();
  }

  void prepare(std::uint32_t events) override {
    has_mark_ |= (events & kMarks) != 0;
    if ((events & (EPOLLIN | kMarks)) == 0) return;
    may_have_bytes_ = true;
    for (const Bytes reader : readers_) prefetch(reader);
    if (!waits_for_bytes_ || buffer_.size() > 0 || read_->size > ReadBuffer::kFewBytes) return;
    if (receives_much_) {
      try_receive();
    } else {
      context_.socket_calls().add_receive(socket_, [this](Bytes bytes, int error) {
        buffer_.fill(bytes);
        after_receive(bytes.size(), SocketCalls::kReceivedBytesMax, error);
      });
    }
  }

  void ready(std::uint32_t events) override {
    const auto self = shared_from_this();
    if ((events & (EPOLLOUT | kMarks)) != 0 && std::exchange(waits_for_room_, false)) write_on();
    if ((events & (EPOLLIN | kMarks)) != 0 && std::exchange(waits_for_bytes_, false)) read_on();
  }

  void wait_readable() {
    if (std::exchange(unacknowledged_, false)) acknowledge_soon();
    if (may_have_bytes_) return post([this] { read_on(); });
    waits_for_bytes_ = true;
    watch();
  }

  // The packet costs a tenth of a small request, and a client that waits for each answer does not need it. Such a client
  // gets none from a busy shard. A quiet shard first runs the request's task, and then the sends and flush that it posts.
  void acknowledge_soon() {
    if (answers_in_turn_ < kAnswersInTurnMin) return acknowledge();
    if (context_.work() < kBusyWork) post([this] { post([this] { acknowledge(); }); });
  }

  // Each time anew: with every answer the kernel goes back to acknowledging late.
  void acknowledge() const {
    const int on = 1;
    ::setsockopt(socket_, IPPROTO_TCP, TCP_QUICKACK, &on, sizeof on);  // best effort
  }

  // Moves what the buffer holds into the result of the pending read. The result has its own bytes: a slice of
  // the buffer would keep all of it alive for as long as a small message is cached. Its size is the caller's
  // bound; memory that nothing arrives for is only reserved, not used.
  void fill_from_buffer() {
    if (buffer_.size() == 0) return;
    if (read_->into.size() == 0) read_->into = Buffer(read_->size);
    const std::size_t n = std::min(read_->size - read_->have, buffer_.size());
    buffer_.take(read_->into.span().subspan(read_->have, n));
    read_->have += n;
  }

  void read_on() {
    const std::uint64_t turn_end = received_bytes_ + kTurnReadBytes;
    while (read_) {
      if (over_ || peer_ended_) return finish_read(unexpected(NetworkError::kClosed));
      if (!read_->exact && buffer_.size() > 0) read_->size = std::min(read_->size, buffer_.size());
      fill_from_buffer();
      if (read_->have == read_->size || (!read_->exact && read_->have > 0)) return finish_read(received());
      if (received_bytes_ < turn_end && try_receive()) continue;
      if (read_->have == 0) read_->into = {};
      return wait_readable();
    }
  }

  // Returns false if the kernel has nothing for the pending read.
  bool try_receive() {
    const std::size_t lacking = read_->size - read_->have;
    const bool direct = lacking >= (read_->exact ? kDirectBytes : ReadBuffer::kBytes);
    if (direct && read_->into.size() == 0) read_->into = Buffer(read_->size);
    const auto space = direct ? read_->into.span().subspan(read_->have) : buffer_.free_space();
    const ssize_t n = retried([&] { return ::recv(socket_, space.data(), space.size(), MSG_DONTWAIT); });
    if (n <= 0) return after_receive(0, space.size(), n < 0 ? errno : 0);
    const auto bytes = static_cast<std::size_t>(n);
    if (direct) {
      read_->have += bytes;
    } else {
      buffer_.filled(bytes);
    }
    return after_receive(bytes, space.size(), 0);
  }

  // Returns false if the kernel had nothing.
  bool after_receive(std::size_t bytes, std::size_t room, int error) {
    if (error == EAGAIN) {
      may_have_bytes_ = false;
      return false;
    }
    // A peer that has ended its side may still want its answers; after an error nobody is there.
    if (error != 0) end();
    if (error == 0 && bytes == 0) peer_ended_ = true;
    if (bytes == 0) return true;
    may_have_bytes_ = has_mark_ || bytes == room;
    receives_much_ = bytes >= SocketCalls::kReceivedBytesMax;
    transferred.add(bytes);
    receives_done.add(1);
    received_bytes_ += bytes;
    unacknowledged_ = acknowledges_at_once_;
    answers_in_turn_ = std::exchange(has_answered_, false) ? answers_in_turn_ + 1 : 0;
    return true;
  }

  // Of the pending read. Who asked for much and got little gets no more memory than that.
  Slice received() const {
    const Slice all(read_->into);
    if (read_->have == all.size()) return all;
    const Slice part = all.sub(0, read_->have);
    return part.size() >= all.size() / 2 ? part : Slice::copy_of(part.bytes());
  }

  void finish_read(Result<Slice, NetworkError> result) {
    auto done = std::move(read_->done);
    read_.reset();
    done(std::move(result));
  }

  bool has_small_send() const { return queue_.size() == 1 && unsent_bytes_ <= ReadBuffer::kFewBytes; }

  // write_on() deals with the rest of a send, and meets its error again.
  void send_with_others() {
    if (!has_small_send()) return write_on();
    context_.socket_calls().add_send(socket_, queue_.front().bytes(), [this](Bytes bytes, int /*error*/) {
      sent(bytes.size());
      write_on();
    });
  }

  void write_on() {
    std::size_t left = kTurnBytes;
    while (!over_ && !queue_.empty()) {
      if (left == 0) {
        post([this] { write_on(); });
        return wake_waiters();
      }
      const ssize_t n = send_some(left);
      if (n >= 0) {
        sent(static_cast<std::size_t>(n));
        left -= static_cast<std::size_t>(n);
      } else if (errno == EAGAIN) {
        waits_for_room_ = true;
        watch();
        return wake_waiters();
      } else if (errno != EINTR) {
        end();
      }
    }
    writing_ = false;
    wake_waiters();
  }

  ssize_t send_some(std::size_t bytes_max) {
    iovec parts[kSendPiecesPerCall];
    std::size_t count = 0;
    for (; count < std::min(queue_.size(), kSendPiecesPerCall) && bytes_max > 0; ++count) {
      const Bytes bytes = queue_[count].bytes().subspan(count == 0 ? sent_of_first_ : 0);
      parts[count] = {const_cast<std::byte*>(bytes.data()), std::min(bytes.size(), bytes_max)};
      bytes_max -= parts[count].iov_len;
    }
    constexpr int kFlags = MSG_DONTWAIT | MSG_NOSIGNAL;
    if (count == 1) return ::send(socket_, parts[0].iov_base, parts[0].iov_len, kFlags);
    msghdr message{};
    message.msg_iov = parts;
    message.msg_iovlen = count;
    return ::sendmsg(socket_, &message, kFlags);
  }

  void sent(std::size_t n) {
    transferred.add(n);
    has_answered_ = true;
    unsent_bytes_ -= n;
    sent_of_first_ += n;
    while (!queue_.empty() && sent_of_first_ >= queue_.front().size()) {
      sent_of_first_ -= queue_.front().size();
      queue_.pop_front();
    }
  }

  void wake_waiters() {
    for (std::size_t i = 0; i < waiters_.size();) {
      if (unsent_bytes_ > waiters_[i].bytes) {
        ++i;
        continue;
      }
      post(std::move(waiters_[i].done));
      waiters_.erase(waiters_.begin() + static_cast<std::ptrdiff_t>(i));
    }
  }

  LoopContext& context_;
  int socket_;  // -1 once it is over
  bool is_watched_ = false;
  bool may_have_bytes_ = false;  // false: an event will tell of the next ones
  bool has_mark_ = false;        // one of kMarks was told
  bool receives_much_ = false;   // the last receive was too large for SocketCalls
  bool waits_for_bytes_ = false;
  bool waits_for_room_ = false;
  bool acknowledges_at_once_ = false;
  bool unacknowledged_ = false;      // something was received, and is to be acknowledged at once
  bool peer_ended_ = false;          // nothing more comes in; what is queued may still go out
  bool over_ = false;                // closed here, or failed
  bool abandoned_ = false;           // its AsioConnection is destroyed
  bool has_answered_ = false;        // something was sent since bytes were last received
  std::size_t answers_in_turn_ = 0;  // times in a row that this was so
  std::uint64_t received_bytes_ = 0;

  ReadBuffer buffer_;
  std::optional<Read> read_;
  std::array<Bytes, 2> readers_{};  // these bytes are prefetched, and never read

  Queue<Slice> queue_;
  std::size_t sent_of_first_ = 0;
  std::size_t unsent_bytes_ = 0;
  bool has_dropped_bytes_ = false;
  bool writing_ = false;  // write_on is posted or waits for the socket
  std::vector<Waiter> waiters_;
  const std::string remote_;
};

AsioConnection::AsioConnection(tcp::socket socket) {
  std::string remote = text_of(socket);
  auto& context = static_cast<LoopContext&>(socket.get_executor().context());
  error_code ignored;  // the descriptor is -1 then, and the stream is over
  stream_ = std::make_shared<Stream>(context, socket.release(ignored), std::move(remote));
  stream_->set_options();
}
AsioConnection::~AsioConnection() {
  stream_->abandon();
}

void AsioConnection::read_exactly(std::size_t size, ReadDone done) {
  stream_->read(size, true, std::move(done));
}
void AsioConnection::read_rest(Buffer into, std::size_t have, ReadDone done) {
  const std::size_t size = into.size();
  stream_->read(size, true, std::move(done), std::move(into), have);
}
void AsioConnection::read_some(std::size_t size_max, ReadDone done) {
  stream_->read(size_max, false, std::move(done));
}
std::optional<Slice> AsioConnection::take_received(std::size_t size) {
  return stream_->take_received(size);
}
void AsioConnection::send(std::vector<Slice> pieces) {
  stream_->send(std::move(pieces));
}
std::size_t AsioConnection::unsent_bytes() const {
  return stream_->unsent_bytes();
}
void AsioConnection::when_unsent_at_most(std::size_t bytes, env::Task done) {
  stream_->when_unsent_at_most(bytes, std::move(done));
}
void AsioConnection::acknowledge_at_once() {
  stream_->acknowledge_at_once();
}
void AsioConnection::prefetch() const {
  prefetch_object(*stream_);
}
void AsioConnection::prefetch_for_reads(Bytes reader) {
  stream_->prefetch_for_reads(bytes_of_object(*this), reader);
}
void AsioConnection::close() {
  stream_->end();
}
void AsioConnection::abort() {
  stream_->reset();
}
std::uint64_t AsioConnection::received_bytes() const {
  return stream_->received_bytes();
}
std::string AsioConnection::remote() const {
  return stream_->remote();
}
bool AsioConnection::may_still_receive() const {
  return stream_->may_still_receive();
}
bool AsioConnection::has_peer_ended() const {
  return stream_->has_peer_ended();
}
void AsioConnection::end_with_reset() {
  stream_->end_with_reset();
}
bool AsioConnection::has_dropped_bytes() const {
  return stream_->has_dropped_bytes();
}
std::unique_ptr<env::Connection> AsioConnection::move_to(env::Executor& executor) {
  return std::unique_ptr<env::Connection>(new AsioConnection(stream_->move_to(context_of(executor))));
}

std::uint64_t AsioConnection::transferred_bytes() {
  return transferred.sum();
}

std::uint64_t AsioConnection::receives() {
  return receives_done.sum();
}

}  // namespace kontiki::posix

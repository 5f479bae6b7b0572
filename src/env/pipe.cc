#include "env/pipe.h"

#include "base/check.h"

#include <algorithm>
#include <cstring>
#include <deque>
#include <utility>

namespace kontiki::env {
namespace {

// The receiving side of one end. Only tasks of its executor touch it.
struct Inbox {
  std::deque<Slice> pieces;
  std::size_t bytes = 0;  // of the pieces
  std::uint64_t received_bytes = 0;
  bool is_closed = false;
  bool is_destroyed = false;
  Connection::ReadDone reader;
  std::size_t size_min = 0;
  std::size_t size_max = 0;

  Slice take(std::size_t size) {
    bytes -= size;
    if (size >= kHandedOverBytesMin && size == pieces.front().size()) {
      Slice whole = std::move(pieces.front());
      pieces.pop_front();
      return whole;
    }
    Buffer joined(size);
    for (std::size_t at = 0; at < size;) {
      Slice& first = pieces.front();
      const std::size_t part = std::min(size - at, first.size());
      std::memcpy(joined.data() + at, first.data(), part);
      at += part;
      first = first.sub(part);
      if (first.empty()) pieces.pop_front();
    }
    return joined;
  }
  void serve() {
    if (!reader || (bytes < size_min && !is_closed)) return;
    auto done = std::exchange(reader, nullptr);
    if (bytes < size_min) return done(unexpected(NetworkError::kClosed));
    done(take(std::min(bytes, size_max)));
  }
};

class PipeEnd final : public Connection {
 public:
  PipeEnd(Executor& executor, std::shared_ptr<Inbox> own, Executor& other_executor,
          std::shared_ptr<Inbox> other)
      : executor_(executor),
        own_(std::move(own)),
        other_executor_(other_executor),
        other_(std::move(other)) {}
  ~PipeEnd() override {
    own_->is_destroyed = true;
    own_->reader = nullptr;
    close_other();
  }

  void read_exactly(std::size_t size, ReadDone done) override { read(size, size, std::move(done)); }
  void read_some(std::size_t size_max, ReadDone done) override { read(1, size_max, std::move(done)); }
  void send(std::vector<Slice> pieces) override {
    if (other_ == nullptr) return;
    other_executor_.post([other = other_, pieces = std::move(pieces)] {
      if (other->is_closed) return;
      for (const Slice& piece : pieces) {
        if (!piece.empty()) other->pieces.push_back(piece);
        other->bytes += piece.size();
        other->received_bytes += piece.size();
      }
      other->serve();
    });
  }
  std::size_t unsent_bytes() const override { return 0; }
  void when_unsent_at_most(std::size_t, Task done) override {
    executor_.post([own = own_, done = std::move(done)]() mutable {
      if (!own->is_destroyed) done();
    });
  }
  void acknowledge_at_once() override {}
  void close() override {
    own_->is_closed = true;
    own_->pieces.clear();
    own_->bytes = 0;
    executor_.post([own = own_] { own->serve(); });
    close_other();
  }
  std::uint64_t received_bytes() const override { return own_->received_bytes; }
  std::string remote() const override { return "pipe:0"; }
  std::unique_ptr<Connection> move_to(Executor&) override {
    CHECK(false, "the end of a pipe stays on its executor");
    return nullptr;
  }

 private:
  void read(std::size_t size_min, std::size_t size_max, ReadDone done) {
    CHECK(!own_->reader, "one read at a time");
    own_->reader = std::move(done);
    own_->size_min = size_min;
    own_->size_max = size_max;
    if (own_->bytes >= size_min || own_->is_closed) executor_.post([own = own_] { own->serve(); });
  }
  void close_other() {
    if (other_ == nullptr) return;
    other_executor_.post([other = std::exchange(other_, nullptr)] {
      other->is_closed = true;
      other->serve();
    });
  }

  Executor& executor_;
  const std::shared_ptr<Inbox> own_;
  Executor& other_executor_;
  std::shared_ptr<Inbox> other_;  // null once this end is closed
};

}  // namespace

std::pair<std::unique_ptr<Connection>, std::unique_ptr<Connection>> pipe(Executor& first, Executor& second) {
  const auto one = std::make_shared<Inbox>();
  const auto other = std::make_shared<Inbox>();
  return {std::make_unique<PipeEnd>(first, one, second, other),
          std::make_unique<PipeEnd>(second, other, first, one)};
}

}  // namespace kontiki::env

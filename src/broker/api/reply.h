// Reply: the place of one answer in the order of its connection. Move-only; lives on the connection's shard.
#pragma once

#include "base/slice.h"
#include "kafka/codec.h"
#include "metadata/types.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::broker {

// The part of a connection that a Reply uses.
class ReplySink {
 public:
  enum class Depth : std::uint8_t { kSink, kSocket };

  virtual ~ReplySink() = default;
  virtual void answer(std::uint64_t place, std::vector<Slice> pieces) = 0;
  virtual void when_cut(std::uint64_t place, std::move_only_function<void()> cut) = 0;
  // Ends the connection. A reason that is not empty says what the client did wrong.
  virtual void close(std::string_view why) = 0;
  // Loads objects into the processor's cache for an answer. The sink leads to its socket, so kSink goes first.
  virtual void prefetch(Depth depth) const = 0;
  // Whether the client has yet to take earlier answers.
  virtual bool owes() const = 0;
  // Whether answers that take memory wait behind one that is not ready.
  virtual bool holds_answers() const = 0;
  virtual metadata::Listener listener() const = 0;
};

class Reply {
 public:
  Reply() = default;
  Reply(const std::shared_ptr<ReplySink>& connection, std::uint64_t slot)
      : connection_(connection), sink_(connection.get()), slot_(slot) {}
  Reply(Reply&&) = default;
  Reply& operator=(Reply&&) = default;

  // The answer follows soon.
  void prefetch(ReplySink::Depth depth) const {
    if (wanted()) sink_->prefetch(depth);
  }
  bool wanted() const { return !connection_.expired(); }
  // Whether the client has not taken its earlier answers yet.
  bool is_behind() const;
  // Whether answers of the same client wait for one before them, and take memory meanwhile.
  bool has_answers_behind() const;
  metadata::Listener listener() const;
  // Comes before the answer. Runs `cut` if the connection ends, and the client surely lacks a part of the answer.
  // That is known only of the newest answer, and not of its last 16 KiB.
  void when_cut(std::move_only_function<void()> cut);
  void send(std::vector<Slice> frame);
  void send_or_close(kafka::CheckedFrame frame);
  void none();                       // this request gets no answer (acks=0)
  void close(std::string_view why);  // the connection ends, with one line in the log unless `why` is empty

 private:
  std::weak_ptr<ReplySink> connection_;
  const ReplySink* sink_ = nullptr;  // the same, while it lives; a lock would wait for its cache line
  std::uint64_t slot_ = 0;
};

}  // namespace kontiki::broker

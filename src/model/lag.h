// Lag: the one definition that the commands, the console and /metrics use. Values and pure functions.
//
// A group reads a topic if it has a position in one of its partitions, or if one is assigned to a member. The group's lag
// covers all partitions of such a topic. A partition without a position counts from the start of its log.
#pragma once

#include "base/slice.h"

#include <algorithm>
#include <cstdint>
#include <optional>

namespace kontiki {

// One partition, as one group sees it. -1 stands for a number that is not known.
struct Unread {
  // The first message from the group's position on. Transaction markers and aborted records are no messages.
  std::int64_t first = -1;
  std::int64_t end = -1;  // the high watermark
  std::int64_t unfinished =
      -1;  // as a share group counts them: without the records that it has finished out of order
};

// In messages; -1 if it is not known.
constexpr std::int64_t lag_of(const Unread& unread) {
  if (unread.first < 0 || unread.end < 0) return unread.unfinished;
  const std::int64_t offsets = std::max<std::int64_t>(unread.end - unread.first, 0);
  return unread.unfinished < 0 ? offsets : std::min(offsets, unread.unfinished);
}

// The age of an unread message. A delayed message counts from its due time, once that has come. `delivery_time` is the
// value of its last header kDeliveryTimeHeader.
std::int64_t unread_age_ms(std::int64_t timestamp_ms, std::optional<Bytes> delivery_time,
                           std::int64_t now_ms);

// The lag in several partitions.
class LagSum {
 public:
  // `age_ms` is the age of the first unread message, or 0 if there is none. -1 is not known.
  void add(std::int64_t messages, std::int64_t age_ms) {
    if (messages >= 0) messages_ = std::max<std::int64_t>(messages_, 0) + messages;
    age_ms_ = std::max(age_ms_, age_ms);
    lacks_messages_ |= messages < 0;
    lacks_age_ |= messages < 0 || age_ms < 0;
  }
  void add(const LagSum& other) {
    if (other.messages_ >= 0) add(other.messages_, other.age_ms_);
    lacks_messages_ |= other.lacks_messages_;
    lacks_age_ |= other.lacks_age_;
  }

  // -1 unless there are partitions, and all of them are known.
  std::int64_t messages() const { return lacks_messages_ ? -1 : messages_; }
  std::int64_t age_ms() const { return lacks_age_ ? -1 : age_ms_; }
  // Of the partitions that are known; -1 if there is none.
  std::int64_t messages_at_least() const { return messages_; }
  std::int64_t age_ms_at_least() const { return age_ms_; }

 private:
  std::int64_t messages_ = -1;
  std::int64_t age_ms_ = -1;
  bool lacks_messages_ = false;
  bool lacks_age_ = false;
};

}  // namespace kontiki

// Pipeline: notices that the Produce requests of a throttled connection may have waited in the socket for nearly as long as
// their client's timeout. The client would then repeat requests that the broker still writes. So the broker first sends
// all of them back with an error that the client retries. See docs/design/paths.md.
//
// A value, part of the connection's Throttle. Times are monotonic.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kontiki::broker {

class Pipeline {
 public:
  // The head of the next request has been read. True: the request is sent back.
  bool line_up(std::int64_t now_us) {
    const bool goes_on =
        is_clearing_ ? now_us - last_us_ < kQuietUs && now_us - since_us_ < kClearingUsMax : unanswered_ > 0;
    last_us_ = now_us;
    if (!goes_on || served_bytes_ > kSocketBytesMax) {
      begin(now_us, false);
    } else if (!is_clearing_ && waited_us_ >= patience_us_) {
      begin(now_us, true);
    }
    return is_clearing_;
  }

  // A request that could have been sent back is served, after it has waited so long for its quota.
  void served(std::size_t bytes, std::int64_t waited_us, std::int64_t patience_us) {
    ++unanswered_;
    served_bytes_ += bytes;
    waited_us_ += waited_us;
    patience_us_ = patience_us;
  }
  void answered() { --unanswered_; }

 private:
  static constexpr std::size_t kSocketBytesMax = 16u << 20;  // more than Linux buffers at both ends together
  static constexpr std::int64_t kQuietUs = 50'000;           // librdkafka retries after 100 ms
  static constexpr std::int64_t kClearingUsMax = 2'000'000;

  void begin(std::int64_t now_us, bool is_clearing) {
    is_clearing_ = is_clearing;
    since_us_ = now_us;
    served_bytes_ = 0;
    waited_us_ = 0;
  }

  std::size_t unanswered_ = 0;
  std::int64_t patience_us_ = 0;
  std::int64_t last_us_ = 0;  // of line_up()

  // Of the requests that have followed each other without a pause.
  bool is_clearing_ = false;
  std::int64_t since_us_ = 0;
  std::size_t served_bytes_ = 0;
  std::int64_t waited_us_ = 0;
};

}  // namespace kontiki::broker

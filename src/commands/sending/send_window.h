// SendWindow: how many bytes a Sender may queue. A message's timeout also runs in the queue, so the queue holds about what the
// link carries in an eighth of that timeout. On a fast link the window doubles with each round trip. Pure; owned by the Sender.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace kontiki::commands {

class SendWindow {
 public:
  static constexpr std::size_t kFirstBytes = 128u << 10;

  SendWindow(std::chrono::milliseconds timeout, std::chrono::steady_clock::time_point now)
      : span_(std::max(timeout / 8, std::chrono::milliseconds(1))), answered_at_(now) {}

  // A broker has answered for so many bytes. The answers of one moment count as one.
  void add(std::size_t bytes, std::chrono::steady_clock::time_point now) {
    if (now - answered_at_ > span_ / 64) {
      weight_ = 1 / (1 + (now - answered_at_) / span_);
      recent_bytes_ *= weight_;
      answered_at_ = now;
    }
    recent_bytes_ += weight_ * static_cast<double>(bytes);
  }
  std::size_t bytes() const { return kFirstBytes + static_cast<std::size_t>(recent_bytes_); }

 private:
  const std::chrono::duration<double> span_;
  double recent_bytes_ = 0;  // a moving average of the bytes in a span
  double weight_ = 1;        // of the latest answers; less if they took long
  std::chrono::steady_clock::time_point answered_at_;
};

}  // namespace kontiki::commands

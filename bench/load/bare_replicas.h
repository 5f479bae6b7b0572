// What a replicated log is at least: files that are written and flushed, and two followers, each a thread
// that does nothing but receive, write, flush and answer. No format, no checksum, nothing handed to another
// thread.
#pragma once

#include "limits.h"
#include "loopback.h"
#include "scratch_file.h"

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <thread>

namespace kontiki::bench {

class BareLog {
 public:
  BareLog(const std::string& folder, Placement placement);
  // Written and flushed when this returns.
  void append(std::string_view messages);

 private:
  ScratchFile file_;
  Placement placement_;
  std::size_t at_ = 0;
};

// Receives messages of one size: all that are there, but at least one and at most so many.
class Inbox {
 public:
  Inbox(int fd, std::size_t message_bytes, std::size_t messages_max);
  // Empty at the end of the stream.
  std::string_view receive();

 private:
  const int fd_;
  const std::size_t message_bytes_;
  std::string buffer_;
};

// Used by one thread, the leader's.
class Followers {
 public:
  Followers(const std::string& folder, Placement placement, std::size_t message_bytes,
            std::size_t messages_at_once);
  ~Followers();
  Followers(const Followers&) = delete;
  Followers& operator=(const Followers&) = delete;

  void forward(std::string_view messages);  // a multiple of the message's size
  // Returns when one of them has flushed everything that was forwarded.
  void await_first();

 private:
  void follow(std::size_t which);

  const std::size_t message_bytes_;
  const std::size_t messages_at_once_;
  std::array<BareLog, 2> logs_;
  std::array<Connection, 2> connections_;
  std::size_t forwarded_ = 0;
  std::array<std::size_t, 2> acknowledged_{};
  std::array<std::thread, 2> threads_;  // begin when all else is there
};

}  // namespace kontiki::bench

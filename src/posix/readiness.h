// Readiness: the descriptors of one loop that are waited for all the time, in an epoll set of their own. Asio makes a
// system call for each wait of each socket. Here a descriptor is added once, and Asio waits for the whole set. Part of a
// LoopContext, and used on its thread.
#pragma once

#include "posix/descriptor.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <sys/epoll.h>

namespace kontiki::posix {

class Watcher {
 public:
  virtual ~Watcher() = default;
  // Runs for all events of a look before the first ready(), and calls no other code of the loop. It may add socket
  // calls, which are made before the first ready().
  virtual void prepare(std::uint32_t /*events*/) {}
  // `events` are epoll's. Each change is told once (EPOLLET).
  virtual void ready(std::uint32_t events) = 0;
};

class Readiness {
 public:
  Readiness();
  int descriptor() const { return set_.number(); }

  // Returns false if the system has no room. `watcher` must live until remove(), or until the loop has ended.
  bool add(int descriptor, std::uint32_t events, Watcher& watcher);
  void remove(int descriptor, const Watcher& watcher);

  // Asks the kernel for events, without waiting, and returns their number.
  std::size_t look();
  // Tells the watcher of the next event. Returns false if none is left.
  bool tell_next();

 private:
  static constexpr std::size_t kEventsMax = 256;

  const Descriptor set_;
  std::array<epoll_event, kEventsMax> events_{};
  std::span<epoll_event> untold_;  // of events_; one without a watcher was removed
};

}  // namespace kontiki::posix

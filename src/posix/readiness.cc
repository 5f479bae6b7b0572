#include "posix/readiness.h"

#include "base/check.h"
#include "base/prefetch.h"

#include <algorithm>

namespace kontiki::posix {
namespace {

constexpr std::size_t kWatcherBytes = 384;  // about

Watcher* watcher_of(const epoll_event& event) {
  return static_cast<Watcher*>(event.data.ptr);
}

}  // namespace

Readiness::Readiness() : set_(::epoll_create1(EPOLL_CLOEXEC)) {
  CHECK(set_.number() >= 0, "a process that starts has descriptors");
}

bool Readiness::add(int descriptor, std::uint32_t events, Watcher& watcher) {
  epoll_event event{.events = events | EPOLLET, .data = {.ptr = &watcher}};
  return ::epoll_ctl(set_.number(), EPOLL_CTL_ADD, descriptor, &event) == 0;
}

void Readiness::remove(int descriptor, const Watcher& watcher) {
  ::epoll_ctl(set_.number(), EPOLL_CTL_DEL, descriptor, nullptr);
  for (epoll_event& event : untold_)
    if (event.data.ptr == &watcher) event.data.ptr = nullptr;
}

std::size_t Readiness::look() {
  const int count = ::epoll_wait(set_.number(), events_.data(), kEventsMax, 0);
  untold_ = std::span(events_).first(static_cast<std::size_t>(std::max(count, 0)));
  for (std::size_t i = 0; i < untold_.size(); ++i) {
    if (i + 1 < untold_.size())
      prefetch({static_cast<const std::byte*>(untold_[i + 1].data.ptr), kWatcherBytes});
    watcher_of(untold_[i])->prepare(untold_[i].events);
  }
  return untold_.size();
}

bool Readiness::tell_next() {
  if (untold_.empty()) return false;
  const epoll_event event = untold_.front();
  untold_ = untold_.subspan(1);
  if (Watcher* watcher = watcher_of(event)) watcher->ready(event.events);
  return true;
}

}  // namespace kontiki::posix

#include "multiraft/catch_up_window.h"

namespace kontiki::multiraft {

// The window grows by twice the bytes that producers add during a round trip. So the node gains on any load.
bool CatchUpWindow::has_room(const Now& now) const {
  return sent_.empty() || bytes_ < bytes_max_ + 2 * (now.proposed_bytes - sent_.front().at.proposed_bytes);
}

bool CatchUpWindow::admit(LogId log_id, const Now& now) {
  if (admitted_ == log_id) {
    admitted_.reset();
    return true;
  }
  if (waiting_.empty() && has_room(now)) return true;
  if (is_waiting_.insert(log_id).second) waiting_.push_back(log_id);
  return false;
}

void CatchUpWindow::add(const Sent& sent) {
  sent_.push_back(sent);
  bytes_ += sent.bytes;
}

void CatchUpWindow::release(const Now& now, const std::function<bool(const Sent&)>& has_arrived) {
  while (!sent_.empty() && (now.us - sent_.front().at.us >= kSentUsMax || has_arrived(sent_.front()))) {
    bytes_ -= sent_.front().bytes;
    sent_.pop_front();
  }
}

LogId CatchUpWindow::next() {
  const LogId first = waiting_.front();
  waiting_.pop_front();
  is_waiting_.erase(first);
  admitted_ = first;
  return first;
}

}  // namespace kontiki::multiraft

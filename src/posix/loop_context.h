// LoopContext: the io_context of a shard. Tasks that its thread posts to itself run in the order in which
// they were posted, as with asio::post, but several between two calls to the kernel: a replicated message is
// posted on a dozen times. They run after the handlers of all events that the kernel has reported, so requests that
// arrive together share their messages to peers and their flush.
#pragma once

#include "env/executor.h"
#include "posix/disk/durable_writes.h"
#include "posix/network/socket_calls.h"
#include "posix/readiness.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <deque>
#include <optional>

namespace kontiki::posix {

class LoopContext : public boost::asio::io_context {
 public:
  LoopContext();
  ~LoopContext();
  LoopContext(const LoopContext&) = delete;
  LoopContext& operator=(const LoopContext&) = delete;

  void post(env::Task task);
  // Like post(), but `task` may run earlier, in a row with other senders. Their socket calls are made together. A
  // sender must not touch the socket of another one, or post a sender.
  void post_sender(env::Task task);
  // Only senders and Watcher::prepare() may add calls.
  SocketCalls& socket_calls() { return socket_calls_; }
  Readiness& readiness() { return readiness_; }
  DurableWrites& durable_writes();
  // The tasks that wait, and the events that the kernel reported lately. The events of one look fade over the next ones.
  std::size_t work() const { return posted_.size() + senders_.size() + events_; }
  // Takes out what was not run.
  std::deque<env::Task> empty();

 private:
  void await_events();
  void tell_events();
  void run_posted();
  void run_senders();

  std::deque<env::Task> posted_;   // by the loop's own thread
  bool is_due_ = false;            // they will be run
  std::deque<env::Task> senders_;  // Invariant: one run_senders() is posted for each kCallsMax of them
  SocketCalls socket_calls_;
  Readiness readiness_;
  boost::asio::posix::stream_descriptor has_events_;  // borrows the descriptor of readiness_
  std::size_t events_ = 0;
  std::optional<DurableWrites> durable_writes_;
};

}  // namespace kontiki::posix

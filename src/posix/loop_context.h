// LoopContext: the io_context of a shard. Tasks that its thread posts to itself run in the order in which
// they were posted, as with asio::post, but several between two calls to the kernel: a replicated message is
// posted on a dozen times. They run after the handlers of all events that the kernel has reported, so requests that
// arrive together share their messages to peers and their flush.
#pragma once

#include "env/executor.h"

#include <boost/asio/io_context.hpp>

#include <deque>

namespace kontiki::posix {

class LoopContext : public boost::asio::io_context {
 public:
  LoopContext() : io_context(1) {}  // run by one thread; still safe to post to from others
  void post(env::Task task);
  std::size_t waiting_tasks() const { return posted_.size(); }
  // Takes out what was not run.
  std::deque<env::Task> empty();

 private:
  void run_posted();

  std::deque<env::Task> posted_;  // by the loop's own thread
  bool is_due_ = false;           // they will be run
};

}  // namespace kontiki::posix

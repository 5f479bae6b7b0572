// RestartLock: a lock in the cluster that lets one broker restart at a time. Owned by one command, whose thread it
// blocks. The Session must outlive it.
//
// The holder is the only member of a classic group, so brokers of every released version serve the lock. Each
// candidate names a protocol of its own, and a coordinator refuses a member that shares no protocol with the others.
// The membership outlives a change of the coordinator, and ends by its session timeout if the holder dies.
#pragma once

#include "commands/terminal/shared.h"

#include <cstdint>
#include <string>

namespace kontiki::commands {

class RestartLock {
 public:
  static constexpr const char* kGroup = "kontiki-restart";
  enum class Attempt { kTaken, kBusy, kForbidden };

  RestartLock(Session& session, std::int32_t broker);
  RestartLock(const RestartLock&) = delete;
  RestartLock& operator=(const RestartLock&) = delete;

  Outcome<Attempt> try_take();
  // The next three do nothing unless the lock was taken.
  // Renews the session. Fails if the lock is lost, or if no coordinator confirms it.
  Outcome<void> confirm();
  // Renews the session when that is due. Call it every few seconds.
  void keep();
  Outcome<void> release();

 private:
  coro::Task<> join();

  Session& session_;
  const std::string name_;  // of this candidate: its instance id and its protocol
  std::string member_id_;   // empty while the lock is not held
  std::int32_t generation_ = 0;
  SteadyClock::time_point renewed_;
};

}  // namespace kontiki::commands

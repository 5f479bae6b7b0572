// CommandHost: the common part of the hosts of coordinators. Their state machines hold decisions instead of
// messages. The leader's part is volatile, talks to clients, and has its decisions written to the log in
// their order.
#pragma once

#include "base/settled_clock.h"
#include "broker/replicas/replica_host.h"
#include "broker/shard/deadlines.h"

#include <cstdint>
#include <deque>
#include <limits>
#include <optional>
#include <vector>

namespace kontiki::broker {

class CommandHost : public ReplicaHost {
 public:
  using ReplicaHost::ReplicaHost;
  ~CommandHost() override;

  // ReplicaHost
  void set_settings(const metadata::TopicSettings&) override;
  void gone(kafka::ErrorCode why) override;
  void upkeep(std::int64_t) override {}

  // multiraft::StateMachine
  void role_changed(const raft::RoleChange& change) override;
  void log_start_moved(const LogStart&) override {}

 protected:
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  // The leader's part. Times are steady.
  virtual void become_leader(Term term) = 0;
  virtual void step_down() = 0;
  virtual std::vector<Slice> take_proposals() = 0;
  virtual void answer() = 0;                          // what it has to tell by now
  virtual std::int64_t next_deadline_ms() const = 0;  // kNever: none
  virtual void tick() = 0;
  virtual void act() {}  // what else it wants to be done
  virtual void set_wall_ahead(const WallAhead& ahead) = 0;

  std::int64_t steady_ms() const;
  // What goes with each call of the leader's part: the steady clock's time. Tells it the wall clock's as
  // well.
  std::int64_t tell_time();
  // After any call of the leader's part; pump() may propose, so it is not called while entries are applied.
  void pump();
  void pump_later();
  // The state is another one: whoever led does no more.
  void give_up();
  const std::optional<Term>& led_term() const { return led_term_; }

 private:
  void propose();
  void propose_again();
  void arm();

  std::optional<Term> led_term_;  // that the leader's part was told to lead in; raft may know better already
  std::deque<Slice> proposals_;   // for which the group has no room; bounded by the leader's part
  bool pump_posted_ = false;
  Deadlines::Id retry_ = Deadlines::Id::kNone;
  Deadlines::Id timer_ = Deadlines::Id::kNone;
  std::int64_t timer_ms_ = 0;  // meaningful while timer_ is set
};

}  // namespace kontiki::broker

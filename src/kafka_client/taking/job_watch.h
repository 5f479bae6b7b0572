// JobWatch: waits for the jobs of one queue, on behalf of all waiting takes of one client. It has one request at each leader,
// which acquires nothing. When a leader has jobs, it summons one take, and twice as many each time that all of them were
// served. Owned by Takers; it ends its requests some seconds after the last take has left.
#pragma once

#include "kafka/messages/take_jobs.h"
#include "kafka_client/taking/receipt.h"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

// Shared by the takes that are sent to a leader together. The watch goes on when the last one drops it.
struct Summons {
  Summons(std::int32_t its_leader, Setter<std::size_t> its_report)
      : leader(its_leader), report(std::move(its_report)) {}
  ~Summons() { report(served); }
  Summons(const Summons&) = delete;
  Summons& operator=(const Summons&) = delete;

  const std::int32_t leader;
  const Setter<std::size_t> report;
  std::size_t served = 0;  // takes that have got something
};

class JobWatch {
 public:
  JobWatch(const Loop& loop, QueueName name) : name_(std::move(name)), arrived_(loop), failed_(loop) {}

  struct Woken {
    std::size_t watch = 0;                  // its place among the watches
    std::shared_ptr<Summons> summons = {};  // null: the deadline has come, or the take is called up
    bool is_called_up = false;
  };
  // Waits at all these watches. Fails if a topic is deleted, or a right is revoked.
  static Task<Woken> wait(const ClientRef& client, const std::vector<std::shared_ptr<JobWatch>>& watches,
                          const std::string& worker, std::int64_t deadline_us, bool may_move_up);
  // Wakes the oldest take that may move up to the leader (front_takes.h), unless one is woken for that already.
  // False: there is none.
  bool call_up();
  void fail_all(const Problem& problem);  // the takes that wait now
  bool is_running() const { return is_running_; }
  // Takes wait here, and for a while no leader has had a job or failed.
  bool is_idle(std::int64_t now_us) const;
  std::int32_t lock_ms() const { return lock_ms_; }  // of the queue; requires is_idle()

 private:
  struct Waiter {
    Setter<bool> wake = {};  // empty once it is woken
    std::string worker = {};
    bool may_move_up = false;
    Woken woken = {};
    std::optional<Problem> problem = {};
  };
  struct Place {
    Waiter* waiter = nullptr;
    std::size_t watch = 0;
  };
  struct AtLeader {
    kafka::TakeJobsRequest request = {};
    Task<> watching = {};
    Task<> showing = {};
  };
  using Leaders = std::map<std::int32_t, AtLeader>;

  Task<> run(ClientRef client);
  Task<bool> follow_leaders(Client& client, Leaders& leaders);
  Task<> watch_at(Client& client, std::int32_t leader, const kafka::TakeJobsRequest& request);
  Task<> show_workers_at(Client& client, std::int32_t leader, kafka::TakeJobsRequest request);
  std::size_t summon(const std::shared_ptr<Summons>& summons, std::size_t count_max);

  const QueueName name_;
  std::list<Place> waiters_;     // the oldest first; bounded by the takes under way
  std::int64_t used_us_ = 0;     // when a take last waited
  std::int64_t stirred_us_ = 0;  // when a leader last had a job, or failed
  std::int32_t lock_ms_ = -1;    // -1: no leader has answered yet
  Signal arrived_;
  Signal failed_;  // the watch at a leader
  bool is_running_ = false;
  Task<> running_;
};

}  // namespace kontiki::kafka_client

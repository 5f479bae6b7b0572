// Takes jobs from queues, and settles them, by any JobProtocol. Arguments outlive the Tasks.
//
//   Takers takers(loop);                        // one for the process; its takes share their waiting
//   Jobs jobs = co_await takers.take(client, wanted);
//   auto rulings = co_await settle(*client, wanted.queues[jobs.queue].name, verdicts);
//   Settled next = co_await takers.settle_and_take(client, queue, verdicts, wanted);  // both in one commit
#pragma once

#include "kafka_client/client.h"
#include "kafka_client/taking/job.h"
#include "kafka_client/taking/settle.h"
#include "kafka_client/taking/taken.h"
#include "kafka_client/taking/tether.h"
#include "kafka_client/taking/unsent_jobs.h"
#include "kafka_client/taking/wanted.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace kontiki::kafka_client {

// All are of one queue.
struct Jobs {
  std::size_t queue = 0;  // its place in Wanted::queues
  std::int32_t lock_ms = 0;
  std::vector<Job> jobs = {};  // empty: none came in time
};

// Unpacks all that was taken.
Task<Jobs> unpack_jobs(Client& client, Taken taken);

// Waiting takes of one client and queue share one request at each leader, which acquires nothing. Concurrent
// takes of one job share their requests too, and so do small settlements (joined_calls.h).
class Takers {
 public:
  explicit Takers(const Loop& loop);
  ~Takers();  // after all its takes

  // A group that does not exist is made, and begins with the topic's first record. A request that is cancelled or
  // loses its leader costs no job a try (lost_takes.h). It fails if a topic does not exist, or is deleted meanwhile.
  Task<Jobs> take(ClientRef client, const Wanted& wanted);
  // The same, for a caller that unpacks the jobs piece by piece (taken.h).
  Task<Taken> take_packed(ClientRef client, const Wanted& wanted);
  // For a caller that sends the jobs on to a worker. Comes before they are unpacked.
  UnsentJobs pass_on(ClientRef client, const Taken& taken);
  // As settle() of settle.h.
  Task<Rulings> settle(ClientRef client, const QueueName& queue, const std::vector<Verdict>& verdicts);
  // Both at once. The verdicts count before the take waits. It does not wait if a verdict has a Problem that passes, and
  // it holds jobs back for such a verdict for a quarter of their lock at most.
  Task<Settled> settle_and_take(ClientRef client, const QueueName& queue,
                                const std::vector<Verdict>& verdicts, const Wanted& wanted);
  // What a take of this client could not set up for a new group, or nothing. Each warning comes once.
  std::string next_warning(const Client& client, const QueueName& queue);
  // For a broker that stops: waiting and further takes are refused, and verdicts go on.
  void stop();
  bool has_lost_takes() const;  // that are not given back yet

 private:
  class State;
  std::unique_ptr<State> state_;
};

unexpected<Problem> stopping();  // the refusal of a broker that stops

}  // namespace kontiki::kafka_client

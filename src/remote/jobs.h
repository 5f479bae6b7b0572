// Takes jobs from queues, and settles them, without a share session. Arguments outlive the Tasks.
//
//   Takers takers(loop);                        // one for the process; its takes share their waiting
//   Jobs jobs = co_await takers.take(client, wanted);
//   auto rulings = co_await settle(*client, wanted.queues[jobs.queue].name, verdicts);
#pragma once

#include "kafka/messages/take_jobs.h"
#include "records/record_view.h"
#include "remote/client.h"
#include "remote/receipt.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::remote {

inline constexpr std::int32_t kJobsAtOnceMax = 10'000;  // of a take, and of a settle
inline constexpr std::int32_t kLockMsMax =
    kafka::TakeJobsRequest::kLockMsMax;  // also of the wait of a release

// Whether the cluster has TakeJobs and SettleJobs (level 4). Without them, takes and verdicts use share sessions. Then they
// can have no Tether and no times of their own, and reasons are lost.
Task<bool> serves_jobs(Client& client);

// Ties locks to this process: a leader gives its jobs to others at once when this object or the process ends. It keeps
// one connection to each leader. If such a connection breaks, later verdicts are late ones.
class Tether;
std::shared_ptr<Tether> new_tether(ClientRef client);
// The member that holds the locks, as `kontiki group describe` shows it.
const std::string& member_of(const Tether& tether);

struct Wanted {
  struct Queue {
    QueueName name = {};
    // All 0: a queue is served only while those before it are empty. Else all are positive, and queues that have jobs
    // are served in this proportion.
    std::int32_t weight = 0;
  };
  std::vector<Queue> queues = {};
  std::int32_t jobs_max = 1;
  std::size_t bytes_max = 4u << 20;          // as they are sent; the first job may be larger
  std::int64_t wait_ms = 0;                  // for the first job
  std::optional<std::int32_t> lock_ms = {};  // none: the queue's; 0 is allowed
  bool takes_several_of_a_key = false;       // of an ordered queue, in their order
  std::shared_ptr<Tether> tether = {};       // null: the locks last for their time
};

struct Job {
  records::RecordView record = {};          // topic, partition, offset, timestamp_ms, key, value, headers
  Receipt receipt = {};                     // receipt.deliveries counts this delivery too
  std::shared_ptr<const void> memory = {};  // that `record` points into
};

// All are of one queue.
struct Jobs {
  std::size_t queue = 0;  // its place in Wanted::queues
  std::int32_t lock_ms = 0;
  std::vector<Job> jobs = {};  // empty: none came in time
};

class Taken;

// Waiting takes of one client and queue share one request at each leader, which acquires nothing.
class Takers {
 public:
  explicit Takers(const Loop& loop);
  ~Takers();  // after all its takes

  // A group that does not exist is made, and begins with the topic's first record. A take that is cancelled while it
  // waits costs no job a try. It fails if a topic does not exist, or is deleted meanwhile.
  Task<Jobs> take(ClientRef client, const Wanted& wanted);
  // The same, for a caller that unpacks the jobs piece by piece (taken.h).
  Task<Taken> take_packed(ClientRef client, const Wanted& wanted);

 private:
  class State;
  std::unique_ptr<State> state_;
};

struct Verdict {
  enum class Kind : std::int8_t {
    kAccept = 1,
    kRelease = 2,
    kReject = 3,
    kExtend = 4,
    kGiveBack = 5,  // a release that costs no try, and has no wait unless `ms` names one
  };
  Receipt receipt = {};
  Kind kind = Kind::kAccept;
  // kExtend: the lock ends so long from now. kRelease: the wait. None: the queue's lock time or back-off.
  std::optional<std::int32_t> ms = {};
  std::string reason = {};  // for the dead letter of a kReject, or of a kRelease that uses up the last try
};

// What the leader made of a verdict.
enum class Ruling : std::int8_t {
  kDone = 0,
  kDoneLate = 1,   // the lock had ended, and nobody had got the job since
  kRepeated = 2,   // the same verdict on this receipt was done before
  kOvertaken = 3,  // another take has got the job since
  kClosed = 4,     // the job is finished in another way: by another verdict, as a dead letter, or by a purge
};
// The Problem kConflict for kOvertaken and kClosed.
Outcome<> check(Ruling ruling);

// One outcome for each verdict, in their order. All leaders are asked at once, for ten seconds in all. A receipt of another
// queue, or of a deleted topic of this name, gets a Problem.
Task<std::vector<Outcome<Ruling>>> settle(Client& client, const QueueName& queue,
                                          const std::vector<Verdict>& verdicts);

}  // namespace kontiki::remote

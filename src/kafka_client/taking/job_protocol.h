// JobProtocol: the requests by which a take and its verdicts reach one leader. jobs.h and settle.h find the leaders, wait and
// repeat for both of them. Arguments outlive the Tasks.
//
//   own_requests()  TakeJobs and SettleJobs
//   ShareSessions   the lasting sessions of one member, for a worker of Kafka
#pragma once

#include "kafka/messages/take_jobs.h"
#include "kafka_client/taking/job.h"

#include <cstdint>
#include <vector>

namespace kontiki::kafka_client {

struct Wanted;

class JobProtocol {
 public:
  struct Answer {
    Receipt take = {};  // what the jobs' receipts share
    kafka::TakeJobsResponse response = {};
  };
  struct OpenVerdict {
    const Verdict* verdict = nullptr;
    Outcome<Ruling>* outcome = nullptr;
  };
  // They are for the partitions of one leader.
  struct Verdicts {
    QueueName queue = {};
    Uuid topic_id = {};
    std::vector<OpenVerdict> open = {};
  };

  virtual ~JobProtocol() = default;

  // True: a leader tells of new jobs (job_watch.h). False: a take waits at one leader after the other.
  virtual bool can_watch() const { return false; }
  // False: Verdict::Kind::kGiveBack costs a try, or is refused.
  virtual bool gives_back() const { return false; }

  // `request` is that of `take`, which has a new member. ShareSessions uses its lasting one.
  virtual Task<Answer> take(Client& client, std::int32_t leader, const Wanted& wanted, const Receipt& take,
                            kafka::TakeJobsRequest request) = 0;
  // Asks once, and sets the outcome of each verdict. If the Task fails, its Problem is the outcome of all.
  virtual Task<> settle(Client& client, std::int32_t leader, const Verdicts& verdicts) = 0;
  // Comes after the last verdict.
  virtual Task<> close() { co_return; }
};

// It has no state, and lasts as long as the process.
JobProtocol& own_requests();

kafka::SettleJobsRequest::Verdict as_sent(const Verdict& one);

}  // namespace kontiki::kafka_client

// JobSource: the jobs of a worker that runs for long. It is a member of the share group of each queue, and its locks end
// with its process. It takes by our own requests, or by ShareSessions where the cluster lacks those.
#pragma once

#include "kafka_client/taking/job_protocol.h"
#include "kafka_client/taking/jobs.h"
#include "kafka_client/taking/share_member.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <vector>

namespace kontiki::kafka_client {

class JobSource {
 public:
  // A shorter outage is not worth a message.
  static constexpr std::int64_t kQuietOutageUs = 5 * kSecondUs;
  using OutageReport = std::function<void(const Problem&)>;

  // Only `queues` and `lock_ms` of `wanted` count. Each settle() calls `report` once if it waits through a longer outage.
  JobSource(ClientRef client, Wanted wanted, OutageReport report = {});

  // `takes_by_session`: it uses sessions in any cluster.
  Task<> open(bool takes_by_session);
  // Leaves the groups, for two seconds at most. Jobs without a verdict are released.
  Task<> close();

  // One at a time. It waits for a fraction of a second.
  Task<Jobs> take(std::int32_t jobs_max);
  // The verdicts are of one take. It goes on through outages until each has a ruling or is refused for good; cancel it to
  // give up. A leader that hangs costs no more than `patience_us`, since a further attempt then begins beside the first.
  Task<std::vector<Outcome<Ruling>>> settle(std::size_t queue, std::vector<Verdict> verdicts,
                                            std::int64_t patience_us);
  // One attempt of settle(), together with a take that does not wait. It may run beside take() and beside itself.
  // A take that fails gives no jobs. Requires: settles_and_takes().
  struct Next {
    Rulings rulings;
    Jobs jobs;
  };
  Task<Next> settle_and_take(std::size_t queue, std::vector<Verdict> verdicts, std::int32_t jobs_max);
  bool settles_and_takes() const;
  // False: Verdict::Kind::kGiveBack costs a try.
  bool gives_back() const { return wanted_.protocol->gives_back(); }

 private:
  Task<> leave();

  const ClientRef client_;
  Wanted wanted_;
  const OutageReport report_;
  Takers takers_;
  std::list<ShareMember> members_;
  std::unique_ptr<JobProtocol> sessions_;  // if wanted_.protocol is one with state
};

}  // namespace kontiki::kafka_client

// Keepers: all parts that copy the state of some topics, but for their records. Owned by the Steward or by a Promotion.
#pragma once

#include "mirror/keepers/companion.h"
#include "mirror/keepers/group_keeper.h"
#include "mirror/keepers/job_keeper.h"

#include <memory>
#include <string>
#include <vector>

namespace kontiki::mirror {

struct Keepers {
  Keepers(Work& its_work, const Scope& scope) : work(its_work), of_topics(its_work, scope) {}

  // Fills `groups` with those of the source.
  Task<> copy_offsets(const FollowedTopics& topics, std::vector<kafka_client::Group>& groups, bool is_last);
  Task<> copy_jobs(const FollowedTopics& topics, const std::vector<kafka_client::Group>& groups,
                   bool is_last);
  void report(TopicsProgress& topics, std::vector<std::string>& notes) const;

  Work& work;
  TopicKeeper of_topics;
  HistoryGuard guard{work};
  GroupKeeper of_groups{work, guard};
  JobKeeper of_jobs{work, guard};
  const std::vector<std::unique_ptr<Companion>> companions = make_companions(work);
};

}  // namespace kontiki::mirror

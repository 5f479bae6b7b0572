#include "backup/restoring/restored_job_batches.h"

#include "backup/contents/facts_file.h"
#include "backup/contents/job_batch_facts.h"
#include "cli/notice.h"
#include "kafka_client/mirrors/queue_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>

namespace kontiki::backup {

Outcome<void> check_batches_fit(const RestorePlan& plan) {
  const auto queue = std::ranges::find_if(plan.manifest.topics, &SavedTopic::has_batches);
  if (plan.is_kontiki || queue == plan.manifest.topics.end()) return {};
  return failed(ExitCode::kRefused,
                fmt::format("queue '{}' has batches, which only Kontiki can take, so nothing was restored; "
                            "restore it into Kontiki, or choose other topics with --topic",
                            queue->name));
}

Outcome<void> keep_order_of_members(std::FILE* err, RestorePlan& plan) {
  if (std::ranges::none_of(plan.manifest.topics, &SavedTopic::has_batches)) return {};
  std::set<TopicPartition> seen;
  return read_facts(plan.reader, plan.manifest, [&](const kafka::SetFactsRequest& saved) {
    const TopicPartition at{saved.topic, saved.partition};
    if (has_member_behind_a_record(saved, plan.offsets) && seen.insert(at).second &&
        !plan.offsets.keep_holes(at))
      cli::print_notice(
          err,
          "kontiki: queue '{}' has too many holes to keep its offsets; the results of its batches "
          "will begin with the members whose records are gone\n",
          saved.topic);
    return Outcome<void>{};
  });
}

// The file has all members of a queue before its followers.
Outcome<void> restore_batches(std::FILE* err, Session& session, const RestorePlan& plan) {
  if (std::ranges::none_of(plan.manifest.topics, &SavedTopic::has_batches)) return {};
  std::set<std::string> unsure;
  return read_facts(plan.reader, plan.manifest, [&](const kafka::SetFactsRequest& saved) -> Outcome<void> {
    // The saved runs would undo the work that a queue has done since an earlier run has started it.
    if (!kafka_client::is_batch_kind(saved.page.kind) || plan.in_use.contains(saved.topic)) return {};
    if (saved.page.kind == kafka::kFollowerFacts && may_lack_members(plan.manifest, saved.topic)) {
      if (unsure.insert(saved.topic).second)
        cli::print_notice(err,
                          "kontiki: the backup may lack members of batches, so the followers of queue '{0}' "
                          "wait for `kontiki queue job run`; see `kontiki queue job list {0} --why batch`\n",
                          saved.topic);
      return {};
    }
    for (const kafka::SetFactsRequest& request : restored_batch_pages(saved, plan.offsets))
      if (auto set = set_facts(session, request); !set) return set;
    return {};
  });
}

}  // namespace kontiki::backup

#include "mirror/keepers/lost_jobs.h"

#include "kafka/dead_letter.h"
#include "kafka/messages/list_unfinished.h"
#include "metadata/queues.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>

namespace kontiki::mirror {
namespace {

struct JobReaders {
  std::set<std::string> groups = {};
  bool delays_records = false;  // then any record may still wait
};

JobReaders job_readers_of(const View& view, const std::string& topic) {
  for (const auto& [id, mirror] : view.mirrors) {
    const auto copy = mirror.copies.find(topic);
    if (copy == mirror.copies.end()) continue;
    const metadata::Configs& configs = copy->second.configs;
    JobReaders readers{copy->second.share_groups,
                       !metadata::topic_settings(configs).queue.delivery_topic.empty()};
    if (!metadata::is_queue(configs) &&
        metadata::topic_config_value(configs, metadata::kTakesDeadLetters) == "true")
      readers.groups.insert(kafka::redrive_group(topic));
    return readers;
  }
  return {};
}

std::string lost_jobs_action(const TopicPartition& at) {
  return fmt::format("compare the jobs in partition {} of the topic '{}' with the source", at.partition,
                     at.topic);
}

// At least gap.to if the group has finished the whole gap.
Task<Offset> first_unfinished_in(Client& home, const TopicPartition& at, const std::string& group,
                                 OffsetGap gap) {
  const std::string action = lost_jobs_action(at);
  kafka::ListUnfinishedRequest request{.group_id = group,
                                       .topic = at.topic,
                                       .partition = at.partition,
                                       .from_offset = gap.from.value,
                                       .first_offset = gap.from.value,
                                       .knows_steps = true};
  while (request.from_offset < gap.to.value) {
    const auto page = co_await home.ask_leader(at, request, action, Wait(request.timeout_ms));
    if (!page.runs.empty()) co_return Offset(page.runs.front().first_offset);
    if (page.end_offset <= request.from_offset) break;
    request.from_offset = page.end_offset;
  }
  co_return gap.to;
}

// Sets the finding, unless it fails.
Task<> find_lost_job(Home& home, std::int32_t node, Tail& tail, const JobReaders& readers,
                     const OffsetGaps& gaps) {
  for (const OffsetGap& gap : gaps.all()) {
    const OffsetGap copied{std::max(gap.from, Offset(tail.start)), std::min(gap.to, Offset(tail.end))};
    if (!copied.is_valid()) continue;
    Offset first = readers.delays_records ? copied.from : copied.to;
    for (const std::string& group : readers.groups) {
      const Offset its = co_await first_unfinished_in(home.client(), tail.at, group, copied);
      first = std::min(first, its);
    }
    const OffsetGap unfinished{first, copied.to};
    if (!unfinished.is_valid()) continue;
    // A gap that was copied as a gap counts as unfinished too, until the source's next page arrives.
    tail.has_lost_job = co_await has_record_in(home, node, tail, unfinished);
    tail.offset = first.value;
    if (tail.has_lost_job) break;
  }
  tail.finding = tail.has_lost_job ? Tail::Finding::kDiffers : Tail::Finding::kAgrees;
}

}  // namespace

Task<> check_tails_and_jobs(Home& home, std::int32_t node, kafka_client::Link& source,
                            std::vector<Tail>& tails) {
  const ViewRef view = co_await home.view();
  const Task<> comparing = check_tails(home, node, source, tails);
  Outcome<> compared = co_await attempt(comparing);
  std::map<std::string, JobReaders> readers;
  std::vector<Tail*> asked;
  std::vector<TopicPartition> partitions;
  for (Tail& tail : tails) {
    if (tail.finding != Tail::Finding::kAgrees || tail.end <= tail.start) continue;
    const auto [its, is_new] = readers.try_emplace(tail.at.topic);
    if (is_new) its->second = job_readers_of(*view, tail.at.topic);
    if (its->second.groups.empty() && !its->second.delays_records) continue;
    tail.finding = Tail::Finding::kUnknown;
    asked.push_back(&tail);
    partitions.push_back(tail.at);
  }
  co_await std::move(compared);
  if (asked.empty()) co_return;
  std::ranges::sort(partitions);
  const std::map<TopicPartition, OffsetGaps> gaps = co_await gaps_by_link(source, partitions);
  for (Tail* tail : asked) {
    Outcome<> looked = check(ErrorCode::kLeaderNotAvailable, lost_jobs_action(tail->at));
    if (gaps.contains(tail->at)) {
      const Task<> looking =
          at_home(find_lost_job(home, node, *tail, readers.at(tail->at.topic), gaps.at(tail->at)));
      looked = co_await attempt(looking);
    }
    if (!looked) tail->problem = looked.error();
  }
}

}  // namespace kontiki::mirror

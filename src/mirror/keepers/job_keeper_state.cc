// JobKeeper: the facts and ties of queues, and the letters whose jobs are on their way back.
#include "kafka/dead_letter.h"
#include "metadata/queues.h"
#include "metadata/settings/queue_rules.h"
#include "mirror/keepers/copied_job_batches.h"
#include "mirror/keepers/job_keeper.h"
#include "mirror/source_ends.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::mirror {

Task<> JobKeeper::read_ties() {
  ties_.clear();
  if (!is_from_kontiki_) co_return;
  std::vector<std::string> names;
  for (const auto& [name, topic] : *topics_) names.push_back(name);
  ties_ = co_await kafka_client::describe_ties(work_.source.client(), names);
}

Task<> JobKeeper::copy_lineages() {
  if (!is_from_kontiki_) co_return;
  const ViewRef view = co_await work_.current_view();
  std::vector<kafka::CopyJobsRequest> requests;
  for (const auto& [name, one] : view->mirrors.at(work_.id).copies)
    if (const auto ties = ties_.find(name); ties != ties_.end() && !ties->second.earlier_ids.empty() &&
                                            one.copy.earlier_ids.size() < ties->second.earlier_ids.size())
      requests.push_back({.topic = name, .topic_id = one.id, .earlier_ids = ties->second.earlier_ids});
  const std::function<Task<>(std::size_t)> note = [&](std::size_t i) -> Task<> {
    const auto asking = at_home(work_.home.client().ask_any(requests[i], Wait(requests[i].timeout_ms)));
    const kafka::CopyJobsResponse response = co_await asking;
    co_await check(response.error_code,
                   fmt::format("copy the earlier ids of the topic '{}'", requests[i].topic));
  };
  co_await run_each(requests.size(), note);
}

Task<> JobKeeper::copy_facts(Spot& spot, Copied& copied, kafka_client::Carrier carrier) {
  if (!is_from_kontiki_ || spot.group != spot.at.topic || !metadata::is_queue(spot.topic->settings))
    co_return;
  std::vector<std::string> kinds = kafka_client::fact_kinds(carrier);
  if (!spot.has_steps && !copied.may_have_steps) std::erase_if(kinds, kafka::is_kind_of_steps);
  if (kinds.empty()) co_return;
  // The pages of this round may have finished jobs that have arrived since it began.
  const std::vector<TopicPartition> own(1, spot.at);
  const Task<Offsets> asking =
      at_home(kafka_client::offsets_at(work_.home.client(), own, kafka_client::kEnd));
  const Offsets ends = co_await asking;
  const FactFollower::Send pass_on = [&](const kafka::FactPage& page) -> Task<> {
    co_await guard_.confirm(*topics_, own);
    // Such a page finishes the members whose records the copy has missed. It may also name a replacement behind its end.
    if (kafka_client::is_batch_kind(page.kind) && !page.rows.empty()) co_await await_members(spot);
    const kafka::CopyJobsRequest request{.facts = page};
    const Task<bool> sending = send(spot, request);
    auto sent = co_await attempt(sending);
    // A broker that knows no steps has none to delete.
    if (sent || sent.error().error != ErrorCode::kInvalidRequest || !page.rows.empty() ||
        !kafka::is_kind_of_steps(page.kind))
      co_await std::move(sent);
  };
  co_await copied.facts.round(work_.source.client(), spot.at, kinds, kafka_client::offset_in(ends, spot.at),
                              pass_on);
}

// The page is read already. A member that it finishes may have added further members, and its follower must wait for those.
Task<> JobKeeper::await_members(Spot& spot) {
  if (!is_from_kontiki_ || spot.group != spot.at.topic || !metadata::is_queue(spot.topic->settings))
    co_return;
  bool has_batches = has_rule_of_batches(spot.topic->settings);
  if (!has_batches) has_batches = co_await knows_a_batch(work_.source.client(), spot.at);
  if (!has_batches) co_return;
  const std::vector<TopicPartition> own(1, spot.at);
  Offsets ends = co_await kafka_client::offsets_at(work_.source.client(), own, kafka_client::kEnd,
                                                   kafka_client::Isolation::kUncommitted);
  const Task<bool> reaching = reach_soon(work_, std::move(ends));
  const bool has_all = co_await reaching;
  if (has_all) co_return;
  spot.awaits_members = true;
  const Problem late(Code::kUnavailable, late_members_text(spot.at.topic), ErrorCode::kRequestTimedOut);
  co_await unexpected(late);
}

// The page is read already. A redrive may send a letter to any topic. The workers of a queue finish letters all the time, so
// a queue waits only for the queues that send it letters.
Task<> JobKeeper::await_redriven(Spot& spot, Copied& copied, const kafka::CopyJobsRequest& page) {
  const bool is_of_redrives = spot.group.starts_with(kafka::kRedriveGroupPrefix);
  if (!is_of_redrives && spot.group != spot.at.topic) co_return;
  std::int64_t finished = page.end_offset - page.from_offset;
  for (const kafka::UnfinishedRun& run : page.runs) finished -= run.last_offset - run.first_offset + 1;
  if (page.from_offset == 0 && finished == copied.first_finished) co_return;
  std::vector<TopicPartition> targets;
  if (is_of_redrives && finished > 0) targets = partitions_in(*topics_);
  for (const std::string& name : ties_[spot.at.topic].senders)
    if (!is_of_redrives && finished > 0 && topics_->contains(name))
      for (TopicPartition& at : partitions_in(name, topics_->at(name))) targets.push_back(std::move(at));
  if (!targets.empty() && !(is_of_redrives && are_redriven_late_)) {
    Offsets ends = co_await kafka_client::offsets_at(work_.source.client(), targets, kafka_client::kEnd,
                                                     kafka_client::Isolation::kUncommitted);
    const Task<bool> reaching = reach_soon(work_, std::move(ends));
    const bool has_all = co_await reaching;
    if (has_all) targets.clear();
    are_redriven_late_ |= !has_all;
  }
  spot.awaits_redriven = !targets.empty();
  if (spot.awaits_redriven) {
    const Problem late(
        Code::kUnavailable,
        fmt::format("A copy is behind, and may lack the redriven jobs of '{}'.", spot.at.topic),
        ErrorCode::kRequestTimedOut);
    co_await unexpected(late);
  }
  if (page.from_offset == 0) copied.first_finished = finished;
}

}  // namespace kontiki::mirror

#include "broker/api/queues/redriven_ids.h"

#include "broker/intake/unique_batch.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"

#include <utility>

namespace kontiki::broker {

void serve(ShardContext& at, const TakenIdsCall& call, CallDone<TakenIdsCall> done) {
  auto look = [ids = call.ids, answer = std::move(done)](PartitionHost* host) mutable {
    if (host == nullptr) return answer(unexpected(CallStatus::kNotLeader));
    std::erase_if(ids, [host](const TakenIdsCall::Id& id) { return !host->is_id_taken(id.hash); });
    answer(std::move(ids));
  };
  with_confirmed_lead(at, call.partition, std::move(look));
}

std::optional<partition::IdHash> RedrivenIds::id_of(const metadata::Cluster& cluster,
                                                    const RedrivenLetter& letter,
                                                    const RedriveTargets::Target& target) {
  const auto& rules = target.queue.rules;
  const bool takes_ids = rules && intake::redrive_takes_ids(*rules, target.topic->name, cluster.level());
  const bool is_for_workers = target.only_group.empty() || target.only_group == target.topic->name;
  if (!takes_ids || !is_for_workers || letter.facts.group.empty()) return std::nullopt;
  return intake::unique_id_of(only_record(letter.content));
}

void RedrivenIds::ask(ShardContext& shard, LogId queue, const std::deque<RedrivenLetter>& letters,
                      std::move_only_function<void(std::optional<Answer>)> done) {
  TakenIdsCall call{.partition = queue};
  for (const RedrivenLetter& letter : letters)
    if (const auto id =
            letter.content.empty() ? std::nullopt : intake::unique_id_of(only_record(letter.content)))
      call.ids.push_back({*id});
  ask_leader(shard, call, [asked = call, then = std::move(done)](CallResult<TakenIdsCall> taken) mutable {
    if (!taken) return then(std::nullopt);
    then(Answer{std::move(asked), std::move(*taken)});
  });
}

void RedrivenIds::take_answer(const Answer& answer) {
  auto& of_queue = is_taken_[answer.asked.partition];
  for (const TakenIdsCall::Id& id : answer.asked.ids) of_queue.try_emplace(id.hash, false);
  for (const TakenIdsCall::Id& id : answer.taken) of_queue[id.hash] = true;
}

bool RedrivenIds::knows(LogId queue, const partition::IdHash& id) const {
  const auto of_queue = is_taken_.find(queue);
  return of_queue != is_taken_.end() && of_queue->second.contains(id);
}

}  // namespace kontiki::broker

#include "mirror/keepers/history_guard.h"

#include "mirror/keepers/lost_jobs.h"

#include <fmt/format.h>

namespace kontiki::mirror {

Task<HistoryGuard::Doubts> HistoryGuard::doubts(const FollowedTopics& topics,
                                                const std::vector<TopicPartition>& partitions) {
  const std::uint64_t connections = work_.source.connections();
  if (std::exchange(connections_, connections) != connections) confirmed_.clear();
  std::vector<TopicPartition> asked;
  Doubts open;
  for (const TopicPartition& at : partitions) {
    if (confirmed_.contains({topics.at(at.topic).id, at.partition})) continue;
    asked.push_back(at);
    const std::string action =
        fmt::format("compare partition {} of the topic '{}' with its source", at.partition, at.topic);
    open.emplace(at, check(ErrorCode::kLeaderNotAvailable, action).error());
  }
  if (asked.empty()) co_return open;
  co_await compare(topics, asked, open);
  for (const TopicPartition& at : asked)
    if (connections_ == connections && !open.contains(at))
      confirmed_.emplace(topics.at(at.topic).id, at.partition);
  if (open.empty()) co_return open;
  work_.home.client().forget_topics();
  work_.source.client().forget_topics();
  co_return open;
}

Task<> HistoryGuard::confirm(const FollowedTopics& topics, const std::vector<TopicPartition>& partitions) {
  const Doubts open = co_await doubts(topics, partitions);
  if (!open.empty()) co_await unexpected(open.begin()->second);
}

// Removes the partitions that agree from `open`.
Task<> HistoryGuard::compare(const FollowedTopics& topics, const std::vector<TopicPartition>& partitions,
                             Doubts& open) {
  Client& home = work_.home.client();
  Client& source = work_.source.client();
  const Offsets ends = co_await kafka_client::known_offsets_at(home, partitions, kafka_client::kEnd);
  const Offsets starts = co_await kafka_client::known_offsets_at(home, partitions, kafka_client::kBeginning);
  const auto finding = at_home(home.by_leader(partitions));
  const auto ours = co_await finding;
  std::map<std::pair<std::int32_t, std::int32_t>, std::vector<Tail>> by_leaders;
  for (const auto& led : ours) {
    const auto theirs = co_await source.by_leader(led.second);
    for (const auto& [leader, its] : theirs)
      for (const TopicPartition& at : its)
        if (starts.contains(at) && ends.contains(at))
          by_leaders[{led.first, leader}].push_back(
              {at, topics.at(at.topic).source_id, starts.at(at), ends.at(at)});
  }
  for (auto& some : by_leaders) {
    const auto step = [&]() -> Task<> {
      auto link = co_await source.take_link(some.first.second);
      co_await check_tails_and_jobs(work_.home, some.first.first, *link, some.second);
      source.give_back(std::move(link));
    };
    const Task<> checking = step();
    const Outcome<> checked = co_await attempt(checking);
    for (const Tail& tail : some.second) {
      if (tail.finding == Tail::Finding::kAgrees) {
        open.erase(tail.at);
      } else if (tail.finding == Tail::Finding::kDiffers) {
        const Trouble trouble{states::kCutBack, difference_of(tail)};
        open.at(tail.at) = Problem(Code::kConflict, trouble.reason);
        const Task<> stopping = work_.stop_copy(tail.at.topic, tail.source_id, trouble, tail.at.partition);
        co_await stopping;
      } else if (tail.problem || !checked) {
        open.at(tail.at) = checked ? *tail.problem : checked.error();
      }
    }
  }
}

}  // namespace kontiki::mirror

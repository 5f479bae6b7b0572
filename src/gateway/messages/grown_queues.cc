#include "gateway/messages/grown_queues.h"

#include "broker/broker.h"
#include "broker/intake/unique_batch.h"
#include "broker/queue/known_tokens.h"

#include <fmt/format.h>

#include <deque>

namespace kontiki::gateway {
namespace {

using broker::KnownTokensCall;
using TokensResult = broker::CallResult<KnownTokensCall>;

constexpr std::size_t kTokenCallsAtOnce = 16;
constexpr std::int64_t kGrowthSettlesMs = partition::kAddTokenMs + 30'000;  // a leader may learn of it late

Task<TokensResult> call_for_tokens(LocalBroker& local, const TopicId& id, std::size_t number,
                                   const KnownTokensCall& asked) {
  return local.ask<TokensResult>(
      [id, number, call = asked](broker::Broker& broker, const Setter<TokensResult>& set) mutable {
        const metadata::Topic* queue = broker.shard(0).cluster().topic(id);
        if (queue == nullptr || number >= queue->partitions.size())
          return set(unexpected(broker::CallStatus::kBusy));
        call.partition = queue->partitions[number].log_id;
        broker::ask_leader(broker.shard(0), std::move(call), set);
      });
}

Task<KnownTokensCall::Answer> tokens_in_partition(Client& client, const TopicRef& queue, std::size_t number,
                                                  const KnownTokensCall& call) {
  auto step = [&]() -> Task<KnownTokensCall::Answer> {
    TokensResult result = co_await call_for_tokens(client.local_broker(), queue->topic_id, number, call);
    if (!result)
      co_await check(kafka::ErrorCode::kLeaderNotAvailable,
                     fmt::format("look for repeats in partition {} of the queue '{}'", number, *queue->name));
    co_return std::move(*result);
  };
  co_return co_await client.insist(step);
}

}  // namespace

std::int64_t GrownQueues::known_for_ms(const Routing& routing, std::int64_t now_ms) {
  if (first_used_ms_.size() >= kSettledMax) first_used_ms_.clear();
  return now_ms - first_used_ms_.try_emplace(routing, now_ms).first->second;
}

Task<PartitionsOfTokens> GrownQueues::find(Client& client, const TopicRef& queue,
                                           std::uint32_t partitioner_changes,
                                           const std::vector<std::string>& tokens) {
  PartitionsOfTokens found;
  if (tokens.empty()) co_return found;
  std::size_t searched = queue->partitions.size();
  const Routing routing(queue->topic_id, searched + partitioner_changes);
  KnownTokensCall call{.routing = static_cast<std::uint32_t>(routing.second)};
  std::int64_t age_ms = 0;
  if (partitioner_changes > 0) {
    age_ms = known_for_ms(routing, client.loop().now_us() / kMillisecondUs);
  } else {
    // The last partition is as old as the growth, so no earlier request has used it.
    --searched;
    const KnownTokensCall::Answer newest = co_await tokens_in_partition(client, queue, searched, call);
    age_ms = newest.age_ms;
  }
  if (age_ms > kGrowthSettlesMs) {
    if (settled_.size() >= kSettledMax) settled_.clear();
    settled_.insert(routing);
    co_return found;
  }
  for (const std::string& token : tokens) call.tokens.push_back(broker::intake::hash_of_id(as_bytes(token)));
  std::deque<Task<KnownTokensCall::Answer>> asking;
  for (std::size_t number = 0; number < searched; ++number, asking.pop_front()) {
    while (asking.size() < kTokenCallsAtOnce && number + asking.size() < searched)
      asking.push_back(tokens_in_partition(client, queue, number + asking.size(), call));
    const KnownTokensCall::Answer answer = co_await asking.front();
    for (const std::uint32_t place : answer.known)
      if (place < tokens.size()) found.emplace(tokens[place], static_cast<std::int32_t>(number));
  }
  co_return found;
}

}  // namespace kontiki::gateway

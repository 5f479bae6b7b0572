// Which coordinator a consumer group or a transactional id has, and how a handler asks it. The coordinators
// are the partitions of internal topics (metadata::kGroupsTopic, kTransactionsTopic); a name says which is
// its own.
#pragma once

#include "broker/replicas/coordinator_host.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/transaction_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/error.h"
#include "metadata/names.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::broker {

kafka::ErrorCode code_of(group::Error error);
// Of one of the request's parts; a refusal of the whole may come without them.
kafka::ErrorCode code_of(const group::ListAnswer& answer, std::size_t part);
inline constexpr std::int16_t kFencedSince = 2;  // of AddPartitionsToTxn, AddOffsetsToTxn and EndTxn
// `knows_fenced`: the version of the request has PRODUCER_FENCED; before, that was INVALID_PRODUCER_EPOCH.
kafka::ErrorCode code_of(transaction::Error error, bool knows_fenced = true);

// The raft log that coordinates, one of those of the internal topic; none while there are no coordinators.
std::optional<LogId> coordinator_of(const metadata::Cluster& cluster, std::string_view name,
                                    std::string_view internal_topic = metadata::kGroupsTopic);

// Creates the coordinators of the internal topic if there are none yet; `done` runs on the shard, at once or
// within a few seconds, whether that worked or not. `internal_topic`: a constant of metadata/names.h; it is
// kept.
void ensure_coordinators(ShardContext& shard, std::string_view internal_topic, env::Task done);

// Brings a request to the coordinator of `group`, if it is on this broker, and the answer home.
template <class Request>
void ask_coordinator(ShardContext& home, const std::string& group, Request request,
                     std::move_only_function<void(typename AnswerTo<Request>::type)> done) {
  using Answer = typename AnswerTo<Request>::type;
  Answer nobody;
  nobody.error = group::Error::kNotCoordinator;
  const auto id = coordinator_of(home.cluster(), group);
  if (!id) return done(std::move(nobody));
  home.to_shard(
      home.shard_of(*id), [from = home.number(), id = *id, request = std::move(request),
                           nobody = std::move(nobody), done = std::move(done)](ShardContext& at) mutable {
        auto back = [&at, from, done = std::move(done)](Answer answer) mutable {
          at.to_shard(from, [answer = std::move(answer), done = std::move(done)](ShardContext&) mutable {
            done(std::move(answer));
          });
        };
        CoordinatorHost* host = at.replicas().coordinator(id);
        if (host == nullptr) return back(std::move(nobody));
        host->ask(request, std::move(back));
      });
}

// Brings a request to the coordinator of its transactional id, if it is on this broker, and the answer home.
void ask_transactions(ShardContext& home, transaction::Request request, TransactionHost::Done done);

// Brings queries to their coordinators, and what they found home, in any order. Item has a member
// `coordinator` (LogId), and `group` (a name) if it is about one. `look` runs on the coordinator's shard:
// with the host and kNone once that is sure to say nothing stale, else with the reason why not, and perhaps
// no host. A coordinator makes sure once, however many items it has.
template <class Item, class Host = CoordinatorHost>
void query_coordinators(ShardContext& home, std::vector<Item> items,
                        void (*look)(const Host*, typename Host::Error, Item&),
                        std::move_only_function<void(std::vector<Item>)> done) {
  struct State {
    std::vector<Item> items;
    std::size_t open = 0;  // coordinators that have not answered
    std::move_only_function<void(std::vector<Item>)> done;
  };
  std::map<LogId, std::vector<Item>> by_coordinator;
  for (Item& item : items) by_coordinator[item.coordinator].push_back(std::move(item));
  if (by_coordinator.empty()) return done({});
  // Read and written at home only; elsewhere it is just carried along.
  auto state = std::make_shared<State>(State{{}, by_coordinator.size(), std::move(done)});
  for (auto& [id, part] : by_coordinator) {
    home.to_shard(home.shard_of(id), [state, look, from = home.number(), id,
                                      mine = std::move(part)](ShardContext& at) mutable {
      Host* host = dynamic_cast<Host*>(at.replicas().command_host(id));
      std::vector<std::string> groups;
      if constexpr (requires(Item& item) { item.group; })
        for (const Item& item : mine) groups.push_back(item.group);
      auto looked = [&at, host, look, from, all = std::move(state),
                     found = std::move(mine)](typename Host::Error error) mutable {
        for (Item& item : found) look(host, error, item);
        at.to_shard(from, [all = std::move(all), found = std::move(found)](ShardContext&) mutable {
          std::ranges::move(found, std::back_inserter(all->items));
          if (--all->open == 0) all->done(std::move(all->items));
        });
      };
      if (host == nullptr) return looked(Host::Error::kNotCoordinator);
      host->confirm(std::move(groups), std::move(looked));
    });
  }
}

}  // namespace kontiki::broker

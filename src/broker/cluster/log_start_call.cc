#include "broker/cluster/log_start_call.h"

#include "broker/replicas/partition_host.h"

#include <memory>
#include <utility>

namespace kontiki::broker {

void serve(ShardContext& at, const LogStartCall& call, CallDone<LogStartCall> done) {
  const PartitionHost* host = at.is_stopped() ? nullptr : at.host(call.partition);
  if (host == nullptr || !host->serves()) return done(unexpected(CallStatus::kNotLeader));
  done(LogStartCall::Answer{host->log_start()});
}

void ask_leaders_for_starts(ShardContext& home, const std::set<TopicPartition>& partitions,
                            std::function<void(const LogStarts&)> done) {
  if (partitions.empty()) return;
  struct Round {
    LogStarts starts;
    std::size_t open = 0;
    std::function<void(const LogStarts&)> done;
  };
  const auto round = std::make_shared<Round>(Round{{}, 0, std::move(done)});
  for (const TopicPartition& name : partitions) {
    const metadata::Topic* topic = home.cluster().topic(name.topic);
    const auto number = static_cast<std::size_t>(name.partition);
    if (topic == nullptr || number >= topic->partitions.size()) continue;
    ++round->open;
    ask_leader(home, LogStartCall{topic->partitions[number].log_id},
               [round, name](const CallResult<LogStartCall>& answer) {
                 if (answer) round->starts.emplace(name, answer->start);
                 if (--round->open == 0) round->done(round->starts);
               });
  }
}

}  // namespace kontiki::broker

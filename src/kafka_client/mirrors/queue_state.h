// All state of a queue, and the way in which each kind gets into a backup and into a mirror's copy. Both work from this
// table. See docs/design/backup.md. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/describe_ties.h"
#include "kafka/messages/job_facts.h"
#include "kafka_client/client.h"

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::kafka_client {

enum class Carrier : std::uint8_t {
  kTopic,       // with the records and settings, as for any topic
  kUnfinished,  // the pages of ListUnfinished and ListDelayed
  kEarlyFacts,  // as kFacts, but they are read before the unfinished jobs
  kFacts,       // the pages of ListFacts, whose kind is the name
  kSchedules,   // ListSchedules
  kTies,        // DescribeTies
  kNone,        // it has no meaning in another cluster
};

struct QueueState {
  std::string_view name;
  Carrier carrier;
  std::string_view members;  // that store it. A test fails for a stored member that no row has
};
std::span<const QueueState> queue_states();
bool is_batch_kind(std::string_view kind);
// They are in the order in which they are carried.
std::vector<std::string> fact_kinds(Carrier carrier = Carrier::kFacts);

// Only Kontiki serves these two. A broker that knows no steps has no facts of their kinds.
Task<kafka::ListFactsResponse> list_facts(Client& client, const kafka::ListFactsRequest& request);
using TiesByTopic = std::map<std::string, kafka::TopicTies>;
Task<TiesByTopic> describe_ties(Client& client, const std::vector<std::string>& topics);

}  // namespace kontiki::kafka_client

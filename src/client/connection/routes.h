// Routes: the brokers of a cluster, the leaders of its partitions, and a lasting connection to each broker.
// Owned by one command, whose thread it blocks. The Client must outlive it.
#pragma once

#include "client/connection/client.h"
#include "client/connection/raw_call.h"
#include "client/terminal/shared.h"
#include "kafka/error.h"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace kontiki::client {

std::set<TopicPartition> all_partitions(const TopicInfo& topic);

using remote::CoordinatorOf;

// The error code of an answer. None: the broker did not answer.
using Answered = std::optional<kafka::ErrorCode>;

class Routes {
 public:
  // `err` shows on a terminal that the command waits.
  explicit Routes(Client& client, std::FILE* err = stderr) : client_(client), err_(err) {}

  Client& client() { return client_; }
  // Loads the brokers and the leaders of all topics, or of one.
  Outcome<void> load();
  Outcome<void> load(const std::string& topic);
  const ClusterInfo& cluster() const { return cluster_; }
  const TopicInfo* topic(const std::string& name) const;            // null: not loaded
  const BrokerInfo* leader(const TopicPartition& partition) const;  // null: none

  RawConnection& to(const BrokerInfo& broker);

  // Repeats `attempt` for up to 15 s while it gets no answer or an error that passes, as during an election.
  Outcome<void> insist(const std::string& what, const std::function<Answered()>& attempt);
  using BrokerAttempt = std::function<Answered(const BrokerInfo&)>;
  Outcome<void> at_coordinator(CoordinatorOf kind, const std::string& key, const std::string& what,
                               const BrokerAttempt& attempt);
  // Starts again with the first broker if one of them fails.
  Outcome<void> at_every_broker(const std::string& what, const BrokerAttempt& attempt);
  Outcome<void> at_any_broker(const std::string& what, const BrokerAttempt& attempt);

  // The highest version of a request that the brokers serve; -1 if they serve none.
  Outcome<std::int16_t> version_max(kafka::ApiKey key);

 private:
  Answered first_answer(const BrokerAttempt& attempt);

  Client& client_;
  std::FILE* err_;
  ClusterInfo cluster_;
  std::optional<BrokerInfo> answered_last_;
  std::map<std::string, RawConnection> connections_;  // by address
};

}  // namespace kontiki::client

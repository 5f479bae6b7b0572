// Client: the Kafka client of one Identity. The gateway does all its work through it, so access rules, limits and
// durability are those of any Kafka client. Owned by Clients, and shared with the requests that use it.
#pragma once

#include "gateway/cluster/applied_topics.h"
#include "gateway/cluster/imports.h"
#include "kafka_client/client.h"
#include "metadata/settings/topic_configs.h"

#include <map>
#include <memory>
#include <optional>
#include <string>

namespace kontiki::gateway {

class Clients;

class Client : public kafka_client::Client {
 public:
  Client(Clients& clients, const Identity& identity);

  const Identity& identity() const { return identity_; }
  LocalBroker& local_broker() const { return broker_; }
  AppliedTopics& applied_topics() const { return applied_topics_; }
  Task<bool> is_user_deleted();
  // A request must see each change that was answered before it, also through another gateway.
  void forget_topics_after_change();

 private:
  LocalBroker& broker_;
  AppliedTopics& applied_topics_;
  const Identity identity_;
  std::uint64_t metadata_changes_ = 0;
};
using ClientRef = std::shared_ptr<Client>;

Task<AppliedTopic> applied_topic(Client& client, const std::string& name);

struct TopicToWrite {
  TopicRef topic;
  std::optional<metadata::TopicSettings> settings;  // this and the next are as in AppliedTopic
  std::uint32_t level = 0;
};
// It creates the topic where the broker does so on first use. A client remembers a topic for a moment, so it asks again if this
// broker knows of other partitions, of a newer topic of this name, or of none.
Task<TopicToWrite> topic_to_write(Client& client, const std::string& name);
// It creates no topic whose name is a slip for that of a queue.
Task<TopicRef> found_or_created_topic(Client& client, const std::string& name);

// All clients of a gateway. A client that is not used for a minute goes, with its connections.
class Clients {
 public:
  Clients(const Loop& loop, LocalBroker& broker, Budget& answers, std::size_t links_max)
      : loop_(loop), broker_(broker), answers_(answers), links_max_(links_max) {}
  ~Clients() { loop_.executor.cancel(timer_); }

  ClientRef of(const Identity& identity);
  bool has(const Identity& identity) const { return all_.contains(identity); }

 private:
  friend class Client;
  class LocalDialer;
  void sweep();

  const Loop& loop_;
  LocalBroker& broker_;
  Budget& answers_;
  const std::size_t links_max_;
  std::size_t links_ = 0;
  AppliedTopics applied_topics_{broker_};
  std::map<Identity, ClientRef> all_;
  env::TimerId timer_ = env::TimerId::kNone;  // set while there are clients
};

}  // namespace kontiki::gateway

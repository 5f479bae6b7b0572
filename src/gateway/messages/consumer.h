// Consumer: a consumer instance of the REST Proxy's v2. With a subscription it is a member of its group by KIP-848, and
// sends its heartbeats between the requests of its HTTP client, too. It lives in the memory of one broker.
//
// One request uses it at a time. Its own upkeep runs beside that.
#pragma once

#include "gateway/cluster/clients.h"
#include "gateway/cluster/topic_pattern.h"
#include "gateway/messages/embedded.h"
#include "gateway/messages/unsent_polls.h"
#include "http/exchange.h"
#include "kafka_client/reader.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::gateway {

class Consumer {
 public:
  struct Settings {
    std::string group;
    Embedded format = Embedded::kBinary;
    std::optional<std::int64_t> reset =
        kEnd;  // where it begins without a committed offset; none: that is an error
    bool commits_by_itself = true;
    std::int64_t commit_ms = 5000;  // between two such commits
    std::int64_t wait_ms = 1000;
    std::int64_t records_max = INT32_MAX;  // of a poll
    Isolation isolation = Isolation::kCommitted;
  };
  struct Subscription {
    std::vector<std::string> topics;
    std::string pattern;
    bool empty() const { return topics.empty() && pattern.empty(); }
  };
  static constexpr std::int64_t kIdleUs = 5 * kMinuteUs;

  // `expired` runs once it has left its group after kIdleUs without a request, or because its user is deleted. It must
  // not destroy it at once.
  Consumer(ClientRef client, Settings settings, env::Task expired);

  // Waits until no other request uses the consumer; it is free again when the result is destroyed.
  Task<std::shared_ptr<void>> take_turn();
  const Settings& settings() const { return settings_; }
  const Subscription& subscription() const { return subscription_; }
  const std::set<TopicPartition>& assigned() const { return assigned_; }

  Task<> subscribe(const Subscription& subscription);
  Task<> assign(const std::vector<TopicPartition>& partitions);
  Task<> unsubscribe();
  Outcome<> seek(const Offsets& offsets);
  // A JSON array of records. It has `bytes_max` of keys and values, or one record. A poll that is cancelled takes none.
  // The records count as consumed once `exchange` has sent them.
  Task<std::string> poll(std::int64_t wait_us, std::size_t bytes_max, http::Exchange exchange);
  Task<> commit_positions();
  Task<> commit_offsets(const GroupOffsets& offsets);

 private:
  Task<> keep_up(env::Task expired);
  Task<> heartbeat();
  Task<> take_assignment(const std::map<Uuid, std::vector<std::int32_t>>& assignment);
  void set_assigned(std::set<TopicPartition> partitions);
  GroupOffsets moved_positions();
  Task<> find_positions();
  Outcome<std::string> hand_out(const records::FetchedRecords& fetched, std::size_t bytes_max);

  const ClientRef client_;
  const Settings settings_;
  Subscription subscription_;
  TopicPattern pattern_;
  Member member_;
  std::map<Uuid, std::vector<std::int32_t>> owned_;  // the assignment as the coordinator names it
  std::set<TopicPartition> assigned_;
  Reader reader_;  // Invariant: it has positions in assigned partitions only
  UnsentPolls unsent_;
  Offsets committed_;               // by this consumer
  std::optional<Problem> trouble_;  // of the upkeep; the next poll reports it
  Outcome<> may_be_member_;         // by the latest heartbeat; no poll reads while a rule forbids it
  std::size_t turns_ = 0;
  std::size_t heartbeats_ = 0;  // under way, leaving included
  Signal freed_;
  std::int64_t used_us_;
  Task<> upkeep_;
};

}  // namespace kontiki::gateway

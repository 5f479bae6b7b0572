// ShareMember: a simulated member of a share group: finds the coordinator, joins, and reads what it is assigned
// from the leaders, one request at a time. What it gets it accepts, releases, rejects, renews or forgets. Now and
// then it ends a session, or begins again under another name and leaves its records locked. Reports everything.
// Owned by the run; lives on a client node.
#pragma once

#include "kafka/error.h"
#include "kafka/messages/share_acknowledge.h"
#include "kafka/messages/share_fetch.h"
#include "sim/check/watch.h"
#include "sim/clients/job_taker.h"
#include "sim/clients/kafka_client.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::sim {

class ShareMember {
 public:
  struct Options {
    int number = 0;
    std::string group;
    std::vector<std::string> topics;
    std::int64_t pause_us = 100'000;     // between two requests, about
    std::string read_last = {};          // of this topic, it reads only partition 0 until finish()
    bool has_second_connection = false;  // to each broker, for its acknowledgements
    bool rejects_first = false;          // the record at offset 0
    bool has_taker = false;              // a JobTaker competes with it
    std::int64_t waits_every = 0;        // it always releases one record of so many
  };
  static bool waits(std::int64_t offset, std::int64_t every) { return every > 0 && offset % every == 1; }

  ShareMember(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
              Options options);

  void begin();
  // From now on the member accepts every record, and hurries.
  void finish();
  std::string state() const;

 private:
  using Request = kafka::ShareFetchRequest;
  using Response = kafka::ShareFetchResponse;
  struct Word {  // of one record
    std::int64_t offset = 0;
    std::int8_t type = 1;
  };
  struct Session {  // with one broker
    std::int32_t epoch = 0;
    std::set<PartitionKey> partitions;
    std::map<PartitionKey, std::vector<Word>> words;  // to be sent, rising
  };

  void next();
  void act();
  void beat();
  void fetch(std::int32_t broker);
  void answered(std::int32_t broker, const Request& request, ShareHistory::Moment asked,
                std::optional<Response> response);
  // Sends the words of the session in a request of their own, on the second connection.
  void acknowledge(std::int32_t broker, Session& session);
  void acknowledged(std::int32_t broker, const std::optional<kafka::ShareAcknowledgeResponse>& response);
  template <class Partition>
  void say(const PartitionKey& key, const std::vector<Word>& words, Partition& partition);
  using Words = std::map<PartitionKey, std::vector<Word>>;
  // Takes the words of this partition out of `said`.
  void hear(Words& said, const PartitionKey& key, kafka::ErrorCode error,
            const std::optional<std::string>& message);
  void expect_all_heard(const Words& said);
  bool puts_off(const PartitionKey& key) const;
  void take(Session& session, const PartitionKey& key, const Response::Partition& got,
            ShareHistory::Moment asked);
  void start_over();
  std::string who() const { return "share member " + std::to_string(options_.number); }

  KafkaClient client_;
  Watch& watch_;
  const Options options_;
  std::string id_;
  std::int32_t epoch_ = 0;  // in the group
  int lives_ = 0;
  std::optional<std::int32_t> coordinator_;
  std::optional<std::int32_t> served_by_;  // the broker whose last answer had records
  std::int64_t beat_us_ = 0;               // when the next heartbeat is due
  std::vector<PartitionKey> assigned_;
  std::map<std::int32_t, Session> sessions_;  // by broker
  bool finishing_ = false;
  std::optional<JobTaker> taker_;
};

}  // namespace kontiki::sim

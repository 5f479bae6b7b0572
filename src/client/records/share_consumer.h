// ShareConsumer: a member of a share group that reads one topic (KIP-932). It speaks the protocol itself, because Debian's
// librdkafka has no share consumer. Owned by one command, whose thread it blocks.
#pragma once

#include "base/uuid.h"
#include "client/connection/client.h"
#include "client/connection/routes.h"
#include "client/requests/offsets.h"
#include "client/terminal/shared.h"
#include "client/terminal/times.h"
#include "kafka/messages/share_fetch.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::client {

enum class Verdict : std::int8_t { kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4 };  // acknowledge types

// The records of one partition that this member has locked.
struct Acquired {
  TopicPartition from;
  std::vector<kafka::ShareFetchResponse::AcquiredRecords> ranges;
  Slice batches;

  int delivery_count(std::int64_t offset) const;  // 0: this offset is not acquired
};

class ShareConsumer {
 public:
  ShareConsumer(Routes& routes, std::string group, std::string topic);
  // Leaves the group. The brokers release the records that are not acknowledged.
  ~ShareConsumer();
  ShareConsumer(const ShareConsumer&) = delete;
  ShareConsumer& operator=(const ShareConsumer&) = delete;

  // Joins the group or sends a heartbeat, if that is due. A coordinator that does not answer is no failure.
  Outcome<void> stay_member();
  // Asks the leaders in turn until one has records. Returns none after a short wait, also while brokers are down.
  Outcome<std::vector<Acquired>> acquire(std::int32_t count_max);
  // A failure means that the records may be delivered again.
  Outcome<void> acknowledge(const Acquired& acquired, OffsetRange offsets, Verdict verdict);
  std::chrono::milliseconds lock_duration() const { return lock_duration_; }

 private:
  struct Session {
    BrokerInfo broker;
    std::int32_t epoch = 0;         // 0: not open
    std::set<std::int32_t> wanted;  // assigned to this member and led by this broker
    std::set<std::int32_t> known;   // in the broker's copy of the session
    bool had_records = true;        // in its latest answer

    // Call with the result of every request.
    void advance(bool is_alive);
  };

  Answered heartbeat(const BrokerInfo& coordinator);
  Outcome<void> find_leaders();
  Outcome<std::vector<Acquired>> fetch(Session& session, std::int32_t count_max, std::int32_t wait_ms);
  Answered send_verdict(Session& session, const Acquired& acquired, OffsetRange offsets, Verdict verdict);

  Routes& routes_;
  const std::string group_;
  const std::string topic_;
  const std::string member_id_;

  std::optional<BrokerInfo> coordinator_;
  std::int32_t member_epoch_ = 0;  // 0: not joined
  SteadyClock::time_point heartbeat_due_;
  Uuid topic_id_;
  std::vector<std::int32_t> assigned_;
  bool are_leaders_stale_ = true;
  std::map<std::int32_t, Session> sessions_;  // by broker
  std::int32_t asked_last_ = -1;              // broker
  std::chrono::milliseconds lock_duration_{30'000};
};

}  // namespace kontiki::client

// Refusals: tells the operator of the bounds that turn clients away, by lines of the log at a limited rate and by a finding.
// docs/design/health.md lists all bounds. Owned by the ShardContext, used on its shard.
#pragma once

#include "base/rate_limit.h"
#include "broker/shard/deadlines.h"
#include "env/clock.h"
#include "kafka/error.h"
#include "model/finding.h"

#include <cstdint>
#include <map>

namespace kontiki::broker {

enum class Bound : std::uint8_t {  // each has a row in refusals.cc
  kConnections,
  kOpenFiles,
  kConnectionsOfHost,
  kProduceQueue,
  kOpenTransactions,
  kMetadataChanges,
  kGroupSize,
  kGroupOffsets,
  kShareSessions,
  kCapacity,
};

class Refusals {
 public:
  // The finding ends so long after the last refusal.
  static constexpr std::int64_t kShownUs = 60'000'000;

  Refusals(NodeId self, const env::Clock& clock, Deadlines& deadlines, Findings& findings)
      : self_(self), clock_(clock), deadlines_(deadlines), findings_(findings) {}

  void note(Bound bound);
  // Some errors of Kafka's protocol are given only at a bound.
  void note_error(kafka::ErrorCode error);
  // Whether the log may name one more client that has lost its connection or its request.
  bool may_name_client() { return clients_.allows(clock_.monotonic_us()); }

 private:
  struct Reached {
    std::int64_t last_us = 0;
    std::uint64_t untold = 0;  // refusals since the last line
    RateLimit lines;
  };
  void show();
  void expire_later();

  const NodeId self_;
  const env::Clock& clock_;
  Deadlines& deadlines_;
  Findings& findings_;
  std::map<Bound, Reached> reached_;  // Invariant: a deadline is set unless it is empty
  RateLimit clients_{1'000'000, 200};
};

}  // namespace kontiki::broker

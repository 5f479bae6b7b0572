// ExpiryLimits: how far one replica's clock, settings and state let retention go. A value that needs no clock to be compared, so
// the replicas can vote with it. See docs/design/storage.md.
#pragma once

#include "model/configuration.h"
#include "model/ids.h"
#include "storage/store_types.h"

#include <cstdint>
#include <map>

namespace kontiki::multiraft {

// The default lets nothing go.
struct ExpiryLimits {
  // Records with earlier timestamps have expired.
  std::int64_t expired_before_ms = 0;
  // Finished records with earlier timestamps have expired, too.
  std::int64_t finished_before_ms = 0;
  // The log may be cut to this size. A negative size is no limit.
  std::int64_t bytes = -1;
  // The records from here on stay.
  Offset keep_from{0};

  static ExpiryLimits of(const storage::Retention& retention, std::int64_t wall_ms);
  // Each limit of the result goes as far as a majority of the voters would. A voter without an answer lets nothing go.
  static ExpiryLimits of_majority(const Configuration& members,
                                  const std::map<NodeId, ExpiryLimits>& answers);
  // The result takes only what both `retention` and these limits would take at this time.
  storage::Retention narrow(storage::Retention retention, std::int64_t wall_ms) const;

  bool is_valid() const {
    return expired_before_ms >= 0 && finished_before_ms >= 0 && keep_from >= Offset(0);
  }
  friend bool operator==(const ExpiryLimits&, const ExpiryLimits&) = default;
};

}  // namespace kontiki::multiraft

// What becomes of acquired records: their member acknowledges them, or gives them up. These functions change
// nothing; what they return is a change to be proposed.
#pragma once

#include "base/result.h"
#include "model/ids.h"
#include "share/settings.h"
#include "share/window.h"
#include "share/worker_result.h"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::share {

enum class AcknowledgeType : std::int8_t {  // Kafka's numbers
  kGap = 0,                                 // there is no record
  kAccept = 1,
  kRelease = 2,  // to be delivered again
  kReject = 3,   // never to be delivered again
  kRenew = 4,    // still at work
};

struct Acknowledgement {
  Offset first;
  Offset last;
  std::vector<std::int8_t> types;  // one for all, or one for each offset; as the client wrote them
};

enum class AcknowledgeError : std::uint8_t {
  kInvalidRequest,      // out of order, of an unknown type, or beyond what was ever acquired
  kInvalidRecordState,  // the member has not acquired it, or not any more
};
struct AcknowledgeRefusal {
  AcknowledgeError error;
  std::string message;  // for people
};

struct Acknowledged {
  struct Renewal {
    Offset first;
    Offset last;
    friend bool operator==(const Renewal&, const Renewal&) = default;
  };
  std::vector<Part> parts;        // empty: nothing to propose
  std::vector<Renewal> renewals;  // the leader's affair: Leader::renew
  // How many records, by AcknowledgeType.
  std::int64_t records[5] = {};
};

// All of them, or none if one is refused. Records below `log_start` are gone, and what is said of them is
// right. `renews`: the request may renew locks.
Result<Acknowledged, AcknowledgeRefusal> acknowledge(const Window& window, std::string_view member,
                                                     std::span<const Acknowledgement> acknowledgements,
                                                     const Settings& settings, Offset log_start, bool renews);

// The renewed records as parts that acquire them again. Their member holds them.
std::vector<Part> renewed(const Window& window, std::span<const Acknowledged::Renewal> renewals);
// The back-offs whose end the log does not know, with the rest of their waits. The window is the leader's.
std::vector<Part> undated_back_offs(const Window& window, std::int64_t now_ms);

// The records from `first` to the result, which is `last` at most, are all children or all none.
// archived() and accepted() require that of their records.
Offset alike_until(Offset first, Offset last, const Settings& settings);
// These records are never delivered again: they become dead letters if the group has those. A letter gets
// the worker's `reason` as UTF-8, cut to kReasonBytesMax.
Part archived(Offset first, Offset last, std::int16_t deliveries, Cause cause, const Settings& settings,
              std::string_view reason = {});
// These records are finished, or wait for the move of their result if the group keeps results.
Part accepted(Offset first, Offset last, std::int16_t deliveries, const Settings& settings,
              ResultKind kind = ResultKind::kNull, std::string_view text = {});
// By the group's limit. Never, if that is negative.
bool is_last_try(std::int16_t deliveries, const Settings& settings);
// The group's limit, or the job's own if that is higher.
std::int32_t tries_of(Offset job, const Settings& settings);
// These records back off, or are available again.
Part awaiting_retry(Offset first, Offset last, std::int16_t deliveries, const Settings& settings);
// The same, or they are archived after their last try. They all have the tries of the first one.
Part released(Offset first, Offset last, std::int16_t deliveries, const Settings& settings);
// Like released(), for records whose tries may differ.
void append_released(std::vector<Part>& parts, Offset first, Offset last, std::int16_t deliveries,
                     const Settings& settings);
// Releases all that the member holds, and all that the takes hold whose tether it is.
std::vector<Part> give_up(const Window& window, std::string_view member, const Settings& settings);
// Likewise, what is held by locks that have ended by `now_ms`. Records whose back-off has ended become available.
std::vector<Part> expire(const Window& window, std::int64_t now_ms, const Settings& settings);
// Records that wait for a dead letter after their last try become available, if the group has no dead letters any more
// and allows further tries now. Children stay, since their parents may have their ends.
std::vector<Part> reprieve(const Window& window, const Settings& settings);

}  // namespace kontiki::share

// Settings: what a share group may be told about the delivery of its records, by the names and defaults of
// Kafka's settings. A value. They are read at each use, so a change holds from the next request on.
#pragma once

#include <cstdint>

namespace kontiki::share {

class OffsetSet;
class OwnTries;

struct Settings {
  std::int32_t record_lock_duration_ms = 30'000;   // share.record.lock.duration.ms
  std::int32_t delivery_count_limit = 5;           // share.delivery.count.limit
  std::int32_t partition_max_record_locks = 2000;  // share.partition.max.record.locks, of one member here
  bool renew_acknowledge_enable = true;            // share.renew.acknowledge.enable
  bool has_dead_letters = false;                   // errors.deadletterqueue.topic.name is set
  std::int32_t backoff_ms = 0;                     // after the first failed delivery; 0: no back-off
  std::int32_t backoff_max_ms = 0;
  bool backoff_doubles = false;      // with each further one
  bool backoff_reaches_max = false;  // before the last delivery, as in a queue
  std::int64_t accepted_ms = 0;      // since 1970: the date of results. 0: the group keeps none
  bool lacks_room = false;           // for long results
  // Acceptances set Part::is_accepted.
  bool names_acceptances = false;
  bool keeps_null = true;               // a job without a result gets a record, too
  const OwnTries* own_tries = nullptr;  // null: no job has more tries than delivery_count_limit
  // A parent needs the result or the error of these jobs, so they become archiving in any case. Null: there are none.
  const OffsetSet* children = nullptr;
  // This is the date of their results, in ms since 1970.
  std::int64_t children_ms = 0;
  friend bool operator==(const Settings&, const Settings&) = default;
};

}  // namespace kontiki::share

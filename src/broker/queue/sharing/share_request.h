// The request of a member to one partition, and its answer. Values.
#pragma once

#include "base/slice.h"
#include "broker/log/read_place.h"
#include "kafka/error.h"
#include "model/taker.h"
#include "share/acknowledgement.h"
#include "share/verdict.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

// One request of a share group's member to one partition.
struct ShareRequest {
  static constexpr std::int64_t kNoSession = -1;

  std::string group = {};
  std::string member = {};
  Taker taker = {};
  std::int64_t session = kNoSession;  // its number; that of a later session is larger
  std::vector<share::Acknowledgement> acknowledgements = {};
  bool renews = false;           // some of them may
  std::int64_t records_max = 0;  // that it would take; 0: none, it does not begin to read here either
  std::size_t bytes_max = 0;     // each further batch must fit whole
  bool is_first = true;          // of a member's partitions: one batch may be larger than bytes_max
  std::optional<std::int32_t> lock_ms = {};  // none: as the settings say
  bool several_of_a_key = false;             // of an ordered group: several of a key at once
  bool isolates_suspects = true;             // as of share::Choice
  bool only_looks = false;                   // it acquires nothing; see Acquirer::has_jobs()
  std::int64_t prefetch = 0;                 // the last so many of records_max would wait in the worker

  // The part of records_max that any job may fill.
  std::int64_t slots() const { return std::max<std::int64_t>(records_max - prefetch, 0); }
};

struct ShareAnswer {
  bool is_passed_on = false;  // another broker leads, and has taken the acknowledgements
  kafka::ErrorCode acknowledge_error = kafka::ErrorCode::kNone;
  std::string acknowledge_message = {};
  std::vector<Slice> batches = {};  // with other records among them
  std::size_t cut_batches = 0;      // the first ones are cut down to the acquired records already
  std::vector<share::Part> acquired = {};
  std::int32_t tries = 0;  // this and the next two are the rules under which they were acquired
  bool has_priorities = false;
  bool grants_own_tries = false;
  // The partition has children, whose parents need their results.
  bool has_children = false;
  // See share::suspects_among().
  std::optional<std::vector<std::int64_t>> suspects = {};
  // These of a take's jobs have steps. They rise.
  std::vector<std::int64_t> with_steps = {};
  // These are the encoded steps of some of those jobs.
  std::vector<std::pair<std::int64_t, Slice>> steps = {};
  bool has_jobs = false;  // for a request without a session that got none: it should ask again
  bool is_over_limit =
      false;                // there are records, and the group may lock no more: see share::Groups::room_of()
  bool is_damaged = false;  // it has no records, because the next ones await their repair
  std::int32_t lock_ms = 0;      // of the acquired records
  bool allows_prefetch = false;  // the rules of the queue do
  bool ends_prefetch = false;    // see share::Acquisition::ends_prefetch()
};

// A request that waits for records is served once: by the first partition that has a new batch for it, or by its own
// run. The one that sets this flag first does it. All of them read and set it on the same shard.
using ShareClaim = std::shared_ptr<bool>;

// The part of the result that is known before the commit.
struct ShareDecision {
  std::int64_t records = 0;
  std::size_t bytes = 0;
  std::optional<ReadPlace> pending = {};  // only the disk has the next records: await them and ask again
  bool lacks_start = false;               // the group has not begun here: await_start() and ask again
  bool is_damaged = false;                // the next records await their repair
  bool ends_prefetch = false;             // as in the answer
};

// Each runs when the decision is committed. That may be at once, or while the partition's log applies.
using ShareCommitted = std::move_only_function<void(kafka::ErrorCode)>;
using ShareDone = std::move_only_function<void(kafka::ErrorCode, ShareAnswer)>;
using RuledDone = std::move_only_function<void(kafka::ErrorCode, std::vector<share::Ruling>)>;

}  // namespace kontiki::broker

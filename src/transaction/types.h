// The nouns of transactions: the producer of a transactional id with its newest transaction, requests and
// answers, and the one closed list of errors. Values. See docs/design/groups.md.
#pragma once

#include "base/strong_id.h"
#include "model/ids.h"
#include "model/transaction.h"

#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <variant>

namespace kontiki::transaction {

inline constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();
// Producers get epochs below it, so that there is one more to fence each of them.
inline constexpr std::int16_t kEpochMax = std::numeric_limits<std::int16_t>::max();

// Kafka's states, by Kafka's names (to_string). Values are part of logs and snapshots: never renumber.
enum class State : std::uint8_t {
  kEmpty = 1,          // no transaction yet
  kOngoing = 2,        // open
  kPrepareCommit = 3,  // decided; the participants are being told
  kPrepareAbort = 4,
  kCompleteCommit = 5,  // they have been told
  kCompleteAbort = 6,
};
const char* to_string(State state);
inline bool is_decided(State state) {
  return state == State::kPrepareCommit || state == State::kPrepareAbort;
}

// Named after Kafka's errors; the broker maps them one to one.
enum class Error : std::uint8_t {
  kNone,
  kCoordinatorLoadInProgress,
  kNotCoordinator,
  kInvalidTxnState,
  kInvalidProducerIdMapping,
  kConcurrentTransactions,
  kProducerFenced,
  kPolicyViolation,
};

// A decided end of a transaction, and the participants that have to log it.
struct Ending {
  TransactionEvent event;  // without the coordinator's epoch
  std::set<LogId> participants;
  friend bool operator==(const Ending&, const Ending&) = default;
};

struct Transaction {
  ProducerId producer = kNoProducer;
  std::int16_t epoch = -1;
  // What the producer had before, while it may not have heard of the above.
  ProducerId last_producer = kNoProducer;
  std::int16_t last_epoch = -1;
  std::int32_t timeout_ms = 0;
  State state = State::kEmpty;
  std::uint64_t number = 0;      // of the newest transaction; 0: there was none
  std::set<LogId> participants;  // of it, until it is complete
  std::int64_t begin_ms = -1;    // of it, by the wall clock
  std::int64_t change_ms = 0;    // of all this, likewise
  // Since level 5:
  bool is_version2 = false;  // a request of version 2 (KIP-890) was part of the newest transaction
  // A decided end that the fields above do not describe: the producer id is new, or the transaction is reserved.
  std::optional<Ending> earlier = {};
  friend bool operator==(const Transaction&, const Transaction&) = default;
};
// The end that some participants may lack; none if all are known to have the last one.
std::optional<Ending> ending_of(const Transaction& transaction);

// ---- requests; `id` is the transactional id ----

// A producer begins, or wants a new epoch.
struct InitRequest {
  std::string id;
  std::int32_t timeout_ms = 0;
  ProducerId producer = kNoProducer;  // that it has already, with the epoch; kNoProducer: none
  std::int16_t epoch = -1;
  ProducerId fresh = kNoProducer;  // that nobody ever had, in case one is needed
  std::int16_t first_epoch = 0;    // for a transactional id that is new
};
// These take part in the producer's transaction, which begins with the first of them.
struct AddRequest {
  // How the participants get the beginning.
  enum class Way : std::uint8_t {
    kBeforeAnswer,  // the answer waits until they have logged it
    kInAnswer,      // each asks for it at its first batch, so that one flush serves both
    kCheck,         // as kInAnswer, but adds nothing: kInvalidTxnState unless all take part already
  };
  std::string id;
  ProducerId producer = kNoProducer;
  std::int16_t epoch = -1;
  std::set<LogId> participants;
  Way way = Way::kBeforeAnswer;
  bool is_version2 = false;
};
struct EndRequest {
  std::string id;
  ProducerId producer = kNoProducer;
  std::int16_t epoch = -1;
  bool commits = false;
  bool is_version2 = false;        // the end raises the epoch
  ProducerId fresh = kNoProducer;  // as in InitRequest; version 2 needs one with the last epoch
  bool may_reserve = false;        // reservation.h
};
using Request = std::variant<InitRequest, AddRequest, EndRequest>;
const std::string& id_of(const Request& request);

// Names a request that waits for its answer; the broker's to choose, each once.
using RequestToken = StrongId<struct TransactionRequestTag, std::uint64_t>;
struct Answer {
  RequestToken token;
  Error error = Error::kNone;
  // It follows from what was known, and nothing was written for it: a coordinator that was replaced may know
  // less.
  bool is_old_news = false;
  ProducerId producer = kNoProducer;  // to an InitRequest or an EndRequest
  std::int16_t epoch = -1;
  TransactionEvent beginning = {};  // to an AddRequest
};

}  // namespace kontiki::transaction

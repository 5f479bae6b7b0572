// UniqueIds: the ids of the jobs that a queue has stored lately, by which its leader recognises a repeat. A plain value, a
// function of the log; part of Uniqueness. Design: docs/design/jobs.md. Encoding: docs/format/partition-snapshot.md.
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

namespace kontiki::partition {

inline constexpr std::size_t kUniqueIdsMax = 1'000'000;  // beyond, Produce refuses new ids
inline constexpr std::size_t kAddTokensMax = 1'000'000;  // beyond, the oldest is forgotten
inline constexpr std::int64_t kAddTokenMs = 120'000;

// The first 16 bytes of the SHA-256 of an id.
struct IdHash {
  std::uint64_t first = 0;
  std::uint64_t second = 0;
  friend bool operator==(const IdHash&, const IdHash&) = default;
  struct Bucket {
    std::size_t operator()(const IdHash& id) const noexcept { return id.first; }
  };
};

using IdOffsets = std::unordered_map<IdHash, Offset, IdHash::Bucket>;
// A table keeps the buckets of its largest size, and the broker's budget counts only the ids.
inline void release_spare_buckets(IdOffsets& ids) {
  constexpr std::size_t kSpareBuckets = 16'384;
  if (ids.bucket_count() > 16 * ids.size() + kSpareBuckets) ids.rehash(0);
}

// For how long an id stays taken.
enum class IdRule : std::uint8_t {  // never renumber
  kForTime = 0,
  kUntilFinished = 1,
  kUntilStarted = 2,
  kToken = 3,  // of an add: for kAddTokenMs
};
inline bool is_until(IdRule rule) {
  return rule == IdRule::kUntilFinished || rule == IdRule::kUntilStarted;
}

struct KeptId {
  Offset offset{0};
  IdHash hash = {};
  IdRule rule = IdRule::kForTime;
  std::int64_t at_ms = 0;                // the arrival of its job, since 1970; 0 if the rule is_until()
  ProducerId transaction = kNoProducer;  // whose open transaction has the job
  friend bool operator==(const KeptId&, const KeptId&) = default;
};

// A command: what the leader has made of one batch of a producer.
struct UniqueJobs {
  struct Id {
    IdHash hash = {};
    std::int32_t place = 0;  // of its record in the stored batch
    friend bool operator==(const Id&, const Id&) = default;
  };
  struct More {
    IdRule rule = IdRule::kForTime;  // of `ids`
    std::string group = {};          // the queue's own, if the rule is_until()
    Offset free_below{0};            // retention has taken the jobs before it
    Offset forget_tokens_below{0};
    std::vector<Id> tokens = {};  // by rising place
    friend bool operator==(const More&, const More&) = default;
  };
  Offset forget_below{0};  // the ids of the jobs before it have expired
  // The next entry is the batch without its repeats. If a new leader has replaced that entry, the fields below do not count.
  bool has_batch = false;
  std::int64_t at_ms = 0;    // since 1970, by the leader's clock
  std::vector<Id> ids = {};  // by rising place
  // An idempotent producer's batch had repeats: it has used these sequences all the same.
  ProducerId producer = kNoProducer;
  std::int16_t epoch = -1;
  std::int32_t first_sequence = -1;
  std::int32_t last_sequence = -1;
  More more = {};

  bool has_more() const { return more != More(); }
  friend bool operator==(const UniqueJobs&, const UniqueJobs&) = default;
};
void write(ByteWriter& out, const UniqueJobs& jobs);
bool read(ByteReader& in, UniqueJobs& jobs, bool has_more);  // false on bytes that write() does not make

class UniqueIds {
 public:
  struct Known {
    Offset offset;
    std::int64_t at_ms = 0;
    ProducerId transaction = kNoProducer;  // whose open transaction has the job; it may still be aborted
  };
  // A time that is far ahead counts as expired, too: one of two clocks was wrong, and a repeat costs less than a lost job.
  static bool has_expired(std::int64_t at_ms, std::int64_t now_ms, std::int64_t window_ms);

  std::optional<Known> find(const IdHash& id) const;  // its newest job
  std::size_t size() const { return jobs_.size(); }
  // The jobs from `from` to before `to` that are in no open transaction.
  std::vector<Offset> decided_in(Offset from, Offset to) const;
  // Appends the first ids of the offsets [from, to), and returns the offset up to which it has appended all.
  Offset list(Offset from, Offset to, std::size_t count_max, IdRule rule, std::vector<KeptId>& out) const;
  struct Expired {
    Offset below{0};
    std::size_t count = 0;
  };
  Expired expired(std::int64_t now_ms, std::int64_t window_ms, std::size_t count_max) const;  // of the oldest

  // Their batch stands at `base_offset`, behind all earlier ones. `transaction`: its producer, if it is transactional.
  void add(std::span<const UniqueJobs::Id> ids, std::int64_t at_ms, Offset base_offset,
           ProducerId transaction);
  // The producer's transaction, which began at `first_offset`, is over. An abort forgets its ids.
  void end_transaction(ProducerId producer, Offset first_offset, bool aborts);
  // The offsets of `ids` rise, and lie in [from, to).
  void replace(Offset from, Offset to, std::span<const KeptId> ids);
  void forget_below(Offset offset);
  void keep_newest(std::size_t count);
  void forget(std::vector<Offset> offsets);  // of jobs that are in no open transaction

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const UniqueIds& a, const UniqueIds& b) {
    return a.jobs_ == b.jobs_ && a.undecided_ == b.undecided_;
  }

 private:
  struct Fields;
  struct Job {
    IdHash id;
    Offset offset;
    std::int64_t at_ms = 0;
    friend bool operator==(const Job&, const Job&) = default;
  };
  void unlist(const Job& job);

  std::deque<Job> jobs_;                    // Invariant: offsets rise.
  std::map<Offset, ProducerId> undecided_;  // Invariant: each offset is that of one of jobs_.
  IdOffsets newest_;                        // Derived.
};

}  // namespace kontiki::partition

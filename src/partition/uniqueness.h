// Uniqueness: all ids and tokens by which the leader of a queue recognises a repeat. A plain value; part of Partition.
// Design: docs/design/jobs.md. Encoding: docs/format/partition-snapshot.md.
#pragma once

#include "partition/transactions.h"
#include "partition/unique_ids.h"
#include "partition/until_ids.h"
#include "share/groups.h"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::partition {

// All ids and tokens of the jobs from `from` to before `to`, for a backup or a mirror. As a command it replaces those
// that the partition has there.
struct IdPage {
  Offset from{0};
  Offset to{0};
  std::string group = {};        // the queue's own; needed if a rule is_until()
  std::vector<KeptId> ids = {};  // by offset, then by rule

  bool is_valid() const;
  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, unless the bytes are those of a valid page
  friend bool operator==(const IdPage&, const IdPage&) = default;
};

struct Uniqueness {
  // A function of the log.
  UniqueIds applied = {};  // of queue.unique.ms
  UntilIds until = {};
  UniqueIds tokens = {};                     // At most kAddTokensMax.
  std::optional<UniqueJobs> announced = {};  // the last applied entry, if it has_batch
  // The leader's own: of batches that are not applied yet.
  UniqueIds pending = {};  // of any rule
  UniqueIds pending_tokens = {};

  bool is_empty() const { return applied.size() + until.size() + tokens.size() == 0 && !announced; }
  bool has_pending() const { return pending.size() + pending_tokens.size() > 0; }
  // The page from `from` on. It ends at `to`, or sooner with at most `count_max` ids, of which it may always have three.
  IdPage page(Offset from, Offset to, std::size_t count_max) const;

  // `transaction`: the producer of the batch, if that is transactional.
  void add_pending(const UniqueJobs& jobs, Offset base_offset, ProducerId transaction);
  void forget_pending_below(Offset offset);
  void apply(const UniqueJobs& jobs);
  void add(const UniqueJobs& jobs, Offset base_offset, ProducerId transaction, const share::Groups& groups);
  // It leaves out the ids from `end` on, and those of aborted transactions.
  void replace(const IdPage& replacing, Offset end, const share::Groups& groups,
               const Transactions& transactions);
  void follow(const share::Change& change, const share::Groups& groups);  // which have the change already
  void end_transaction(ProducerId producer, Offset first_offset, bool aborts);
  // Tokens outlast these two, or a repeated add would bring the job back.
  void cancel(const std::vector<Offset>& jobs);
  void delete_below(Offset offset);
  void lose(Offset from, Offset to);  // the records are gone, so a repeated add has to store them

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);
  // The state of level 9 stands in a section of its own.
  bool has_more() const { return until.size() + tokens.size() > 0 || (announced && announced->has_more()); }
  void write_more(ByteWriter& out) const;
  bool read_more(ByteReader& in);
  friend bool operator==(const Uniqueness& a, const Uniqueness& b) {
    return a.applied == b.applied && a.until == b.until && a.tokens == b.tokens && a.announced == b.announced;
  }
};

}  // namespace kontiki::partition

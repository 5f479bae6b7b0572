// KeyCompaction: removes from the log of a topic records that a newer one of their key
// replaces, deletions of keys (records without a value) that are old enough, and aborted records.
// Batches keep their place and all that partition::Partition takes from them; one that has lost all its
// records is only a header.
//
// Made for one compaction of one log, and used on its shard.
#pragma once

#include "model/record_batch.h"
#include "multiraft/state_machine.h"
#include "partition/transactions.h"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::broker {

// KeyTable: the newest offset of each key. It holds no keys but 128 bits of their hashes: `seed` should be
// nobody's to know.
class KeyTable {
 public:
  KeyTable(std::size_t keys_max, std::uint64_t seed) : keys_max_(keys_max), seed_(seed) {}

  // False if the table is full and the key is not in it.
  bool put(Bytes key, Offset offset);
  std::optional<Offset> find(Bytes key) const;
  void clear();
  bool is_empty() const { return used_ == 0; }

 private:
  struct Slot {
    std::uint64_t low = 0;
    std::uint64_t high = 0;
    Offset offset = kNoOffset;  // free
  };
  // The table grows part by part, which takes the shard no time to speak of.
  struct Part {
    std::vector<Slot> slots;  // a power of two, at most three quarters full
    std::size_t used = 0;
  };
  static constexpr std::size_t kParts = 256;
  static void grow(Part& part);
  static std::size_t place_of(const std::vector<Slot>& slots, const Slot& hash);
  Slot hash_of(Bytes key) const;

  const std::size_t keys_max_;
  const std::uint64_t seed_;
  std::size_t used_ = 0;
  std::array<Part, kParts> parts_;
};

class KeyCompaction final : public storage::Compaction {
 public:
  struct Options {
    std::int64_t now_ms = 0;
    std::int64_t delete_retention_ms = 0;    // of deletions, from the first compaction on
    std::size_t keys_max = 0;                // to be known at once
    std::size_t decompressed_bytes_max = 0;  // as for requests; a compaction unpacks several times as much
    std::uint64_t seed = 0;
    partition::Transactions transactions;  // none of those that wrote to what is compacted is open
    // Deletions from this offset on stay, because a replica may still need them. The compaction waits until it is known.
    // Null: only their age counts.
    std::shared_ptr<const std::optional<Offset>> needed_from = {};
    // It gets the last offset of the newest batch that cannot be read. It may be null.
    std::shared_ptr<std::optional<Offset>> unreadable = {};
  };
  explicit KeyCompaction(Options options)
      : options_(std::move(options)), newest_(options_.keys_max, options_.seed) {}

  bool is_ready() const override {
    return options_.needed_from == nullptr || options_.needed_from->has_value();
  }
  bool note(const Entry& entry) override;
  void next_round() override { newest_.clear(); }
  std::optional<Slice> reduce(const Entry& entry, std::optional<std::int64_t> compacted_ms) override;
  bool is_thorough() const override { return thorough_; }
  std::optional<std::int64_t> deletions_since_ms() const override { return deletions_since_ms_; }

 private:
  bool is_needed(Offset deletion) const {
    return options_.needed_from != nullptr && deletion >= options_.needed_from->value_or(Offset(0));
  }
  bool is_aborted(const Entry& entry, const RecordBatchView& batch) const;
  std::optional<Slice> records_of(const Entry& entry, const RecordBatchView& batch, bool was_left_out);
  void leave_out(const Entry& entry);

  const Options options_;
  KeyTable newest_;
  bool thorough_ = true;
  std::optional<std::int64_t> deletions_since_ms_;
};

}  // namespace kontiki::broker

// Transactions: the transactional ids of one coordinator, as every replica of its raft log knows them: a
// function of the applied log entries and of nothing else. Its commands are decisions of the Coordinator that
// leads (coordinator.h). Owned by the broker's host of the raft log; used only on its shard.
//
// Commands (EntryKind::kCommand), little-endian: u8 version (1), u8 kind, then 1 Put: id (text), transaction;
// 2 Remove: id (text); 3 Put with the fields of level 5. docs/format/transactions.md.
//
// References into it are valid until the next apply() or restore().
#pragma once

#include "base/bytes_io.h"
#include "base/result.h"
#include "base/saved_state.h"
#include "base/slice.h"
#include "model/entry.h"
#include "transaction/types.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace kontiki::transaction {

// All that is known of the id from now on.
struct Put {
  std::string id;
  Transaction transaction;
  friend bool operator==(const Put&, const Put&) = default;
};
struct Remove {
  std::string id;
  friend bool operator==(const Remove&, const Remove&) = default;
};
using Command = std::variant<Put, Remove>;
Slice encode(const Command& command);
std::optional<Command> decode(Bytes bytes);

class Transactions {
 public:
  using Map = std::map<std::string, Transaction, std::less<>>;

  // The next entry of the log, without gaps (a violation is a programmer's error). A command that this
  // program does not understand ends the process (Reason::kDataMismatch).
  void apply(const Entry& entry);

  Index applied() const { return applied_; }
  Term started_term() const { return started_term_; }  // of the last term-start entry
  const Map& all() const { return all_; }
  const Transaction* find(std::string_view id) const;
  std::size_t bytes() const { return bytes_; }  // about what all of it takes in memory

  Slice snapshot() const;
  // Replaces the whole state; on an error nothing is changed.
  Result<void, RestoreError> restore(Bytes snapshot);
  friend bool operator==(const Transactions&, const Transactions&) = default;

 private:
  bool read_state(ByteReader& in, std::uint16_t version);
  void put(std::string id, Transaction transaction);
  void remove(const std::string& id);

  Index applied_;
  Term started_term_;
  Map all_;
  std::size_t bytes_ = 0;  // Invariant: the sum over all_.
};

}  // namespace kontiki::transaction

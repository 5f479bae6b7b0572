// ShareHistory: what members of share groups did with records, and what the partitions' logs say of them. It
// demands that a record goes to one member at a time, that what was accepted never comes again, that counts only
// rise, and that no record ends without a word of its member, its last delivery, its ttl or its deletion. With
// retention.unfinished, no replica may drop a record that a reading group has not finished. Part of Watch.
#pragma once

#include "sim/check/offset_ledger.h"
#include "sim/check/replay.h"
#include "sim/check/whole_logs.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

namespace kontiki::sim {

inline constexpr int kShareDeliveriesMax = 4;              // the setting of the groups
inline constexpr std::string_view kTakerPrefix = "take-";  // of the members that have no session

class ShareHistory {
 public:
  using Moment = std::uint64_t;  // rises with every event
  Moment now() const { return now_; }

  // A member sends a word that ends the record: accepted, rejected, or no record there.
  void ending(const std::string& group, const PartitionKey& key, std::int64_t offset);
  // That word accepts it.
  void accepting(const std::string& group, const PartitionKey& key, std::int64_t offset) {
    accepting_.emplace(group, key, offset);
  }
  bool may_be_accepted(const std::string& group, const PartitionKey& key, std::int64_t offset) const {
    return accepting_.contains({group, key, offset});
  }
  // The broker has taken it.
  void ended(const std::string& group, const PartitionKey& key, std::int64_t offset);
  // A member got it, with this count, having asked at `asked`. Empty, or what is wrong.
  std::string delivered(const std::string& group, const PartitionKey& key, std::int64_t offset, int count,
                        Moment asked);
  // A member got this record in a batch that was cut. Empty, or what is wrong.
  std::string got(const PartitionKey& key, std::int64_t offset, Bytes record);
  // A member without a session was told that its verdict counts.
  void counted(const PartitionKey& key, const std::string& member, std::int64_t offset) {
    counted_[key].emplace(member, offset);
  }
  // The whole log of a partition. Empty, or what is wrong.
  std::string judge(const PartitionKey& key, const FoundLog& log, const Losses& losses = {}) const;

  std::uint64_t deliveries() const { return deliveries_; }
  std::uint64_t endings() const { return ended_.size(); }

 private:
  using Record = std::tuple<std::string, PartitionKey, std::int64_t>;
  struct Delivery {
    int count = 0;
    Moment at = 0;
  };

  std::string judge_takers(const PartitionKey& key, const FoundLog& log) const;

  Moment now_ = 0;
  std::uint64_t deliveries_ = 0;
  std::set<Record> ending_;
  std::set<Record> accepting_;
  std::map<Record, Moment> ended_;
  std::map<Record, Delivery> newest_;
  std::map<PartitionKey, std::map<std::int64_t, std::uint64_t>> cut_;  // digests of records, by offset
  std::map<PartitionKey, std::set<std::pair<std::string, std::int64_t>>> counted_;
};

}  // namespace kontiki::sim

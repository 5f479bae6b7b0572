// MovedRecords: the delayed records that producers sent, and the logs of their targets and of dead letters. It
// demands that each delayed record is cancelled, or copied once and not early; that each record of a share group with
// dead letters is accepted or has one dead letter; and that each letter that is sent back arrives once. Part of Watch. Checks return nothing, or what is wrong.
#pragma once

#include "sim/check/share_history.h"

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::sim {

class MovedRecords {
 public:
  // A producer sends it until it is acknowledged. No two records have the same value.
  void delayed(std::int32_t partition, const std::string& value, std::int64_t due_ms) {
    delayed_[value] = {partition, due_ms};
  }
  static std::string_view id_of(std::string_view value) { return value.substr(0, value.find(':')); }
  std::string cancelled(const std::string& id);  // a broker has said so
  // `logs`: of all partitions of the target, which stamps batches with the time of their append.
  std::string check_copies(std::span<const std::vector<Slice>> logs, bool are_clocks_right) const;

  std::string read_dead_letters(std::span<const std::vector<Slice>> logs);
  // After that, for the whole log of a partition that the group has finished.
  std::string check_source(const std::string& group, const std::string& topic, const PartitionKey& key,
                           const FoundLog& log, const Losses& losses, const ShareHistory& history) const;

  // An operator sends these letters back, or drops them, and insists until that is done.
  std::string taking_letters(std::int32_t partition, std::int64_t first, std::int64_t end, bool drops);
  std::string check_redriven(std::span<const std::vector<Slice>> letters,
                             std::span<const std::vector<Slice>> target) const;

  std::uint64_t cancellations() const { return cancelled_.size(); }
  std::uint64_t redriven() const { return redriven_.size(); }
  std::uint64_t delays() const { return delayed_.size(); }
  std::uint64_t dead_letters() const { return letters_.size(); }

 private:
  struct Delayed {
    std::int32_t partition = 0;
    std::int64_t due_ms = 0;
  };
  std::map<std::string, Delayed> delayed_;
  std::set<std::string, std::less<>> cancelled_;              // ids
  std::map<std::int32_t, std::int64_t> taken_below_;          // by partition of the letters
  std::set<std::pair<std::int32_t, std::int64_t>> redriven_;  // partitions and offsets of letters
  std::map<std::string, std::string> letters_;                // values, by group, topic, partition and offset
};

}  // namespace kontiki::sim

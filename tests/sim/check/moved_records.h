// MovedRecords: the delayed records that producers sent, and the logs of their targets and of dead letters. It
// demands that each delayed record is copied once and not early, and that each record of a share group with dead
// letters is accepted or has one dead letter. Part of Watch. Checks return nothing, or what is wrong.
#pragma once

#include "sim/check/share_history.h"

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace kontiki::sim {

class MovedRecords {
 public:
  // A producer sends it until it is acknowledged. No two records have the same value.
  void delayed(std::int32_t partition, const std::string& value, std::int64_t due_ms) {
    delayed_[value] = {partition, due_ms};
  }
  // `logs`: of all partitions of the target, which stamps batches with the time of their append.
  std::string check_copies(std::span<const std::vector<Slice>> logs, bool are_clocks_right) const;

  std::string read_dead_letters(std::span<const std::vector<Slice>> logs);
  // After that, for the whole log of a partition that the group has finished.
  std::string check_source(const std::string& group, const std::string& topic, const PartitionKey& key,
                           std::span<const Slice> log, const ShareHistory& history) const;

  std::uint64_t delays() const { return delayed_.size(); }
  std::uint64_t dead_letters() const { return letters_.size(); }

 private:
  struct Delayed {
    std::int32_t partition = 0;
    std::int64_t due_ms = 0;
  };
  std::map<std::string, Delayed> delayed_;
  std::map<std::string, std::string> letters_;  // values, by group, topic, partition and offset
};

}  // namespace kontiki::sim

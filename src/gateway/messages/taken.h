// Taken: the records that one take has locked. They stay packed, and become JSON one batch at a time. So a take hands out
// all that it has locked, however large that is unpacked. Owned by the take. Pure.
#pragma once

#include "gateway/cluster/imports.h"
#include "gateway/messages/receipt.h"
#include "kafka/messages/share_fetch.h"
#include "tasks/problem.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::gateway {

class Taken {
 public:
  Taken(std::string topic, std::string member, const kafka::ShareFetchResponse& response);

  std::int32_t lock_ms() const { return lock_ms_; }
  bool has_more() const { return !parts_.empty(); }
  bool is_compressed() const { return is_compressed_; }  // some of it
  // Appends the next messages, with a comma before each but the take's first. See Selection::memory_bytes.
  void append_next(std::string& text, std::size_t memory_bytes);

  // These grow with append_next(). Each list of receipts is of one partition, in the order of its offsets.
  using Receipts = std::map<std::int32_t, std::vector<Receipt>>;
  std::size_t count() const { return count_; }
  const Receipts& gaps() const { return gaps_; }  // compaction has removed their records
  const Receipts& unreadable() const { return unreadable_; }
  const std::optional<Problem>& problem() const { return problem_; }  // of the first unreadable one

 private:
  struct Part {
    std::int32_t partition = 0;
    Slice batches;                              // that are not finished
    std::map<std::int64_t, std::int16_t> open;  // locked offsets, with their delivery counts
  };
  void close_through(Part& part, std::int64_t last, Receipts& into) const;

  std::string topic_;
  std::string member_;
  std::int32_t lock_ms_;
  bool is_compressed_ = false;
  std::deque<Part> parts_;  // Invariant: each has an open offset
  std::size_t count_ = 0;
  Receipts gaps_;
  Receipts unreadable_;
  std::optional<Problem> problem_;
};

}  // namespace kontiki::gateway

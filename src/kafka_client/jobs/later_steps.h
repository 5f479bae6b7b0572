// LaterSteps: finds what has to return to one queue with the members that a redrive has chosen. Those are the followers
// that have died of their batches, step after step, and the on_failure jobs of their flows. Pure; a part of Letters.
// See docs/design/jobs.md.
#pragma once

#include "kafka/dead_letter.h"
#include "records/record_view.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {

class LaterSteps {
 public:
  struct OnFailure {
    std::string after;
    // This is the value of kOnFailureHeader.
    std::string job;
    friend bool operator==(const OnFailure&, const OnFailure&) = default;
  };
  struct Plan {
    // Each pair has the partition and the offset of a letter.
    std::vector<std::pair<std::int32_t, std::int64_t>> letters = {};
    std::vector<OnFailure> on_failure = {};
  };

  // It is true for the letter of a member or a follower that its own queue has given up.
  static bool concerns(const records::RecordView& record, const kafka::DeadLetter& letter);

  // Both take only such letters. The chosen ones come first, and then all that are still open after their move.
  void note_chosen(const records::RecordView& record, const kafka::DeadLetter& letter);
  void note_open(const records::RecordView& record, const kafka::DeadLetter& letter, bool is_dry_run);
  // Returns true if the open letters have named further batches. They must then be noted once more.
  bool begin_further_pass();

  // The partition and the offset of the first chosen letter. The other letters of its flow are usually near it.
  std::pair<std::int32_t, std::int64_t> first_letter() const { return first_letter_; }
  std::set<std::string> batches() const;
  // A name may have begun anew since a letter was written. `first_members` has the first offset of each present batch.
  Plan plan(const std::map<std::string, std::int64_t>& first_members) const;
  // This is an estimate of the memory, which the owner bounds.
  std::size_t bytes() const { return bytes_ + open_bytes_; }

 private:
  struct Follower {
    std::int32_t partition;
    std::int64_t offset;
    std::int64_t job;
    // It is null if the follower is no member.
    const std::string* batch;
  };
  // The numbers are offsets in the queue.
  struct Batch {
    std::int64_t newest_chosen = -1;
    // These members still have a letter from before the redrive.
    std::vector<std::int64_t> dead_members = {};
    // These have died of this batch.
    std::vector<Follower> followers = {};
    // These are chosen members that have died of this batch. They die again if it keeps a dead member.
    std::vector<Follower> chosen_followers = {};
    // The member at `carrier` has this header.
    std::string on_failure = {};
    std::int64_t carrier = -1;
  };
  using Batches = std::map<std::string, Batch, std::less<>>;

  Batches::iterator find_or_add(std::string_view name);
  void note_on_failure(Batch& batch, const records::RecordView& record, std::int64_t job);

  // It has the batches that the chosen members join or have died of, and those of all dead followers behind them.
  Batches batches_;
  std::set<std::int64_t> chosen_jobs_;
  std::pair<std::int32_t, std::int64_t> first_letter_{0, 0};
  bool has_further_batches_ = true;
  std::size_t bytes_ = 0;
  std::size_t open_bytes_ = 0;
};

}  // namespace kontiki::kafka_client

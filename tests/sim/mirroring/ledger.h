// Ledger: every record that a client of either site has sent, and what the client knows of its fate. It judges what the
// target shows. Values are unique, and no batch is sent twice. Owned by the run.
#pragma once

#include "sim/check/verdicts.h"
#include "sim/mirroring/site_client.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::sim::mirroring {

inline constexpr const char* kPlainTopic =
    "plain";  // with transactions, trims, a group, and a partition that comes late
inline constexpr const char* kKeyedTopic = "keyed";  // compacted
inline constexpr const char* kJobsTopic = "jobs";
inline constexpr const char* kLettersTopic = "dlq.jobs";
inline constexpr const char* kLateTopic = "late";  // it is younger than the mirror
inline constexpr const char* kOwnTopic = "own";    // both sites have one
inline constexpr const char* kAnewTopic = "anew";  // the source deletes it, and makes another one

struct SentRecord {
  enum class Fate : std::uint8_t { kUnknown, kStored, kNeverShown };
  Place place;
  std::string key;
  std::string rest;        // as in SeenRecord
  bool is_native = false;  // it was sent to the target
  Fate fate = Fate::kUnknown;
  std::int64_t offset = -1;  // once it is known
  // Of a job.
  bool is_delayed = false;       // beyond the end of the run
  bool may_be_finished = false;  // a worker of the source has sent that verdict
  bool is_finished = false;      // and has got the answer
  std::int16_t source_deliveries = 0;
  std::int16_t target_deliveries = 0;  // the count of its first delivery there
};

class Ledger {
 public:
  explicit Ledger(Verdicts& verdicts) : verdicts_(verdicts) {}

  std::string next_value() { return "v" + std::to_string(sent.size()); }
  void note_shown(const Place& place, const std::vector<SeenRecord>& records);
  // A write or a take has succeeded on the target.
  void note_served(const std::string& what);
  // Of a whole partition of the target, once all clients have ended.
  void judge(const Place& place, const Reading& copy);
  // `ends`: of the partitions of the target's queue.
  void judge_jobs(const std::map<Place, std::int64_t>& ends, bool was_forced);
  bool awaits_jobs(const std::map<Place, std::int64_t>& ends) const;
  std::size_t shown_count() const { return shown_.size(); }

  std::map<std::string, SentRecord> sent;           // by value
  std::map<Place, std::int64_t> acknowledged_ends;  // at the source
  std::map<Place, std::int64_t> trimmed_below;      // as far as it was asked for
  std::map<Place, std::int64_t> highest_commits;    // likewise
  bool may_be_promoted = false;
  std::map<Place, std::int64_t> forced_cuts;  // the starts of the gaps of a forced promotion

 private:
  struct Shown {
    Place place;
    SeenRecord record;
  };
  void judge_shown(const Shown& shown);
  // The copy has the source's offsets below.
  std::int64_t copied_end(const Place& place, std::int64_t end) const;
  bool may_be_missing(const SentRecord& record, std::int64_t start) const;
  bool must_be_delivered(const SentRecord& job, const std::map<Place, std::int64_t>& copied_ends) const;
  void unsafe(const Place& place, const std::string& what);

  Verdicts& verdicts_;
  std::map<std::string, Shown> shown_;  // by value; letters are not among them
};

}  // namespace kontiki::sim::mirroring

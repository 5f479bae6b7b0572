// The tries of a job, as brokers remember them and clients show them. Plain values. Design: docs/design/jobs.md.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki {

// Snapshots have these numbers.
enum class TryOutcome : std::uint8_t {
  kRunning = 0,
  kAccepted = 1,
  kFailed = 2,
  kRejected = 3,
  kLost = 4,
  kSnoozed = 5,
  kReturned = 6,
  kCancelled = 7,
};
inline constexpr std::array<std::string_view, 8> kTryOutcomes{"running", "accepted", "failed",   "rejected",
                                                              "lost",    "snoozed",  "returned", "cancelled"};

// Times are ms since 1970. An unknown time is -1, and an unknown text is empty.
struct JobTry {
  std::int16_t attempt = 0;
  TryOutcome outcome = TryOutcome::kRunning;
  std::int64_t started_ms = -1;
  std::int64_t ended_ms = -1;
  std::string worker = {};
  std::string error = {};

  std::int64_t run_ms() const;
  std::string_view outcome_name() const { return kTryOutcomes.at(static_cast<std::size_t>(outcome)); }
  friend bool operator==(const JobTry&, const JobTry&) = default;
};

struct JobHistory {
  static constexpr std::size_t kTriesMax = 10;

  // The oldest try comes first.
  std::vector<JobTry> tries = {};
  // Some of the last kTriesMax tries are missing.
  bool is_incomplete = false;

  // Drops the oldest try if there are too many.
  void add(JobTry one);
  friend bool operator==(const JobHistory&, const JobHistory&) = default;
};

inline constexpr std::string_view kLetterHistoryHeader = "__dlq.errors.history";
// Returns one line of JSON, for that header and for ListJobs.
std::string history_text(const JobHistory& history);

}  // namespace kontiki

// Scrubber: verifies all files of a store once in each period, at an even pace (docs/design/repair.md). The SegmentRepair gets
// the damage of segments. The other files are written anew from memory. Owned by the Store, used on its shard.
#pragma once

#include "storage/repair/scrub_marks.h"
#include "storage/store_types.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace kontiki::storage {

class ScrubRound;
struct StoreParts;

struct ScrubSettings {
  std::int64_t period_ms = 0;  // 0: off
  std::uint64_t bytes_per_second_max = 0;
  std::function<bool()> may_save_marks = nullptr;  // released versions do not know that file
};

struct ScrubStatus {
  std::int64_t completed_ms = 0;  // when the last round ended, by the wall clock; 0: none has
  bool is_late = false;           // the round takes clearly longer than its period
  std::uint64_t verified_bytes = 0;
  std::optional<std::string> damaged_wal = std::nullopt;  // the path of a file that is being replaced
};

class Scrubber {
 public:
  explicit Scrubber(StoreParts& store);
  ~Scrubber();

  // Once, when the logs are recovered. Reads the marks of the process before.
  void start();
  void set_settings(const ScrubSettings& settings);
  // The state of such a log has to be saved again.
  void on_damaged_snapshot(std::function<void(LogId, const Error&)> damaged) {
    snapshot_damaged_ = std::move(damaged);
  }
  ScrubStatus status() const;
  // About once a second, unless the disk is stalled. Without these calls the scrub pauses.
  void upkeep();
  void stop();

 private:
  bool empties_wal() const { return damaged_wal_file_ != 0; }
  std::int64_t period_us() const;
  void begin_round(std::int64_t now_us);
  void set_rate(std::int64_t now_us);
  void pay_debt(std::int64_t now_us);
  void step_when_due();
  void step();
  void save_marks(bool is_forced);
  void identity_damaged();
  void wal_damaged(std::uint64_t file, std::uint64_t at);

  StoreParts& store_;
  std::function<void(LogId, const Error&)> snapshot_damaged_ = [](LogId, const Error&) {};
  ScrubSettings settings_;
  ScrubMarks marks_;
  ScrubMarks saved_;
  std::int64_t saved_us_ = 0;
  bool has_failed_to_save_ = false;

  std::unique_ptr<ScrubRound> round_;
  std::optional<std::int64_t> began_us_;  // of the newest round, by the monotonic clock
  std::int64_t upkeep_us_ = 0;
  bool is_stepping_ = false;  // a timer or a load will call step()

  // The pace: verified bytes are a debt, which shrinks at the rate.
  double bytes_per_us_ = 0;
  double debt_bytes_ = 0;
  std::int64_t paid_us_ = 0;
  std::optional<std::int64_t> rated_us_;

  std::uint64_t verified_bytes_ = 0;
  std::uint64_t damaged_wal_file_ = 0;                          // the newest that is still needed; 0: none
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // null after stop()
};

}  // namespace kontiki::storage

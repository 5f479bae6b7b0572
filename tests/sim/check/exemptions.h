// Exemptions: the cases in which a run lets something pass that a checker would otherwise refuse. Each use is counted
// and printed, so that a checker that no longer judges anything shows. Part of Watch.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

namespace kontiki::sim {

enum class Exemption : std::uint8_t {
  kSampleOfDamagedLog,  // log agreement: a log cannot be read in a run with damage. The audit reads it again.
  kReplayOfDamagedWal,  // replay: a spare file of the WAL has lost a sector, so a start would set the shard aside
  kStartWithDamage,      // start: a broker refuses its damaged data, and gets an empty disk
  kDelayWithWrongClock,  // delays: "not early" is not judged while clocks jump or drift
  kPowerLossOnFullDisk,  // full disks: they lose their fixed size before the last loss of power
  kIdWithWrongClock,     // uniqueness, child jobs: an id or a row may end early while clocks are wrong
  kCount,
};

class Exemptions {
 public:
  // Counts a use if `applies`, and returns that.
  bool grant(Exemption exemption, bool applies = true) {
    if (applies) ++counts_[static_cast<std::size_t>(exemption)];
    return applies;
  }

  // " name=count" for each exemption that was used.
  std::string text() const {
    static constexpr auto kNames =
        std::to_array({"sample_of_damaged_log", "replay_of_damaged_wal", "start_with_damage",
                       "delay_with_wrong_clock", "power_loss_on_full_disk", "id_with_wrong_clock"});
    static_assert(kNames.size() == kKinds);
    std::string out;
    for (std::size_t i = 0; i < kKinds; ++i)
      if (counts_[i] > 0) out += std::string(" ") + kNames[i] + "=" + std::to_string(counts_[i]);
    return out;
  }

 private:
  static constexpr auto kKinds = static_cast<std::size_t>(Exemption::kCount);
  std::array<std::uint64_t, kKinds> counts_{};
};

}  // namespace kontiki::sim

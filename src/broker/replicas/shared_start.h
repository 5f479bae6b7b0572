// SharedStart: what one replica has agreed on with the others about expired records, and when it may ask them again.
//
// It is part of a RetentionPolicy. It is not saved, since the replica can ask again. All times are monotonic.
#pragma once

#include "model/ids.h"
#include "multiraft/state_machine.h"

#include <algorithm>
#include <cstdint>

namespace kontiki::broker {

class SharedStart {
 public:
  // A follower that is behind may know this start before it applies the command. So it can free a disk that takes no entries.
  const storage::Expired& agreed() const { return agreed_; }

  // Returns false during another poll, and during the pause behind it.
  bool begin_poll(std::int64_t now_us) {
    if (is_polling_ || now_us < poll_from_us_) return false;
    is_polling_ = true;
    return true;
  }
  // A replica with a wrong clock or flag is refused for long, so each refusal doubles its pause.
  void end_poll(const storage::Expired& granted, std::int64_t now_us) {
    const bool gains = granted.start > agreed_.start || granted.held_below > agreed_.held_below;
    agreed_ = {std::max(agreed_.start, granted.start), std::max(agreed_.held_below, granted.held_below)};
    pause_us_ = gains ? 0 : std::clamp(2 * pause_us_, kPauseUsMin, kPauseUsMax);
    poll_from_us_ = now_us + pause_us_;
    is_polling_ = false;
  }
  void settings_changed() { pause_us_ = poll_from_us_ = 0; }
  // A new SharedStart would do the same, if the applied state has this start.
  bool is_spent(Offset start, std::int64_t now_us) const {
    return !is_polling_ && now_us >= poll_from_us_ && std::max(agreed_.start, agreed_.held_below) <= start;
  }

 private:
  static constexpr std::int64_t kPauseUsMin = 500'000;
  static constexpr std::int64_t kPauseUsMax = 16'000'000;

  // Invariant: neither offset ever falls.
  storage::Expired agreed_;
  std::int64_t poll_from_us_ = 0;
  std::int64_t pause_us_ = 0;
  bool is_polling_ = false;
};

}  // namespace kontiki::broker

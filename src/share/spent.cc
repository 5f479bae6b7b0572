#include "share/spent.h"

#include <algorithm>

namespace kontiki::share {

void write(ByteWriter& out, std::span<const SpentUntil> times) {
  out.fixed(static_cast<std::uint32_t>(times.size()));
  for (const SpentUntil& time : times) {
    out.fixed(time.key);
    out.fixed(time.full_ms);
  }
}

bool read(ByteReader& in, std::vector<SpentUntil>& times) {
  times.resize(in.count(8 + 8));
  for (SpentUntil& time : times) {
    time.key = in.fixed<KeyHash>();
    time.full_ms = read_time(in);
  }
  return in.ok();
}

void Spent::note(std::span<const SpentUntil> times, std::int64_t now_ms) {
  for (const SpentUntil& time : times) {
    if (time.is_in_spent_keys()) continue;
    std::int64_t& known_ms = full_ms_[time.key];
    by_time_.erase({known_ms, time.key});
    known_ms = time.full_ms;
    by_time_.emplace(known_ms, time.key);
  }
  const std::int64_t past_ms = now_ms - kClocksDifferMs;
  for (auto at = by_time_.begin(); at != by_time_.end();) {
    const auto [ms, key] = *at;
    if (ms >= past_ms && by_time_.size() <= kKeysMax) break;
    if (ms >= past_ms && key == kWholeQueue) {
      ++at;
      continue;
    }
    others_ms_ = std::max(others_ms_, ms);
    full_ms_.erase(key);
    at = by_time_.erase(at);
  }
  if (others_ms_ < past_ms) others_ms_ = 0;
}

void Spent::write(ByteWriter& out) const {
  std::vector<SpentUntil> times;
  times.reserve(full_ms_.size());
  for (const auto& [key, ms] : full_ms_) times.push_back({key, ms});
  out.fixed(others_ms_);
  share::write(out, times);
}

bool Spent::read(ByteReader& in) {
  *this = Spent();
  others_ms_ = read_time(in);
  std::vector<SpentUntil> times;
  if (!share::read(in, times) || times.size() > kKeysMax) return false;
  for (const SpentUntil& time : times) {
    if (!full_ms_.empty() && time.key <= full_ms_.rbegin()->first) return false;
    full_ms_.emplace_hint(full_ms_.end(), time.key, time.full_ms);
    by_time_.emplace(time.full_ms, time.key);
  }
  return true;
}

}  // namespace kontiki::share

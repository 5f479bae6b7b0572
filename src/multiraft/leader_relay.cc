#include "multiraft/leader_relay.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace kontiki::multiraft {

LeaderRelay::LeaderRelay(env::Clock& clock, std::span<env::Executor* const> executors, std::size_t round_max,
                         Learn learn)
    : clock_(clock),
      executors_(executors.begin(), executors.end()),
      round_max_(round_max),
      learn_(std::move(learn)) {}

void LeaderRelay::submit(std::size_t origin, std::vector<Leadership> leadership) {
  if (leadership.empty() || (origin != kFromPeer && executors_.size() == 1)) return;
  executors_.front()->post(
      [this, origin, leadership = std::move(leadership)]() mutable { take(origin, std::move(leadership)); });
}

void LeaderRelay::stop() {
  stopped_ = true;
  executors_.front()->cancel(std::exchange(timer_, env::TimerId::kNone));
}

void LeaderRelay::take(std::size_t origin, std::vector<Leadership> leadership) {
  if (stopped_) return;
  for (Leadership& one : leadership) {
    round_.push_back({origin, std::move(one)});
    if (round_.size() >= round_max_) send_round();
  }
  if (round_.empty() || timer_ != env::TimerId::kNone) return;
  // The timer runs behind the announcements that are posted already, also if the pause is over.
  const std::int64_t pause_us = std::max<std::int64_t>(0, next_round_us_ - clock_.monotonic_us());
  timer_ = executors_.front()->schedule(pause_us, [this] {
    timer_ = env::TimerId::kNone;
    if (!round_.empty()) send_round();
  });
}

void LeaderRelay::send_round() {
  const auto round = std::make_shared<const std::vector<Announcement>>(std::exchange(round_, {}));
  for (std::size_t shard = 0; shard < executors_.size(); ++shard) {
    const auto is_news = [shard](const Announcement& one) { return one.origin != shard; };
    if (std::ranges::none_of(*round, is_news)) continue;
    executors_[shard]->post([this, shard, round, is_news] {
      for (const Announcement& one : *round)
        if (is_news(one)) learn_(shard, one.leadership);
    });
  }
  next_round_us_ = clock_.monotonic_us() + kPauseUsPerShard * std::ssize(executors_);
}

}  // namespace kontiki::multiraft

#include "multiraft/leadership/leader_relay.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace kontiki::multiraft {

LeaderRelay::LeaderRelay(env::Clock& clock, std::span<env::Executor* const> executors, std::size_t round_max,
                         Learn learn)
    : clock_(clock),
      executors_(executors.begin(), executors.end()),
      round_max_(round_max),
      learn_(std::move(learn)) {
  round_.from_peers.resize(executors_.size());
}

void LeaderRelay::submit_from_peer(std::vector<Leadership> announced) {
  executors_.front()->post(
      [this, announced = std::move(announced)]() mutable { take_from_peer(std::move(announced)); });
}

void LeaderRelay::take_from_peer(std::vector<Leadership> announced) {
  if (stopped_) return;
  for (Leadership& one : announced) {
    if (executors_.size() > 1) note(one);
    round_.from_peers[shard_of_log(one.log_id, executors_.size())].push_back(std::move(one));
    count_one();
  }
  schedule_round();
}

void LeaderRelay::submit_from_shard(std::vector<Leadership> announced, std::vector<LogId> deleted) {
  if (executors_.size() == 1) return;
  executors_.front()->post([this, announced = std::move(announced), deleted = std::move(deleted)]() mutable {
    if (stopped_) return;
    for (Leadership& one : announced) {
      note(std::move(one));
      count_one();
    }
    for (const LogId log_id : deleted) {
      round_.changes[log_id.value] = nullptr;
      count_one();
    }
    schedule_round();
  });
}

void LeaderRelay::stop() {
  stopped_ = true;
  executors_.front()->cancel(std::exchange(timer_, env::TimerId::kNone));
}

void LeaderRelay::note(Leadership leadership) {
  const std::uint64_t key = leadership.log_id.value;
  const auto changed = round_.changes.find(key);
  const Leadership* known =
      changed == round_.changes.end() ? round_.leaders.find(key) : changed->second.get();
  if (leadership.is_news_to(known))
    round_.changes[key] = std::make_shared<const Leadership>(std::move(leadership));
}

void LeaderRelay::count_one() {
  if (++round_size_ >= round_max_) send_round();
}

void LeaderRelay::schedule_round() {
  if (round_size_ == 0 || timer_ != env::TimerId::kNone) return;
  // The timer runs behind the announcements that are posted already, also if the pause is over.
  const std::int64_t pause_us = std::max<std::int64_t>(0, next_round_us_ - clock_.monotonic_us());
  timer_ = executors_.front()->schedule(pause_us, [this] {
    timer_ = env::TimerId::kNone;
    if (round_size_ != 0) send_round();
  });
}

void LeaderRelay::send_round() {
  round_.leaders = round_.leaders.with(round_.changes);
  const auto round = std::make_shared<const Round>(std::exchange(round_, {}));
  round_.leaders = round->leaders;
  round_.from_peers.resize(executors_.size());
  round_size_ = 0;
  for (std::size_t shard = 0; shard < executors_.size(); ++shard)
    executors_[shard]->post([this, shard, round] { learn_(shard, *round); });
  next_round_us_ = clock_.monotonic_us() + kPauseUsPerShard * std::ssize(executors_);
}

}  // namespace kontiki::multiraft

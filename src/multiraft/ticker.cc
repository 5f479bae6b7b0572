#include "multiraft/ticker.h"

#include "multiraft/shard_parts.h"

#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::int64_t kTickRestUs = 1'000;  // between two parts of a tick of many replicas

}  // namespace

void Ticker::set_active(Replica& replica) {
  if (replica.state.active) return;
  replica.state.active = true;
  active_.push_back(replica.id());
  if (tick_timer_ == env::TimerId::kNone)
    tick_timer_ = shard_.executor.schedule(shard_.options.tick_us, [this] { tick(); });
}

// Where very many replicas need ticks, each gets fewer: they wait longer before they try anything again, so that
// what they have tried can come to its end.
void Ticker::tick() {
  if (ticking_.empty())
    for (const LogId id : std::exchange(active_, {})) ticking_.push_back(id);
  for (std::size_t left = shard_.options.replicas_at_once; left > 0 && !ticking_.empty(); --left) {
    const LogId id = ticking_.front();
    ticking_.pop_front();
    tick(id);
  }
  tick_timer_ = env::TimerId::kNone;
  if (ticking_.empty() && active_.empty()) return;
  tick_timer_ =
      shard_.executor.schedule(ticking_.empty() ? shard_.options.tick_us : kTickRestUs, [this] { tick(); });
}

void Ticker::tick(LogId id) {
  Replica* replica = shard_.find(id);
  if (replica == nullptr) return;
  replica->state.active = false;
  if (replica->state.damaged) return;
  shard_.loop.step(*replica, raft::Tick{});
  if (replica->is_leader()) shard_.leaders.refresh_in_sync(*replica);
}

void Ticker::stop() {
  shard_.executor.cancel(std::exchange(tick_timer_, env::TimerId::kNone));
}

}  // namespace kontiki::multiraft

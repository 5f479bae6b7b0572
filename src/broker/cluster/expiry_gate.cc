#include "broker/cluster/expiry_gate.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/health/status_board.h"
#include "broker/cluster/metadata_check.h"

#include <utility>

namespace kontiki::broker {

void ExpiryGate::check(Done done) {
  if (!may_lack_metadata(shard_)) return done(true);
  waiters_.push_back(std::move(done));
  if (!is_checking_) begin_check();
}

void ExpiryGate::begin_check() {
  is_checking_ = !waiters_.empty();
  if (!is_checking_) return;
  check_metadata(shard_, [this, waiters = std::exchange(waiters_, {})](bool is_current) mutable {
    for (Done& done : waiters) done(is_current);
    begin_check();
  });
}

bool ExpiryGate::seems_current() const {
  if (!may_lack_metadata(shard_)) return true;
  return shard_.clock().monotonic_us() < current_until_us_ && !view_of(shard_).is_cut_off();
}

bool ExpiryGate::must_free_disk() const {
  return shard_.is_disk_full(shard_.self());
}

bool ExpiryGate::follows_metadata(ShardContext& first) {
  const multiraft::Replica& replica = first.broker().controller().replica();
  return !view_of(first).is_cut_off() && (replica.is_leader() || replica.follows_whole());
}

void ExpiryGate::renew() {
  current_until_us_ = shard_.clock().monotonic_us() + StatusBoard::kFreshUs;
}

}  // namespace kontiki::broker

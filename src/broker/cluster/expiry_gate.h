// ExpiryGate: keeps retention from acting on settings that may be out of date. A broker that is cut off, was paused or is
// behind may have missed a raise of retention.ms. See docs/design/storage.md.
//
// A part of the shard, used only on its executor.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

namespace kontiki::broker {

class ShardContext;

class ExpiryGate {
 public:
  using Done = std::move_only_function<void(bool is_current)>;

  explicit ExpiryGate(ShardContext& shard) : shard_(shard) {}

  // `done` learns whether the shard has all changes of the metadata from before this call. It may run at once, and does not
  // run once the shard has stopped.
  void check(Done done);
  // For a decision that cannot wait for check(): the broker reaches a majority, and has followed the metadata lately.
  bool seems_current() const;
  // A full disk may take no metadata, so it is freed by the settings that the broker knows.
  bool must_free_disk() const;

  // Asked on shard 0 after each round of the StatusBoard. If it is true, each shard calls renew().
  static bool follows_metadata(ShardContext& first);
  void renew();

 private:
  void begin_check();

  ShardContext& shard_;
  // They wait for the next check, since the running one is older than their questions. A replica adds a few at most.
  std::vector<Done> waiters_;
  bool is_checking_ = false;
  std::int64_t current_until_us_ = 0;  // monotonic
};

}  // namespace kontiki::broker

// OwnTries: the jobs of a partition whose header asks for more tries than their queue gives. A plain value that only the
// leader has. It needs only the locked jobs, because each further delivery notes its job again.
#pragma once

#include "model/ids.h"
#include "share/groups.h"

#include <cstddef>
#include <cstdint>
#include <map>

namespace kontiki::share {

class OwnTries {
 public:
  // `tries` is above 1. A number above kOwnTriesMax counts as that.
  void note(Offset job, std::int64_t tries);
  // Forgets the jobs that no group has locked, if the table has doubled since it last did.
  void forget_unlocked(const Groups& groups);

  bool is_empty() const { return tries_.empty(); }
  std::int32_t of(Offset job) const;  // 0: it is not noted
  Offset next(Offset from) const;     // the first noted job from there on, or kOffsetMax

 private:
  static constexpr std::size_t kUnlockedMin = 1024;  // that may stay

  // Invariant: after forget_unlocked() it has at most twice the locks of the last sweep, plus kUnlockedMin.
  std::map<Offset, std::int16_t> tries_;
  std::size_t size_after_sweep_ = 0;
};

}  // namespace kontiki::share

// RecentVerdicts: the newest verdicts of workers without a session, so that a repeated one is told from a late one. Every
// replica notes them as it applies changes, so the next leader knows them too. They are not saved: a forgotten verdict
// is answered as a conflict when it comes again. A value, part of Groups.
#pragma once

#include "model/ids.h"
#include "share/change.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::share {

enum class VerdictKind : std::int8_t {  // never renumber
  kAccept = 1,
  kRelease = 2,
  kReject = 3,
  kExtend = 4,
  kGiveBack = 5,  // a release that costs no try
};

// A change that acquires nothing has no use for its lock. There it names the member and the kind of a verdict.
inline Lock signature_of(std::string member, VerdictKind kind) {
  return {std::move(member), static_cast<std::int32_t>(kind)};
}
// Returns none if the change has no signature.
std::optional<VerdictKind> verdict_in(const Change& change);

class RecentVerdicts {
 public:
  static constexpr std::size_t kRangesMax = 8192;  // the oldest one gives way

  void note(const Change& change);  // if it has a signature
  std::optional<VerdictKind> find(std::string_view group, std::string_view member, Offset offset) const;
  std::size_t size() const { return ring_.size(); }
  void keep_newest(std::size_t ranges);

 private:
  using Key = std::pair<std::uint64_t, Offset>;  // a hash of group and member; the first offset
  struct Range {
    Offset last;
    VerdictKind kind = VerdictKind::kAccept;
  };

  std::map<Key, Range> ranges_;
  std::vector<Key> ring_;  // Invariant: has each key of ranges_ once
  std::size_t oldest_ = 0;
};

}  // namespace kontiki::share

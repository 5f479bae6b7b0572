// Revocations: the jobs that are cancelled while a member may still hold them. See docs/design/jobs.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/share_part.h"

#include <optional>
#include <set>
#include <vector>

namespace kontiki::broker {

class Revocations : SharePart {
 public:
  explicit Revocations(const SharePart& base) : SharePart(base) {}

  // From the proposal of a cancellation to its answer. Afterwards the partition's JobNotes know the jobs.
  void proposed(const std::vector<Offset>& jobs) { revoking_.insert(jobs.begin(), jobs.end()); }
  void answered(const std::vector<Offset>& jobs) {
    for (const Offset job : jobs) revoking_.erase(job);
  }

  bool is_revoked(Offset job) const;
  std::optional<Offset> next_revoked(Offset first, Offset last) const;
  void finish_revoked(share::Change& change) const;
  bool drop_revoked(std::vector<share::Acknowledged::Renewal>& renewals) const;  // true: it has dropped all

 private:
  std::set<Offset> revoking_;  // bounded by the proposed commands
};

}  // namespace kontiki::broker

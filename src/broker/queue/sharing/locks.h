// Locks: begins the locks and back-offs of a change, and ends them when their time is up.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/job_journal.h"
#include "broker/queue/sharing/revocations.h"
#include "broker/queue/sharing/share_part.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::broker {

class Locks : SharePart {
 public:
  Locks(const SharePart& base, Revocations& revocations, JobJournal& journal);

  // Gives the change's locks and back-offs their beginning, finishes its revoked jobs, and stages it.
  void take_on(share::Change& change);
  void give_back(const std::string& group,
                 std::vector<share::Part> parts);                     // takes them on, and proposes them
  void give_up(const std::string& group, const std::string& member);  // all records that the member holds
  void prolong(const std::string& group, const std::string& member, std::int64_t by_ms);
  // When the lock or the back-off of this record ends; -1 if it has none, or that has not begun.
  std::int64_t ends_in_ms(std::string_view group, Offset offset) const;

  void take_over();  // the ShareLog's state is new
  void arm();        // for the next deadline

  // Like give_back(), for finished parts whose jobs were too old.
  void drop_aged(const std::string& group, std::vector<share::Part> parts);

 private:
  void shorten_locks();
  void expire();

  Revocations& revocations_;
  JobJournal& journal_;
  bool awaits_clock_ = false;  // the locks that it has taken over may be shorter than the due clock says yet
  Timer expiry_;
};

}  // namespace kontiki::broker

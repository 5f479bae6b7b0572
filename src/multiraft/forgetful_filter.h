// ForgetfulFilter: the RecordFilter of a state that forgets which records were aborted, once its own log has lost them. Such a state
// must not meet the aborted records of another replica. See docs/design/storage.md.
#pragma once

#include "base/slice.h"
#include "model/ids.h"
#include "multiraft/state_machine.h"

#include <optional>

namespace kontiki::multiraft {

class ForgetfulFilter : public storage::RecordFilter {
 public:
  // The state cannot tell aborted records below this offset from committed ones. Its replica has no such record.
  virtual Offset forgotten_below() const = 0;
  // The same for the state in a snapshot. None if that cannot be read.
  virtual std::optional<Offset> forgotten_in(const Slice& snapshot) const = 0;
};

}  // namespace kontiki::multiraft

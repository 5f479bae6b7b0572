// GroupStarts: decides where a share group begins in the partition. The first fetch of a group makes it hold the topic.
// The leader of each partition then writes the group's start down, with or without a fetch there.
//
// A part of the ShareHost.
#pragma once

#include "base/rate_limit.h"
#include "broker/queue/sharing/share_part.h"
#include "broker/queue/start_search.h"
#include "metadata/types.h"

#include <map>
#include <optional>
#include <string>

namespace kontiki::broker {

class GroupStarts : SharePart {
 public:
  explicit GroupStarts(const SharePart& base) : SharePart(base) {}

  // Gives the group a window, if it holds the topic and has none here.
  void begin(const std::string& group);
  // Makes the group hold the topic, and gives it a window. `then` may be null; it also runs if that fails.
  void await_start(const std::string& group, env::Task then);
  // For a member that wants records. The change begins the group's window, if that can be done now.
  void begin_for_fetch(const std::string& group, share::Change& change, ShareDecision& decided);
  void note_without_room(const std::string& group);  // counts and logs that the group gets no new records

 private:
  struct Starting {
    metadata::GroupSubscription hold;
    bool is_stored = false;  // the metadata had the hold
    StartSearch search;
  };

  void write_start(const std::string& group, const metadata::GroupSubscription& hold);
  bool has_room_to_begin(const std::string& group);
  // None: the search waits for the disk, and resume_starts() writes the start.
  std::optional<Offset> start_of(const std::string& group, const metadata::GroupSubscription& hold);
  void resume_starts();

  // By group; bounded by the groups that hold the topic, or fetch here.
  std::map<std::string, Starting> starting_;
  WakeUp start_wake_up_{[this] { resume_starts(); }};
  RateLimit warnings_{60'000'000};
};

}  // namespace kontiki::broker

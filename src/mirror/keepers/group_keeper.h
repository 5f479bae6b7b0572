// GroupKeeper: copies the offsets of consumer groups, and the settings of all groups. It compares the two clusters in each
// round, so it follows a rewind, too. The coordinator keeps progress that was made here. Owned by the Steward.
#pragma once

#include "mirror/keepers/group_survey.h"
#include "mirror/keepers/history_guard.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace kontiki::mirror {

// The offsets to commit, so that `present` follows `wanted`. None lies beyond the copy's end, where a consumer would reset
// its position. Partitions without a known end are left out. Pure.
kafka_client::GroupOffsets offsets_to_commit(const kafka_client::GroupOffsets& wanted,
                                             const kafka_client::GroupOffsets& present, const Offsets& ends);

class GroupKeeper {
 public:
  GroupKeeper(Work& work, HistoryGuard& guard) : work_(work), guard_(guard) {}

  // `groups` are those of the source. A failure of one group does not stop the others.
  // With `is_last` it fails if a group could skip messages.
  Task<> copy_offsets(const FollowedTopics& topics, const std::vector<kafka_client::Group>& groups,
                      bool is_last);
  // `readers`: the share groups that read the copies.
  Task<> copy_settings(const std::set<std::string>& readers);
  void report(std::vector<std::string>& notes) const;

 private:
  void remember(const GroupSurvey& survey);
  Task<> commit_changes(const FollowedTopics& topics, const GroupSurvey& survey);
  Task<> commit(const std::string& group, const kafka_client::GroupOffsets& offsets);
  Task<> copy_settings_of(const std::string& group);

  Work& work_;
  HistoryGuard& guard_;
  std::set<std::string> with_offsets_;             // in the copies
  std::set<std::string> with_members_;             // here; their settings are left alone
  std::vector<std::string> notes_;                 // of the last round
  std::set<std::string> configured_;               // by this keeper
  std::map<std::string, SettingValues> left_out_;  // by group
};

}  // namespace kontiki::mirror

// The offsets of the source's consumer groups beside those of this cluster. Reading them changes nothing. Values.
#pragma once

#include "mirror/checklist.h"
#include "mirror/keepers/topic_keeper.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace kontiki::mirror {

struct SurveyedGroup {
  kafka_client::GroupOffsets wanted = {};  // the source's, in followed partitions
  kafka_client::GroupOffsets present = {};
  std::set<std::string> held = {};  // topics whose offsets belong to the group's members here
  bool is_share_here = false;
  bool has_members_there = false;  // on these topics
};

struct GroupSurvey {
  std::map<std::string, SurveyedGroup> groups = {};  // with offsets in the followed topics
  std::set<std::string> in_use = {};                 // all groups with members here
  std::set<std::string> hidden = {};                 // the source lists them, and refuses their offsets
  std::map<std::string, Problem> failed = {};

  void check_invariants(const FollowedTopics& topics) const;
};

// `groups` are those of the source. A failure of one does not fail the survey.
Task<GroupSurvey> survey_groups(Work& work, const FollowedTopics& topics,
                                const std::vector<kafka_client::Group>& groups);
// Says for each group what a promotion would do. Pure.
void judge_groups(const GroupSurvey& survey, Checklist& into);

}  // namespace kontiki::mirror

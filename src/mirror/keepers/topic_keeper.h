// TopicKeeper: gives each topic of the source its copy, with its partitions and settings, and stops the copies whose topic is
// gone. Owned by the Steward.
#pragma once

#include "mirror/source_offers.h"
#include "mirror/topic_choice.h"
#include "mirror/work.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::mirror {

// A copy that follows its source.
struct Followed {
  TopicId id = {};  // of the copy
  std::int32_t partitions = 0;
  SettingValues settings = {};
  TopicId source_id = {};
  std::set<std::int32_t> stopped = {};  // partitions; partitions_in() leaves them out

  bool follows(std::int32_t partition) const {
    return partition >= 0 && partition < partitions && !stopped.contains(partition);
  }
};
using FollowedTopics = std::map<std::string, Followed>;
std::vector<TopicPartition> partitions_in(const std::string& name, const Followed& topic);
std::vector<TopicPartition> partitions_in(const FollowedTopics& topics);

// Whether the mirror's expressions for topics choose the name.
bool is_chosen_by(const metadata::Mirror& mirror, const std::string& topic);
// Empty if the topic has none.
std::string setting_of(const Followed& topic, std::string_view name);

// The changes that give `present` the values of `wanted`, except for those that were refused. Pure.
kafka_client::SettingChanges changes_towards(const SettingValues& wanted, const SettingValues& present,
                                             const SettingValues& refused);

class TopicKeeper {
 public:
  // It leaves the topics outside of `scope` alone.
  TopicKeeper(Work& work, Scope scope) : work_(work), scope_(std::move(scope)) {}

  // A topic that has trouble fails no round.
  Task<FollowedTopics> round();
  // After a round: why a topic may lack its copy, a partition or a setting.
  std::optional<std::string> unsettled() const;
  // Names a topic that lacks records of the source after a round, and needs an operator.
  std::optional<std::string> diverged() const;
  void report(TopicsProgress& into, std::vector<std::string>& notes) const;

 private:
  using Listed = kafka::MetadataResponse::Topic;
  struct Wanted {
    const Listed* listed = nullptr;
    std::optional<SettingValues> settings = {};
  };
  struct Round {
    ViewRef view;
    const MirrorView& mirror;
    std::map<std::string, Wanted> wanted = {};
    std::map<std::string, Trouble> troubles = {};
    std::map<std::string, Trouble> gone = {};  // copies that should stop
    std::vector<kafka::CopyTopicsRequest::Topic> lifts = {};
  };

  Task<> pin_cluster(const std::string& cluster_id);
  void sort_listed(Round& now, const kafka::MetadataResponse& listing) const;
  void sort_copy(Round& now, const Listed& listed, const CopyView& copy) const;
  Task<> ask_for_unlisted(Round& now, const kafka::MetadataResponse& listing);
  Task<> stop_gone(Round& now);
  Task<> read_settings(Round& now);
  Task<> change_copies(Round& now);
  void note_missing_targets(const Round& now, const FollowedTopics& followed);
  void note_choice(const Round& now, const kafka::MetadataResponse& listing);
  void check_invariants(const FollowedTopics& followed) const;
  void note_troubles(std::map<std::string, Trouble> troubles);

  Work& work_;
  const Scope scope_;
  std::vector<std::string> choice_notes_;  // sentences
  SourceOffers offers_;
  std::vector<std::string> missing_targets_;  // sentences
  // All by topic.
  std::map<std::string, Setback> setbacks_;
  std::map<std::string, std::int64_t> gone_since_us_;
  std::map<std::string, SettingValues> left_out_;
  std::map<std::string, metadata::Copy> stopped_;
};

}  // namespace kontiki::mirror

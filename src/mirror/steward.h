// Steward: the part of a mirror that runs once in the cluster, at the metadata's leader. In rounds it copies topics, settings,
// offsets and jobs. It keeps nothing that a new leader needs. Owned by the Puller.
#pragma once

#include "mirror/promotion.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::mirror {

class Steward {
 public:
  static constexpr std::int64_t kNoPromotion = -1;
  // During a promotion, its rounds leave out the topics of that.
  Steward(Work& work, const metadata::Mirror& mirror);

  void report(MirrorProgress& mirror, TopicsProgress& topics) const;

 private:
  Task<> follow_topics();
  Task<> follow_groups();
  Task<> follow_jobs();
  Task<> follow_companion(Companion& companion, Setback& setback);
  void note(Setback& setback, const std::string& subject, const Outcome<>& outcome);

  Work& work_;
  Keepers keepers_;
  std::optional<Promotion> promotion_;

  std::shared_ptr<const FollowedTopics> topics_;  // null unless the last round has succeeded
  std::shared_ptr<const std::vector<kafka_client::Group>> groups_;  // likewise
  Signal surveyed_{work_.loop};
  std::int64_t contact_us_ = -1;
  Setback of_topics_;
  Setback of_groups_;
  Setback of_jobs_;
  std::vector<Setback> of_companions_;
  std::vector<Task<>> running_;
};

}  // namespace kontiki::mirror

// ScheduleKeeper: gives the copied queues the schedules of their source. They rest until the promotion. Owned by the Steward.
#pragma once

#include "kafka/messages/schedules.h"
#include "mirror/keepers/companion.h"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::mirror {

class ScheduleKeeper : public Companion {
 public:
  explicit ScheduleKeeper(Work& work) : work_(work) {}

  std::string subject() const override { return "the schedules"; }
  Task<> copy(const FollowedTopics& topics, bool is_last) override;
  Task<> check(const FollowedTopics& topics, Checklist& into) override;
  void report(std::vector<std::string>& notes) const override;

 private:
  using ByName = std::map<std::string, kafka::Schedule>;
  struct Survey {
    ByName wanted = {};
    ByName present = {};
    std::map<std::string, std::string> left_out = {};  // a sentence for each; neither map has them
  };

  Task<Survey> survey(const FollowedTopics& topics);
  Task<> follow(const FollowedTopics& topics, Survey& found, const std::string& name);
  Task<> change(const FollowedTopics& topics, std::string_view action, const kafka::Schedule& schedule);

  Work& work_;
  std::map<std::string, std::string> left_out_;  // in the last round
};

}  // namespace kontiki::mirror

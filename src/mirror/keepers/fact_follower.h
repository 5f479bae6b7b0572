// FactFollower: passes the facts of one partition on to its copy. It remembers the end and the digest of each page, so only
// changed pages cross the link. Owned by the JobKeeper.
#pragma once

#include "kafka/messages/job_facts.h"
#include "mirror/imports.h"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace kontiki::mirror {

class FactFollower {
 public:
  using Send = std::function<Task<>(const kafka::FactPage&)>;
  // The copy has the records below `end`, and the finished jobs among them. Arguments outlive the Task.
  Task<> round(Client& source, const TopicPartition& at, const std::vector<std::string>& kinds,
               std::int64_t end, const Send& send);

 private:
  struct Sent {
    std::int64_t from = 0;
    std::int64_t digest = 0;
  };
  std::map<std::string, std::map<std::int64_t, Sent>> sent_;  // by kind, and by the end of the page
};

}  // namespace kontiki::mirror

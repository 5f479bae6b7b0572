// ResentJobBatches: decides which members and followers of one queue can be sent to the source of `mirror create --replace`. A
// follower there must find each member of its batch once. Owned by a MissedMessages, whose thread it blocks.
//
// It takes a map entry for each batch that those jobs name.
#pragma once

#include "commands/cluster/site_comparison.h"
#include "records/record_view.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::commands {

class ResentJobBatches {
 public:
  ResentJobBatches(Sites sites, std::string queue) : sites_(sites), queue_(std::move(queue)) {}

  // It takes the jobs that the source lacks, by rising offset. A member that it admits counts as sent.
  Outcome<bool> admit(const records::RecordView& job);

 private:
  // The source would still lack so many members. It has no value if this site does not know the batch.
  using Lacking = std::optional<std::int64_t>;
  Outcome<Lacking*> lacking_of(std::string_view batch);

  const Sites sites_;
  const std::string queue_;
  std::map<std::string, Lacking, std::less<>> batches_;
};

}  // namespace kontiki::commands

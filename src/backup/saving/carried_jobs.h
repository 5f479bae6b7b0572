// CarriedJobs: the jobs of a queue that wait for a far due time, for a backup. The groups have gone past them, so a restore
// would take them for finished. The backup therefore has them behind the other records. They wait in a temporary file
// meanwhile. Owned by one `kontiki backup`.
#pragma once

#include "backup/files/shared.h"

#include <functional>
#include <string_view>

namespace kontiki::backup {

class CarriedJobs {
 public:
  Outcome<void> add(const RecordView& job);
  bool is_empty() const { return file_ == nullptr; }
  // Gives each job as a line of JSON, with its line feed. The offsets of the jobs follow the ends of `saved`.
  Outcome<void> for_each_line(std::string_view topic, OffsetRanges saved,
                              const std::function<Outcome<void>(std::string_view)>& take);

 private:
  OpenFile file_;  // null until the first job
};

}  // namespace kontiki::backup

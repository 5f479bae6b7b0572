#include "mirror/companion.h"
#include "mirror/schedule_keeper.h"
#include "mirror/schema_keeper.h"

namespace kontiki::mirror {

std::vector<std::unique_ptr<Companion>> make_companions(Work& work) {
  std::vector<std::unique_ptr<Companion>> all;
  all.push_back(std::make_unique<ScheduleKeeper>(work));
  all.push_back(make_schema_keeper(work));
  return all;
}

}  // namespace kontiki::mirror

#include "mirror/keepers/companion.h"
#include "mirror/keepers/schedule_keeper.h"
#include "mirror/keepers/schema_keeper.h"

namespace kontiki::mirror {

std::vector<std::unique_ptr<Companion>> make_companions(Work& work) {
  std::vector<std::unique_ptr<Companion>> all;
  all.push_back(std::make_unique<ScheduleKeeper>(work));
  all.push_back(make_schema_keeper(work));
  return all;
}

}  // namespace kontiki::mirror

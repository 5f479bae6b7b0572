// Which last tries do not count when their locks end.

#include "share/spare_try.h"

#include "world.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

namespace kontiki::share {
namespace {

struct LostLastTry {
  std::string member;
  std::string last_error;
  std::int32_t tries;
  bool is_spared;
};

Part part_after_lost_try(const LostLastTry& lost, bool has_dead_letters) {
  World world;
  world.settings.delivery_count_limit = lost.tries;
  world.settings.has_dead_letters = has_dead_letters;
  world.end = Offset(1);
  world.begin("g", Offset(0));
  for (std::int32_t tried = 1; tried < lost.tries; ++tried) {
    world.acquire("g", "earlier", 1);
    world.acknowledge("g", "earlier",
                      {{Offset(0), Offset(0), {static_cast<std::int8_t>(AcknowledgeType::kRelease)}}});
  }
  world.acquire("g", lost.member, 1);
  world.commit();
  JobNotes notes;
  if (!lost.last_error.empty())
    notes.apply(NoteJobs{.group = "g", .failures = {{Offset(0), Offset(0), lost.last_error}}},
                world.replicated);
  const Window& window = *world.leader.live().find("g");
  const std::vector<Part> ended = expire(window, world.settings.record_lock_duration_ms, world.settings);
  return with_spare_tries(ended, window, lost_by_notes(notes), world.settings).at(0);
}

TEST(SpareTryTest, OnlyAnAskingTakeAfterAnOrdinaryFailureIsSpared) {
  for (const bool has_dead_letters : {true, false})
    for (const LostLastTry& lost :
         {LostLastTry{"http-s1", "no stamp", 3, true}, LostLastTry{"http-1", "no stamp", 3, false},
          LostLastTry{"http-s1", "the lock ended without a verdict", 3, false},
          LostLastTry{"http-s1", "", 3, false}, LostLastTry{"http-s1", "no stamp", 1, false}}) {
      SCOPED_TRACE(lost.member + " " + lost.last_error);
      const Part part = part_after_lost_try(lost, has_dead_letters);
      EXPECT_EQ(part.cause, lost.is_spared ? Cause::kNone : Cause::kDeliveryLimit);
      if (!lost.is_spared) continue;
      EXPECT_EQ(part.state, State::kAvailable);
      EXPECT_EQ(part.deliveries, lost.tries - 1);
    }
}

}  // namespace
}  // namespace kontiki::share

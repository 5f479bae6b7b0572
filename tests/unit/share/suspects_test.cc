// The suspects that a take names.

#include "share/spare_try.h"

#include <gtest/gtest.h>

namespace kontiki::share {
namespace {

TEST(SuspectsAmong, AreRepeatedLastTriesAfterALostOrUnknownOne) {
  Groups groups;
  JobNotes notes;
  notes.apply(NoteJobs{.group = "g",
                       .failures = {{Offset(0), Offset(0), "no stamp"},
                                    {Offset(1), Offset(1), "the lock ended without a verdict"}}},
              groups);
  const auto suspects = [&](std::int64_t last, std::int16_t deliveries, std::int32_t tries) {
    return suspects_among({Part{Offset(0), Offset(last), State::kAcquired, deliveries}}, lost_by_notes(notes),
                          tries);
  };
  using Offsets = std::vector<std::int64_t>;
  EXPECT_EQ(suspects(2, 3, 3).value(), (Offsets{1, 2}));
  EXPECT_EQ(suspects(0, 3, 3).value(), Offsets());
  EXPECT_FALSE(suspects(2, 2, 3).has_value());
  EXPECT_FALSE(suspects(2, 1, 1).has_value());
  EXPECT_FALSE(suspects(2, 3, -1).has_value());
}

}  // namespace
}  // namespace kontiki::share

// Finishing the records below a log's start spares those that wait for a move.

#include "share/deleted_parts.h"

#include <gmock/gmock.h>

namespace kontiki::share {
namespace {

Part finished_part(std::int64_t first, std::int64_t last) {
  return {.first = Offset(first), .last = Offset(last), .state = State::kFinished};
}

TEST(DeletedParts, SpareLettersAndResultsAndAreEmptyOnceApplied) {
  Window window;
  window.put({Offset(0), Offset(1), State::kArchiving, 1, Cause::kRejected}, {});
  window.put({Offset(2), Offset(2), State::kAcquired, 1}, {"worker", 1000});
  window.put({Offset(4), Offset(4), State::kArchiving, 1, Cause::kAccepted}, {});
  EXPECT_THAT(deleted_parts(window, Offset(1)), testing::IsEmpty());
  const std::vector<Part> parts = deleted_parts(window, Offset(8));
  EXPECT_THAT(parts, testing::ElementsAre(finished_part(2, 3), finished_part(5, 7)));
  for (const Part& part : parts) window.put(part, {});
  EXPECT_THAT(deleted_parts(window, Offset(8)), testing::IsEmpty());
  EXPECT_EQ(window.archiving_records(), 2);
  EXPECT_EQ(window.result_records(), 1);
}

}  // namespace
}  // namespace kontiki::share

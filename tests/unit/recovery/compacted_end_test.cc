// A keeper borrows no batch into a segment that may have lost a deletion, whatever the topic's own policy is now.
#include "recovery/borrow.h"

#include <gtest/gtest.h>

namespace kontiki::recovery {
namespace {

TEST(CompactedEnd, ACompactedSegmentCountsInAnyTopicAndARepairedOneDoesNot) {
  LogSource source;
  source.segments.resize(2);
  source.segments[0].first = Index(1);
  source.segments[1].first = Index(8);
  auto& header = source.segments[0].header.emplace();
  header.version = storage::kCompactedVersion;
  header.compacted_ms = 1000;
  EXPECT_EQ(compacted_end_of(source, metadata::Topic()), Index(7));
  header.compacted_ms = -1;
  EXPECT_EQ(compacted_end_of(source, metadata::Topic()), Index(0));
}

}  // namespace
}  // namespace kontiki::recovery

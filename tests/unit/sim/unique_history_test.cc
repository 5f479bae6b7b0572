// The checker of unique jobs finds what is wrong in histories that are broken on purpose.

#include "sim/check/unique_history.h"

#include "kafka/job_headers.h"

#include <gmock/gmock.h>

namespace kontiki::sim {
namespace {

using testing::HasSubstr;

// Each letter of `ids` is a stored job with that id and value.
std::string judge_unique(std::string_view ids, UniqueHistory::Answer answer) {
  std::vector<NewRecord> records;
  for (const char& id : ids) {
    records.emplace_back(0, std::nullopt, as_bytes(std::string_view(&id, 1)));
    records.back().add({kafka::kUniqueIdHeader, as_bytes(std::string_view(&id, 1))});
  }
  FoundLog log;
  Entry& entry = log.entries.emplace_back();
  entry.header.kind = EntryKind::kData;
  entry.header.base_offset = Offset(0);
  entry.payload = batch_from(records);
  UniqueHistory history;
  history.answered(std::move(answer));
  return history.judge(log, true);
}

TEST(UniqueHistoryTest, EachAnswerNamesTheOnlyJobWithItsId) {
  EXPECT_EQ(judge_unique("ab", {"b", "other", 1, true}), "");
  EXPECT_THAT(judge_unique("aba", {"b", "b", 1, false}), HasSubstr("stored again"));
  EXPECT_THAT(judge_unique("a", {"b", "b", 0, true}), HasSubstr("no job has its id"));
  EXPECT_THAT(judge_unique("ab", {"b", "other", 0, true}), HasSubstr("has another job"));
  EXPECT_THAT(judge_unique("ab", {"b", "other", 1, false}), HasSubstr("has another job"));
}

}  // namespace
}  // namespace kontiki::sim

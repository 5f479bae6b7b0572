// The checker of parked jobs, shown right and broken logs.

#include "sim/check/parked_jobs.h"

#include "partition/command.h"

#include <gmock/gmock.h>

namespace kontiki::sim {
namespace {

class ParkedJobsCheckTest : public testing::Test {
 protected:
  static constexpr std::int64_t kNowMs = 1'700'000'000'000;

  // Offset 0 backs off for a minute after its second try, and entry 2 parks it.
  ParkedJobsCheckTest() {
    share::Change released =
        with({Offset(0), Offset(0), share::State::kBackingOff, 2, share::Cause::kNone, 60'000});
    released.decided_ms = kNowMs;
    add(released);
    add(page());
  }
  static share::Change with(const share::Part& part) {
    return {.group = "g", .start = {}, .lock = {}, .parts = {part}};
  }
  static share::Change page() {
    const share::Row row{.offset = Offset(0), .deliveries = 2, .due_ms = kNowMs + 60'000};
    return {.group = "g",
            .start = {},
            .lock = {},
            .parts = {},
            .page = share::NewPage{Index(0), share::Wait::kBackOff, {row}}};
  }
  static share::Change unpark(std::int16_t deliveries) {
    share::Change change = with({Offset(0), Offset(0), share::State::kAvailable, deliveries});
    change.edit = share::PageEdit{Index(2), {0}};
    return change;
  }
  void add(const share::Change& change, std::int64_t after_ms = 0) {
    Entry& entry = log.entries.emplace_back();
    entry.header.kind = EntryKind::kCommand;
    entry.header.index = Index(log.entries.size());
    entry.payload = partition::encode(change);
    losses.committed_ms.push_back(kNowMs + after_ms);
  }
  std::string verdict_on(const share::Change& change, std::int64_t after_ms = 60'000) {
    add(change, after_ms);
    std::string what = judge_parked_jobs({}, log, losses);
    log.entries.pop_back();
    losses.committed_ms.pop_back();
    return what;
  }

  FoundLog log;
  Losses losses;
};

TEST_F(ParkedJobsCheckTest, AJobComesBackByItsRowWithItsTriesAtItsTime) {
  using testing::HasSubstr;
  EXPECT_EQ(verdict_on(unpark(2)), "");
  EXPECT_THAT(verdict_on(unpark(1)), HasSubstr("other tries"));
  EXPECT_THAT(verdict_on(unpark(2), 30'000), HasSubstr("early"));
  EXPECT_THAT(verdict_on(page()), HasSubstr("twice"));
  share::Change change = unpark(2);
  change.parts.clear();
  EXPECT_THAT(verdict_on(change), HasSubstr("does not come back"));
  change = unpark(2);
  change.edit.reset();
  EXPECT_THAT(verdict_on(change), HasSubstr("without its row"));
}

}  // namespace
}  // namespace kontiki::sim

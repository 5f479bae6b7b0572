// A take of several jobs of a key fills its answer key by key.

#include "share/index/job_index.h"
#include "world.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

namespace kontiki::share {
namespace {

using Takes = std::vector<std::vector<std::int64_t>>;

// `keys` has a letter for each job, or '-' for a job without a key. Workers take until one gets nothing.
Takes takes_of(std::string_view keys, std::int64_t count, std::int64_t committed) {
  World world;
  world.begin("g", Offset(0));
  world.commit();
  JobIndex& index = world.leader.index_anew("g");
  for (std::size_t at = 0; at < keys.size(); ++at)
    index.add(*world.leader.live().find("g"), index.end(),
              keys[at] == '-' ? Job() : Job{.key = keys.substr(at, 1)});
  const Offset end(committed);
  for (Takes takes;;) {
    Acquisition acquisition(world.leader.live(), "g", {std::to_string(takes.size()), 30'000}, world.settings,
                            count, Offset(0), {.index = &index, .end = end, .several_of_a_key = true});
    while (const auto at = acquisition.next(end)) acquisition.take(std::min(*at + 2, end - 1));
    if (acquisition.acquired().empty()) return takes;
    takes.emplace_back();
    for (const Part& part : acquisition.acquired())
      for (Offset at = part.first; at <= part.last; ++at) takes.back().push_back(at.value);
    world.propose(std::move(acquisition).change());
  }
}

TEST(KeyFillingTest, AKeyGivesAllThatItCanBeforeTheNextGivesOne) {
  struct Row {
    std::string_view keys;
    std::int64_t count;
    Takes takes;
  };
  const std::vector<Row> rows = {
      {"abcabcabc", 3, {{0, 3, 6}, {1, 4, 7}, {2, 5, 8}}},
      {"abcabcabc", 2, {{0, 3}, {1, 4}, {2, 5}}},
      {"abcabcabc", 1, {{0}, {1}, {2}}},
      {"abcabcabc", 9, {{0, 1, 2, 3, 4, 5, 6, 7, 8}}},
      {"abbbcaa", 4, {{0, 1, 5, 6}, {4}}},  // the second key gets only what the first leaves
      {"-ab-a", 3, {{0, 1, 4}, {2, 3}}},
  };
  for (const Row& row : rows)
    EXPECT_EQ(takes_of(row.keys, row.count, std::ssize(row.keys)), row.takes)
        << row.keys << " by " << row.count;
}

TEST(KeyFillingTest, JobsThatCannotBeHandedOutYetTakeNoPlace) {
  EXPECT_EQ(takes_of("abcaa", 3, 3), (Takes{{0, 1, 2}}));
}

}  // namespace
}  // namespace kontiki::share

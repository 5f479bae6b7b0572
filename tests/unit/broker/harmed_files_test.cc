// The table of docs/develop/invariants.md: each kind of file in a data folder meets each harm, after a clean stop and
// after a kill. No acknowledged message is lost among three brokers, and a single broker names its loss.
#include "sim/file_harm.h"
#include "unit/broker/loss_site.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <tuple>

namespace kontiki::broker {
namespace {

struct FileKind {
  std::string_view suffix;
  bool is_needed;  // by a single broker, for all of its messages
  bool takes_oldest = false;
};
constexpr auto kFileKinds = std::to_array<FileKind>({
    {"/identity", false},
    {"/cluster", false},
    {"/age", false},
    {"/clock", false},
    {"/due-clock", false},
    {"/flushed-shard-0", false},
    {"/scrub", false},
    {"/spare", false},
    {"/snapshot", false},
    {".idx", false},
    {".idx", false, true},
    {"/store", true},
    {".wal", true},
    {".wal", true, true},
    {".kept", true},
    {".list", false},
    {".seg", true},
    {".seg", true, true},
    {"/1/00000000000000000001.seg", true},  // the oldest of the partition
});

// The parameters are the number of brokers, and whether they stop cleanly. Broker 0 is harmed, and broker 2 lags.
class HarmedFiles : public testing::TestWithParam<std::tuple<std::size_t, bool>> {
 protected:
  void SetUp() override {
    site.cluster.member(0, site.log_id)->set_segment_bytes(16U << 10);
    site.produce(10, 3000);
    site.produce(60);
    if (nodes == 3) site.stop(2);
    oldest = sim::copy_of(site.disk(0));
    for (int round = 0; round < 10; ++round) {
      older.merge(sim::copy_of(site.disk(0)));
      site.run_for(3 * kSecond);
      site.produce(9);
    }
    for (std::size_t i = 0; i < nodes; ++i) {
      if (site.cluster.runs(i)) std::get<1>(GetParam()) ? site.stop(i) : site.cluster.crash(i);
      last.push_back(sim::copy_of(site.disk(i)));
    }
    // The log has a spare only at times. It is one of its earlier files.
    last[0].try_emplace("/data/shard-0/wal/spare", last[0].at(path_of({".wal", true, true})));
  }

  std::string path_of(const FileKind& kind) const {
    std::string found;
    for (const auto& [path, bytes] : last[0])
      if (path.ends_with(kind.suffix) && (found.empty() || !kind.takes_oldest)) found = path;
    return found;
  }
  void begin_cell() {
    for (std::size_t i = 0; i < nodes; ++i) site.put_back(i, last[i]);
    site.last_words.clear();
  }
  void check_cell(const FileKind& kind) { nodes == 1 ? check_single(kind) : check_three(kind); }

  void check_single(const FileKind& kind) {
    site.start(0);
    if (site.becomes_whole(20)) return;
    const std::string said = site.cluster.runs(0) ? site.health(0) : site.last_words;
    EXPECT_TRUE(kind.is_needed) << said;
    EXPECT_THAT(said, testing::HasSubstr("kontiki recover"));
  }
  // The harmed broker and the lagging one have time for an election before the whole one comes.
  void check_three(const FileKind& kind) {
    site.start(0);
    site.start(2);
    site.run_for(3 * kSecond);
    site.start(1);
    EXPECT_TRUE(site.becomes_whole()) << site.health(1);
    const bool passes_for_old_copy = kind.suffix == "/age" && site.last_words.contains("is an old copy");
    EXPECT_TRUE(site.last_words.empty() || passes_for_old_copy) << site.last_words;
  }

  const std::size_t nodes = std::get<0>(GetParam());
  LossSite site{nodes};
  std::vector<sim::DiskCopy> last;
  sim::DiskCopy oldest;  // the folder when broker 2 stopped
  sim::DiskCopy older;   // each file as it was first seen
};

TEST_P(HarmedFiles, LoseNothingInSilence) {
  for (const auto& file : last[0]) {
    if (file.first.ends_with(".tmp") || file.first.ends_with(".new")) continue;  // no start reads these
    const auto is_its = [&](const FileKind& kind) { return file.first.ends_with(kind.suffix); };
    EXPECT_TRUE(std::ranges::any_of(kFileKinds, is_its)) << "the table lacks " << file.first;
  }
  for (const FileKind& kind : kFileKinds) {
    const std::string path = path_of(kind);
    ASSERT_NE(path, "") << "the folder has no " << kind.suffix;
    for (const sim::Harm harm : sim::kHarms) {
      SCOPED_TRACE(path + " is " + name_of(harm));
      begin_cell();
      sim::harm_file(site.disk(0), path, harm, older);
      check_cell(kind);
    }
  }
}

TEST_P(HarmedFiles, AnOlderFolderOfAShardIsNoticed) {
  begin_cell();
  sim::DiskCopy mixed = last[0];
  std::erase_if(mixed, [](const auto& file) { return file.first.contains("/shard-0/"); });
  mixed.insert(oldest.begin(), oldest.end());
  site.put_back(0, mixed);
  check_cell({"/shard-0", true});
}

TEST_P(HarmedFiles, AMissingFolderIsNoticed) {
  for (const char* folder : {"/data/shard-0", "/data/shard-0/wal", "/data/shard-0/groups"}) {
    SCOPED_TRACE(folder);
    begin_cell();
    ASSERT_TRUE(site.disk(0).remove_all(folder));
    check_cell({folder, true});
  }
}

INSTANTIATE_TEST_SUITE_P(Table, HarmedFiles, testing::Combine(testing::Values(1U, 3U), testing::Bool()));

}  // namespace
}  // namespace kontiki::broker

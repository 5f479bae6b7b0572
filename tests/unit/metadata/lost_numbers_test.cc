// The metadata after it, or the source of a mirror, has gone back in time.
#include "builder.h"
#include "metadata/levels.h"
#include "metadata/recovery.h"
#include "metadata/replay_levels.h"
#include "metadata/schemas/registry.h"

namespace kontiki::metadata {
namespace {

class LostNumbers : public testing::Test, public Built {
 protected:
  LostNumbers() { apply(RaiseLevel{kLevelOfSchemas}); }
  void apply_in_era(std::uint64_t era, const CommandBody& body) {
    Entry& entry = log.emplace_back();
    entry.header.index = Index(log.size());
    entry.header.term = Term(era * kSkippedTerms);
    entry.header.kind = EntryKind::kCommand;
    entry.payload = encode({Uuid(), body});
    cluster.apply(entry);
  }
  // The ids of the versions of one subject, from 1 on.
  bool imports(const std::vector<std::uint8_t>& ids, const Uuid& mirror) {
    SchemaChange change{.action = SchemaChange::kImport, .mirror = mirror};
    std::int32_t version = 0;
    for (const std::uint8_t id : ids) {
      change.page.versions.push_back({"s", ++version, id});
      change.page.schemas.push_back({id, uuid(id), "AVRO", Slice::copy_of(std::to_string(id))});
    }
    return error_of(ChangeSchemas{std::make_shared<SchemaChange>(change)}) == Error::kNone;
  }
};

TEST_F(LostNumbers, AnEraSkipsIdsOnceAndOnlyAtItsLevel) {
  cluster.recover({.skipped_producer_ids = kUsedProducerIdsMax});
  apply_in_era(1, RegisterNode{node_of(1)});
  EXPECT_EQ(cluster.next_producer_id().value, kUsedProducerIdsMax);
  apply_in_era(1, RaiseLevel{kLevelOfSkippedNumbers});
  EXPECT_EQ(cluster.next_producer_id().value, kUsedProducerIdsMax + kSkippedProducerIds);
  apply_in_era(1, RegisterNode{node_of(1)});
  EXPECT_EQ(cluster.registry().highest_id(), 2 * kSkippedSchemaIds);
}

TEST_F(LostNumbers, VersionsAreSkippedFromTheirLevelOn) {
  apply(ChangeMirror{.name = "m", .id = uuid(1), .from = "a:1"});
  ASSERT_TRUE(imports({1, 2}, uuid(1)));
  cluster.recover({.skipped_producer_ids = 1});
  EXPECT_EQ(cluster.registry().subject("s").last_version, 2);
  apply(RaiseLevel{kLevelOfSkippedNumbers});
  apply(ChangeMirror{.step = ChangeMirror::Step::kForcePromotion, .name = "m", .id = uuid(1)});
  const std::int32_t promoted = 2 + kSkippedSchemaIds + place_in_era(kTermOfPromotion);
  EXPECT_EQ(cluster.registry().subject("s").last_version, promoted);
  apply_in_era(1, RegisterNode{node_of(1)});
  EXPECT_EQ(cluster.registry().subject("s").last_version, promoted + kSkippedSchemaIds);
}

TEST_F(LostNumbers, AMirrorKeepsTheSchemaOfAVersionThatItReplaces) {
  apply(ChangeMirror{.name = "m", .id = uuid(1), .from = "a:1"});
  ASSERT_TRUE(imports({1, 2}, Uuid()));
  EXPECT_FALSE(imports({1, 7, 8}, uuid(1))) << "released brokers refuse it";
  apply(RaiseLevel{kLevelOfSkippedNumbers});
  EXPECT_FALSE(imports({1, 7, 8}, Uuid()));
  for (int repeats = 0; repeats < 2; ++repeats) ASSERT_TRUE(imports({1, 7, 8}, uuid(1)));
  const std::map<std::int32_t, Registry::Version> versions{{1, {1}}, {2, {7}}, {3, {8}}, {4, {2, true}}};
  EXPECT_EQ(cluster.registry().subject("s").versions, versions);
  ASSERT_NE(cluster.registry().schema(2), nullptr);
  Cluster restored;
  EXPECT_TRUE(restored.restore(cluster.snapshot().bytes()) && restored == cluster);
}

}  // namespace
}  // namespace kontiki::metadata

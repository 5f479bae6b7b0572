// The schema registry in the metadata. tests/process/schemas/schemas.py has the rules that HTTP shows.
#include "metadata/schemas/registry.h"

#include "base/prng.h"
#include "builder.h"
#include "metadata/recovery.h"
#include "metadata/replay_levels.h"
#include "support/pinned_bytes.h"

namespace kontiki::metadata {
namespace {

class RegistryTest : public testing::Test, public Built {
 protected:
  RegistryTest() {
    EXPECT_FALSE(takes({.subject = "s", .schema = schema(1)})) << "below its level";
    apply(RaiseLevel{kLevelOfSchemas});
  }
  static StoredSchema schema(std::uint64_t number, std::int32_t id = StoredSchema::kNoId) {
    return {id, uuid(static_cast<std::uint8_t>(number)), "AVRO", Slice::copy_of(std::to_string(number))};
  }
  static ChangeSchemas command(const SchemaChange& change) {
    return {std::make_shared<SchemaChange>(change)};
  }
  bool takes(const SchemaChange& change) { return error_of(command(change)) == Error::kNone; }
  const Registry& registry() const { return cluster.registry(); }
};

TEST_F(RegistryTest, NoIdOrVersionNamesTwoSchemasAndEverySnapshotIsWhole) {
  Prng prng(1);
  std::map<std::int32_t, Uuid> guids;
  std::map<Registry::Place, std::int32_t> ids;
  for (int step = 0; step < 400; ++step) {
    const std::string name = std::to_string(prng.below(3));
    SchemaChange change{SchemaChange::kDelete, name, registry().revision_of(name), 0, prng.chance(1, 2)};
    if (prng.chance(1, 3)) {
      change.action = SchemaChange::kRegister;
      change.schema = schema(prng.below(5));
      if (prng.chance(1, 3)) change.schema.references = {{"r", "0", registry().subject("0").latest()}};
    }
    if (takes(change) && change.action == SchemaChange::kRegister) {
      const SchemaVersion made = registry().registered(change).value();
      ASSERT_EQ(guids.emplace(made.id, change.schema.guid).first->second, change.schema.guid);
      ASSERT_EQ(ids.emplace(Registry::Place(name, made.version), made.id).first->second, made.id);
    }
    Cluster restored;
    ASSERT_TRUE(restored.restore(cluster.snapshot().bytes()) && restored == cluster) << step;
  }
  EXPECT_GT(guids.size(), registry().size() + 10) << "many were deleted permanently";
}

TEST_F(RegistryTest, AChangeNeedsTheSubjectAndTheSettingsThatItsProposerSaw) {
  EXPECT_TRUE(takes({.subject = "s", .schema = schema(1)}));
  EXPECT_TRUE(takes({.subject = "s", .schema = schema(1)})) << "a repeat";
  EXPECT_FALSE(takes({.subject = "s", .schema = schema(2)}));
  EXPECT_TRUE(takes({.action = SchemaChange::kSet, .settings = {"FULL"}}));
  EXPECT_FALSE(takes({.subject = "s", .revision = 1, .schema = schema(2)}));
  EXPECT_TRUE(takes({.subject = "s", .revision = 2, .schema = schema(2)}));
}

TEST_F(RegistryTest, LostIdsAreSkippedAlsoWithoutAKnownSchema) {
  cluster.recover({.skipped_producer_ids = 1});
  EXPECT_EQ(registry().highest_id(), kSkippedSchemaIds);
  apply(ChangeMirror{.name = "m", .id = uuid(1), .from = "a:1"});
  EXPECT_TRUE(takes({.action = SchemaChange::kImport, .mirror = uuid(1)}));
  ChangeMirror forced{.step = ChangeMirror::Step::kForcePromotion, .name = "m", .id = uuid(1), .only = "t"};
  EXPECT_EQ(error_of(forced), Error::kNone);
  EXPECT_FALSE(takes({.subject = "s", .schema = schema(1)})) << "the source still gives ids";
  forced.only.clear();
  apply(forced);
  apply(forced);
  EXPECT_FALSE(takes({.action = SchemaChange::kImport, .mirror = uuid(1)})) << "a late page";
  EXPECT_TRUE(takes({.subject = "s", .schema = schema(1)}));
  EXPECT_TRUE(registry().has("s", 2 * kSkippedSchemaIds + 1));
  cluster.recover({.lacks_all_schemas = true});
  EXPECT_EQ(registry().highest_id(), 1 << 30);
}

TEST_F(RegistryTest, IdsAndBytesHaveAnEnd) {
  EXPECT_TRUE(takes({.action = SchemaChange::kImport, .page = {.highest_id = INT32_MAX - 1}}));
  cluster.recover({.skipped_producer_ids = 1});
  EXPECT_FALSE(takes({.subject = "s", .schema = schema(1)}));
  Registry full;
  StoredSchema large = schema(1, 1);
  large.packed = Slice::copy_of(std::string(kSchemaBytesMax, 'x'));
  for (; large.id <= 40; ++large.id) {
    const SchemaChange change{.action = SchemaChange::kImport,
                              .page = {{}, {{"s", large.id, large.id}}, {large}}};
    if (full.check(change)) full.apply(change);
  }
  EXPECT_EQ(full.size(), 31u);
}

TEST_F(RegistryTest, ItsBytesStayAsTheyAre) {
  StoredSchema stored = schema(4, 5);
  stored.references = {{"n", "r", 6}};
  const SchemaSettings settings{"FULL", "LENIENT", "true", "IMPORT"};
  const SchemaPage page{{{"t", settings, 8}}, {{"t", 7, 5, true}}, {stored}, 9};
  support::PinnedBytes pins;
  pins.add_command(Command{uuid(1), command({1, "s", 2, 3, true, stored, settings, page, uuid(2)})}, decode);
  EXPECT_TRUE(takes({.action = SchemaChange::kImport, .page = page}));
  pins.add_snapshot(cluster);
  pins.check("metadata-schemas.hex");
}

}  // namespace
}  // namespace kontiki::metadata

// A broker whose metadata is old never denies a schema.
#include "kafka/messages/schemas.h"
#include "world.h"

namespace kontiki::broker {
namespace {

TEST(OldSchemas, ABrokerThatIsCutOffRefusesOnlyForNow) {
  using enum kafka::ErrorCode;
  using Read = kafka::ReadSchemasRequest;
  World world(kThree);
  ASSERT_TRUE(world.wait([&] { return world.broker(0).shard(0).cluster().level() == metadata::kLevelMax; }));
  world.create_topic("t", 1, 1, {{"confluent.value.schema.validation", "true"}});
  const auto produce = [&](char id) {
    const Slice batch = batch_of({std::string(4, '\0') + id});
    return only(world.client(0).call(produce_of("t", 0, batch), kProduceVersion)).error_code;
  };
  EXPECT_EQ(produce(2), kInvalidRecord);

  world.cut_off(0);
  const StoredSchema schema{1, Uuid{{1}}, "AVRO", Slice::copy_of("text")};
  kafka::ChangeSchemasRequest change{
      {.action = SchemaChange::kImport, .page = {{}, {{"t-value", 1, 1}}, {schema}}}};
  ASSERT_EQ(world.client(1).call(change, 0).error_code, kNone);
  const Read read{.of = Read::kSchema, .id = 1, .is_current = true};
  EXPECT_EQ(world.client(0).call(read, 0).error_code, kNotEnoughReplicas);
  EXPECT_EQ(produce(1), kNotEnoughReplicas);

  world.sim().network().heal_all();
  EXPECT_EQ(world.client(0).call(read, 0).page.schemas.size(), 1u);
  EXPECT_EQ(produce(1), kNone);
  change.change = {.subject = "forged", .schema = schema};
  EXPECT_EQ(world.client(0).call(change, 0).fault, std::to_underlying(SchemaFault::kBadSchema));
}

}  // namespace
}  // namespace kontiki::broker

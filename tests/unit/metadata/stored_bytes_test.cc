#include "builder.h"
#include "support/pinned_bytes.h"

namespace kontiki::metadata {
namespace {

// No two fields of a command have the same value, so that a change of their order shows.
TEST(MetadataStoredBytes, CommandsAreThoseOfReleasedVersions) {
  const Node node{NodeId(7), uuid(2), "h", 9092, "p:1", 2, "r", LogId(5)};
  Node outside = node;
  outside.external = {"public", 19092};
  const CreateTopic topic{"t", uuid(3), {{"b", "1"}, {"c", ""}}, {nodes({1, 2}), nodes({2, 3})}};
  const CreateTopic by_hand{"t", uuid(3), {}, {nodes({1})}, true};
  const SetTopicConfigs configs{uuid(3), {{"x", "y"}}, {"z"}};
  const std::vector<CommandBody> bodies = {
      SetClusterId{uuid(2)},
      RegisterNode{node},
      RegisterNode{node, {"a:1", "b:2"}},
      RegisterNode{outside},
      RegisterNode{outside, {"a:1"}},
      KeepSeeds{{"a:1"}},
      RemoveNode{NodeId(7)},
      topic,
      by_hand,
      DeleteTopic{uuid(3)},
      CreatePartitions{uuid(3), 2, {nodes({1, 5})}},
      CreatePartitions{uuid(3), 2, {nodes({1, 5})}, true},
      configs,
      SetTopicConfigs{uuid(3), {{"x", "y"}}, {"z"}, {{"v", "w"}}},
      AllocateProducerIds{NodeId(7), 1000},
      ReassignPartition{uuid(3), 4, nodes({1, 5})},
      ReassignPartition{uuid(3), 4, nodes({1, 5}), false},
      MoveReplicas{uuid(3), 2, 7, nodes({1, 2}), nodes({1, 5}), Mover::kBalancing},
      MarkBroker{NodeId(7), MarkBroker::Mark::kGone, false},
      FinishReassignment{uuid(3), 2, 4, Term(5)},
      SetUserCredentials{"u", {{ScramMechanism::kSha512, {8192, "a", "b", "c"}}}, {ScramMechanism::kSha256}},
      SetAccessKey{"id"},
      SetAccessKey{"id", AccessKey{"u", "s", 5}},
      ChangeAcls{{{.principal = "User:a", .name = "t"}},
                 {{.principal = "User:b", .name = "u", .is_prefix = true}}},
      RaiseLevel{2},
      SetGroupConfigs{"g", {{"x", "y"}}, {"z"}},
      SetBrokerConfigs{NodeId(7), {{"x", "y"}}, {"z"}},
      HoldTopic{"g", uuid(3), 5},
      ReleaseTopics{"g", {uuid(3)}},
      MakeQueue{{topic}, {configs}, {{"g", uuid(4)}}},
      MakeQueue{{by_hand}},
      SetQuotas{{{QuotaEntity{"u", "c"}, {1.0, std::nullopt, 2.5}}, {QuotaEntity{}, {}}}},
      ChangeSchedule{ChangeSchedule::Action::kResume,
                     {"n", Index(1), LogId(2), "c", "z", 3, "v", 4, 5, true}},
      ChangeSchedule{ChangeSchedule::Action::kReplace,
                     {"n", Index(1), LogId(2), "c", "z", 3, "v", 4, 5, false, true}},
      ChangeMirror{ChangeMirror::Step::kCreate, "n", uuid(3), "f", "t", std::nullopt, "c", 4, 5, 6, "r"},
      ChangeCopy{uuid(2), uuid(3), "n", uuid(4), 5, {nodes({1})}, {{"x", "y"}}, {"z"}, "s", "r"},
  };
  support::PinnedBytes pins;
  for (const CommandBody& body : bodies) pins.add_command(Command{uuid(1), body}, decode);
  pins.check("metadata-commands.hex");
}

TEST(MetadataStoredBytes, SnapshotsAreThoseOfReleasedVersions) {
  support::PinnedBytes pins;
  Built built;
  const auto pin_after = [&](int version, const std::vector<CommandBody>& bodies) {
    for (const CommandBody& body : bodies) EXPECT_EQ(built.error_of(body), Error::kNone) << body.index();
    EXPECT_EQ(built.cluster.snapshot().text()[4], version);
    pins.add_snapshot(built.cluster);
  };
  Node outside = node_of(3);
  outside.external = {"public", 19092};
  built.register_nodes({2, 3});
  built.apply(AllocateProducerIds{NodeId(2), 1000}, uuid(9));
  pin_after(2, {SetClusterId{uuid(8)}, CreateTopic{"t", uuid(4), {{"x", "y"}}, {nodes({2})}},
                ReassignPartition{uuid(4), 0, nodes({3})}});
  pin_after(3, {RegisterNode{outside},
                SetUserCredentials{"u", {{ScramMechanism::kSha512, {8192, "a", "b", "c"}}}, {}}});
  pin_after(4, {ChangeAcls{{{.principal = "User:a", .name = "t"}}, {}}});
  pin_after(5, {RaiseLevel{5}, SetGroupConfigs{"g", {{"x", "y"}}, {}}});
  pin_after(6, {SetBrokerConfigs{NodeId(2), {{"v", "w"}}, {}}});
  pin_after(7, {HoldTopic{"h", uuid(4), 5}, ReleaseTopics{"g", {}}});
  pin_after(8, {SetAccessKey{"id", AccessKey{"u", "s", 5}}});
  pin_after(9, {SetQuotas{{{QuotaEntity{"u", "c"}, {1024.0, std::nullopt, 2.5}}}}});
  pin_after(
      10, {RaiseLevel{8}, KeepSeeds{{"a:1"}}, RegisterNode{node_of(5)}, RemoveNode{NodeId(5)},
           CreateTopic{"q", uuid(5), {{"queue.enable", "true"}}, {nodes({3})}, true}, MarkBroker{NodeId(2)}});
  pin_after(11, {ChangeMirror{ChangeMirror::Step::kCreate, "m", uuid(6), "f:1", "t", "s", "c", 4, 5},
                 ChangeCopy{uuid(6), uuid(7), "n", uuid(10), 0, {nodes({3})}, {}, {}, "s", "r"},
                 ChangeSchedule{.schedule = {"n", {}, LogId(2), "* * * * *", "UTC", 0, "v", 4, 5}}});
  pin_after(13, {RaiseLevel{10}, CreatePartitions{uuid(5), 1, {nodes({3})}},
                 SetTopicConfigs{uuid(5), {{"key.partitioner", "crc32"}}, {}},
                 ChangeMirror{ChangeMirror::Step::kForcePromotion, "m", uuid(6)}});
  pins.check("metadata-snapshots.hex");
}

}  // namespace
}  // namespace kontiki::metadata

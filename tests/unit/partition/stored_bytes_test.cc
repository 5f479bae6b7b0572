#include "replica.h"
#include "support/pinned_bytes.h"

namespace kontiki::partition {
namespace {

share::Change change_of_parts(std::vector<share::Part> parts) {
  return {"g", share::Change::Kind::kParts, {}, {"m", 30}, std::move(parts)};
}

share::Change change_with_taker() {
  share::Change change = change_of_parts({{Offset(9), Offset(9), share::State::kAcquired, 2}});
  change.lock = share::Lock::of("n", {Taker::Kind::kHttp, true, false, "w"}, 30);
  return change;
}

SaveSteps steps_of_job() {
  const JobStep step{StepKind::kSignal, StepState::kOpen, "go", Slice::copy_of("v"), 4, 5, true};
  return {"g", Offset(9), {step}, {step.key()}, {6}, {7}, true, 2};
}

ChildRows rows_of_children() {
  return {CallId{{1}}, {{"p", 2}, Offset(3), 4, true}, {{5, Offset(9), true}}};
}

Call call_of_parent() {
  const Call::Child shelved{0, ChildEnd::kRejected, true, true, Offset(7)},
      ended{0, ChildEnd::kAccepted, false, false, Offset(8)};
  return {CallId{{2}},
          Offset(9),
          "c",
          3,
          4,
          true,
          {{"q", 5}},
          {shelved, ended, {}},
          {{1, {Slice::copy_of("r")}}}};
}

// No two fields of a command have the same value, so that a change of their order shows.
TEST(PartitionStoredBytes, CommandsAreThoseOfReleasedVersions) {
  using share::State;
  const WaitingRecord waiting{5, Offset(6), 7};
  const share::Part finished{Offset(2), Offset(3), State::kFinished};
  const share::Part letter{Offset(4), Offset(5), State::kArchiving, 6, share::Cause::kRejected, 0, "why"};
  const share::Change change =
      change_of_parts({finished, letter, {Offset(7), Offset(8), State::kBackingOff, 9, {}, 10}});
  share::Change begin = change_of_parts({});
  begin.kind = share::Change::Kind::kBegin;
  begin.start = Offset(11);
  begin.decided_ms = 12;
  begin.edit = {Index(13), {1, 2}};
  begin.ranks = {{Offset(14), {Offset(15), 16}}};
  begin.plain = {Offset(17), Offset(18), true};
  begin.spent = {{19, 20}};
  const std::vector<Command> commands = {
      DeleteRecords{Offset(3)},
      ExpireProducers{},
      BeginTransaction{{TransactionEvent::Kind::kBegin, ProducerId(5), 2, 6, 3}},
      change,
      begin,
      ScheduleRecords{Offset(9), {waiting}},
      MovePlan{3, 2, LogId(4), {waiting}},
      MovePlan{3, 2, LogId(4), {}, "g", true, {letter}},
      MovePlan{3, 2, LogId(4), {}, "g", false, {}, bytes_of({}), Offset(8), {finished}},
      EndMove{3},
      CancelRecords{3, {waiting}},
      KeepJobsInPlace{},
      CancelJobs{{3, {waiting}}, Offset(4), {change_of_parts({finished})}},
      UniqueJobs{Offset(2), true, 3, {{{4, 5}, 6}, {{8, 9}, 7}}, ProducerId(10), 11, 12, 13},
      ForgetSchedules{3, {Index(1)}},
      SkipTime{Index(1), 3},
      FollowSource{Offset(3), 4},
      PromoteCopy{},
      share::NoteJobs{
          "g", Offset(1), {{Offset(2), Offset(3), "why"}}, {finished}, 4, 5, {Offset(6)}, {change}},
      change_with_taker(),
      steps_of_job(),
      AnnounceChildren{"g", {rows_of_children()}},
      ChildPage{"g", Offset(6), Offset(10), {rows_of_children()}},
      SettleChildren{1, 2, {Offset(3)}, {CallId{{4}}}, {Offset(5)}, {change_of_parts({finished})}},
      OpenCall{"g", call_of_parent()},
      CallPage{"g", Offset(6), Offset(10), {call_of_parent()}},
      EndChildren{{"q", 1},
                  {{CallId{{2}},
                    {{3, ChildEnd::kExpired, Offset(5), {Slice::copy_of("e"), Slice::copy_of("s"), true}}}}}},
      ShelveChildren{CallId{{1}}, {2}, {3}},
      SaveSteps{"g",
                Offset(9),
                {{.kind = StepKind::kCall, .name = "c", .digest = "d", .contents = Slice::copy_of("h")},
                 {.state = StepState::kFailed, .name = "e"}}},
  };
  support::PinnedBytes pins;
  for (const Command& command : commands) pins.add_command(command, decode);
  pins.check("partition-commands.hex");
}

TEST(PartitionStoredBytes, SnapshotsAreThoseOfReleasedVersions) {
  support::PinnedBytes pins;
  Replica replica;
  const auto pin_after = [&](int version, const std::vector<Command>& commands) {
    for (const Command& command : commands) replica.propose(command);
    replica.commit();
    EXPECT_EQ(replica.partition.snapshot().text()[4], version);
    pins.add_snapshot(replica.partition);
  };
  replica.elect(Term(2));
  replica.produce(Batch{.count = 9});
  replica.commit();
  replica.elect(Term(3));
  replica.produce(Batch{.producer = 4, .epoch = 1, .sequence = 0, .count = 3});
  pin_after(1, {DeleteRecords{Offset(1)}});
  for (const std::int64_t producer : {6, 7}) {
    replica.tell({TransactionEvent::Kind::kBegin, ProducerId(producer), 2, 1, 3});
    replica.produce(Batch{.producer = producer, .epoch = 2, .sequence = 0, .is_transactional = true});
  }
  replica.tell({TransactionEvent::Kind::kAbort, ProducerId(6), 2, 1, 3});
  pin_after(2, {});
  share::Change begin = change_of_parts({{Offset(2), Offset(8), share::State::kAcquired, 2}});
  begin.kind = share::Change::Kind::kBegin;
  begin.start = Offset(2);
  pin_after(3, {begin});
  const WaitingRecord first{5, Offset(9), 7}, second{6, Offset(10), 8}, third{7, Offset(11), 9};
  pin_after(4, {ScheduleRecords{Offset(12), {first, second, third}}, MovePlan{1, 0, LogId(4), {first}}});
  pin_after(5, {CancelRecords{3, {second}}});
  replica.propose(UniqueJobs{Offset(0), true, 3, {{{4, 5}, 0}}});
  replica.produce(Batch{});
  pin_after(6, {UniqueJobs{Offset(0), true, 6, {{{7, 8}, 0}}}});
  pin_after(7, {KeepJobsInPlace{}});
  const share::Change ends = change_of_parts({{Offset(4), Offset(5), share::State::kFinished}});
  pin_after(8,
            {FollowSource{Offset(1), 4},
             share::NoteJobs{
                 "g", Offset(1), {{Offset(2), Offset(3), "why"}}, {}, 4, 5, {Offset(6), Offset(7)}, {ends}}});
  pin_after(18, {change_with_taker()});
  pin_after(19, {steps_of_job()});
  pin_after(19,
            {ChildPage{"g", Offset(6), Offset(10), {rows_of_children()}}, OpenCall{"g", call_of_parent()}});
  pins.check("partition-snapshots.hex");
}

}  // namespace
}  // namespace kontiki::partition

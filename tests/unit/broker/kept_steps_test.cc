// Steps outlast dead letters, redrives and the cleaning of the log. A job whose steps are lost never starts in silence.

#include "kafka/dead_letter.h"
#include "steps_fixture.h"

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using share::VerdictKind;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class KeptStepsTest : public StepsFixture {
 protected:
  static constexpr std::size_t kSegmentBytes = 64u << 10;

  void die_after_a_step() {
    add();
    const Held job = take();
    ASSERT_EQ(save(job, step("charge", "7")), ErrorCode::kNone);
    say(VerdictKind::kReject, job);
  }
  // Finished jobs fill several segments, and expire.
  void work_off_others() {
    for (std::size_t i = 0; i < world.size(); ++i)
      world.host(i, "t", 0)->replica()->set_segment_bytes(kSegmentBytes);
    for (int i = 0; i < 40; ++i) {
      send({record(std::string(30'000, 'x'))});
      say(VerdictKind::kAccept, take());
    }
    const Offset end = host().partition().high_watermark();
    await_on_all(
        [&](const multiraft::Replica& replica) { return replica.log_start().next_offset + 3 >= end; });
  }
  void await_on_all(const std::function<bool(const multiraft::Replica&)>& holds) {
    for (std::size_t i = 0; i < world.size(); ++i) {
      const multiraft::Replica& replica = *world.host(i, "t", 0)->replica();
      ASSERT_TRUE(world.wait([&] { return holds(replica); }, 600 * kSecond)) << i;
    }
  }
  static bool is_segment(const std::string& path) {
    return path.ends_with(".seg") || path.ends_with(".held");
  }
  bool is_in_a_segment(std::string_view text) {
    for (std::size_t i = 0; i < world.size(); ++i)
      for (const std::string& path : world.node(i).disk().files())
        if (is_segment(path) && world.node(i).disk().contents(path)->text().contains(text)) return true;
    return false;
  }
  static int damage_steps(sim::SimDisk& disk) {
    int flips = 0;
    for (const std::string& path : disk.files()) {
      const auto at = is_segment(path) ? disk.contents(path)->text().find("<lost>") : std::string::npos;
      if (at != std::string::npos && disk.flip_bit(path, at, 1)) ++flips;
    }
    return flips;
  }
};

TEST_F(KeptStepsTest, ARedriveRepeatsOnlyTheWaitThatTheVerdictNames) {
  add();
  Held job = take();
  ASSERT_EQ(save(job, step("charge", "7")), ErrorCode::kNone);
  ASSERT_EQ(wait(job, {signal_within(0, "handled"), signal_within(0, "fatal")}), ErrorCode::kNone);
  job = take();
  read(job);
  say(VerdictKind::kRelease, job, "handled");
  job = take();
  EXPECT_THAT(read(job), ElementsAre("charge=7", "handled=timed out", "fatal=timed out"));
  say(VerdictKind::kReject, job, "fatal");
  redrive();
  EXPECT_THAT(table().places_of(Offset(0)), IsEmpty());
  job = take();
  EXPECT_TRUE(job.has_steps);
  EXPECT_THAT(read(job), ElementsAre("charge=7", "handled=timed out"));
}

// Such a take gets the job in the commit of its record.
TEST_F(KeptStepsTest, ATakeThatWaitsDuringTheRedriveLearnsOfThem) {
  die_after_a_step();
  TestClient idle = world.client(leader());
  const auto waiting = idle.send(kafka::TakeJobsRequest{.group_id = "t",
                                                        .topic_id = topic_id(),
                                                        .partitions = {0},
                                                        .member_id = "idle",
                                                        .max_wait_ms = 20'000},
                                 0);
  redrive();
  EXPECT_THAT(idle.receive<kafka::TakeJobsRequest>(waiting, 0).partitions.at(0).with_steps, ElementsAre(1));
}

TEST_F(KeptStepsTest, ARedriveFromTheStartDropsThem) {
  die_after_a_step();
  redrive(true);
  EXPECT_FALSE(take().has_steps);
}

TEST_F(KeptStepsTest, AMebibyteOfThemStopsNoRedriveOfAFullJob) {
  set_topic("max.message.bytes", "2000");
  send(std::vector(1, record(std::string(1800, 'j'))));
  send(std::vector(1, record(std::string(1800, 'k'))));
  for (const Held& job : take_all()) {
    for (const char* name : {"a", "b", "c", "d"})
      ASSERT_EQ(save(job, step(name, std::string(kStepValueBytesMax, *name))), ErrorCode::kNone);
    say(VerdictKind::kReject, job);
  }
  redrive();
  for (int i = 0; i < 2; ++i)
    EXPECT_THAT(read(take()),
                ElementsAre("a=262144 bytes", "b=262144 bytes", "c=262144 bytes", "d=262144 bytes"));
}

TEST_F(KeptStepsTest, TheNextLeaderWritesThemIntoTheLetterOfAnOpenPlan) {
  die_after_a_step();
  ASSERT_TRUE(world.wait([&] { return !host().partition().moves().plans().empty(); }));
  restart_all();
  run(5);
  redrive();
  EXPECT_THAT(read(take()), ElementsAre("charge=7"));
}

TEST_F(KeptStepsTest, AClientsCopyOfTheirHeadersGivesNoJobSteps) {
  const Slice steps = encode_steps({{.name = "charge", .value = Slice::copy_of("of another job")}});
  NewRecord copy = record("job", kLetterStepsHeader, steps.text());
  copy.add({kRedriveStepsHeader, steps.bytes()});
  send({copy});
  const Held job = take();
  EXPECT_FALSE(job.has_steps);
  say(VerdictKind::kReject, job);
  redrive();
  EXPECT_THAT(moved(), ElementsAre(Not(HasSubstr("of another job"))));
  EXPECT_FALSE(take().has_steps);
}

TEST_F(KeptStepsTest, CleaningKeepsThoseOfAWaitingJob) {
  set_topic("retention.finished.ms", "1000");
  add();
  const Held job = take();
  ASSERT_EQ(save(job, step("charge", "7")), ErrorCode::kNone);
  ASSERT_EQ(wait(job, {signal_within(-1)}), ErrorCode::kNone);
  work_off_others();
  ASSERT_GT(host().replica()->log_start().index, table().places_of(Offset(0)).back().entry);
  restart_all();
  run(5);
  ASSERT_EQ(signal(0, "yes"), ErrorCode::kNone);
  EXPECT_THAT(read(take()), ElementsAre("charge=7", "go=yes"));
}

// The value shares a file with the much larger ones of a job that still waits, and its job's record is in another file.
TEST_F(KeptStepsTest, AValueLeavesTheDiskAfterItsJobHasEnded) {
  set_topic("retention.finished.ms", "1000");
  set_topic("segment.ms", "60000");
  send({record(std::string(50'000, 'j'))});
  const Held ending = take();
  work_off_others();
  add();
  const Held waiting = take();
  for (int i = 0; i < 10; ++i) {
    ASSERT_EQ(save(waiting, step(std::to_string(i), std::string(12'000, 'v'))), ErrorCode::kNone);
    if (i == 4) save(ending, step("charge", "<secret>"));
  }
  ASSERT_EQ(wait(waiting, {signal_within(-1)}), ErrorCode::kNone);
  work_off_others();
  ASSERT_TRUE(is_in_a_segment("<secret>"));
  ASSERT_EQ(say(VerdictKind::kAccept, ending), share::Ruling::kDone);
  for (int i = 0; i < 120 && is_in_a_segment("<secret>"); ++i) run(10);
  EXPECT_FALSE(is_in_a_segment("<secret>"));
  ASSERT_EQ(signal(waiting.offset, "yes"), ErrorCode::kNone);
  EXPECT_THAT(read(take()), testing::SizeIs(11));
}

// The queue gets no further record, and the value lies behind a step that is still needed.
class IdleQueueTest : public KeptStepsTest, public testing::WithParamInterface<bool> {};

TEST_P(IdleQueueTest, AValueLeavesTheDiskAlsoFromTheEndOfTheLog) {
  set_topic("retention.finished.ms", "1000");
  set_topic("segment.ms", "60000");
  add(2);
  const Held ending = take(), waiting = take();
  work_off_others();
  if (GetParam()) add();
  ASSERT_EQ(save(waiting, step("kept", "1")), ErrorCode::kNone);
  ASSERT_EQ(save(ending, step("charge", "<secret>")), ErrorCode::kNone);
  ASSERT_EQ(wait(waiting, {signal_within(-1)}), ErrorCode::kNone);
  const Index entry = table().places_of(Offset(ending.offset)).front().entry;
  // Another topic turns the write-ahead log over, so the value reaches a segment.
  world.create_topic("busy", 1, 3, {{"retention.bytes", "1048576"}});
  for (int i = 0; i < 200 && !is_in_a_segment("<secret>"); ++i, run(1))
    world.client(world.leader("busy", 0).value())
        .call(produce_of("busy", 0, batch_from(std::vector{record(std::string(30'000, 'x'))})),
              kProduceVersion);
  ASSERT_TRUE(is_in_a_segment("<secret>"));
  ASSERT_EQ(say(VerdictKind::kAccept, ending), share::Ruling::kDone);
  for (int i = 0; i < 48 && is_in_a_segment("<secret>"); ++i) run(10);
  EXPECT_FALSE(is_in_a_segment("<secret>"));
  EXPECT_GE(host().replica()->log_start().index, entry);
}

INSTANTIATE_TEST_SUITE_P(BesideAWaitingRecord, IdleQueueTest, testing::Bool());

// The steps of a redriven job stand before its record, and so behind the records that go.
TEST_F(KeptStepsTest, RetentionOfEarlierJobsKeepsThoseOfARedrivenJob) {
  for (int i = 0; i < 8; ++i) die_after_a_step();
  run(2);
  const auto answer =
      world.client(world.leader(kOut, 0).value())
          .call(kafka::RedriveDeadLettersRequest{.topic = kOut, .count_max = 1, .target_topic = ""}, 0);
  ASSERT_EQ(answer.count, 1);
  // Retention takes no entry that is younger than two minutes.
  run(150);
  host().delete_records(Offset(8), world.sim().now_us() + 60 * kSecond, [](ErrorCode, Offset) {});
  await_on_all(
      [](const multiraft::Replica& replica) { return replica.log_start().next_offset == Offset(8); });
  EXPECT_LT(host().replica()->log_start().index, table().places_of(Offset(8)).front().entry);
  EXPECT_THAT(read(take()), ElementsAre("charge=7"));
}

TEST_F(KeptStepsTest, ALostStepMakesADeadLetterThatSaysSo) {
  set_topic("retention.finished.ms", "1000");
  add();
  const Held first = take();
  ASSERT_EQ(save(first, step("kept", "1")), ErrorCode::kNone);
  ASSERT_EQ(save(first, step("charge", "<lost>")), ErrorCode::kNone);
  ASSERT_EQ(wait(first, {signal_within(-1)}), ErrorCode::kNone);
  work_off_others();
  for (std::size_t i = 0; i < world.size(); ++i) ASSERT_TRUE(world.stop(i));
  for (std::size_t i = 0; i < world.size(); ++i) {
    ASSERT_EQ(damage_steps(world.node(i).disk()), 1);
    world.start(i);
  }
  run(40);
  ASSERT_EQ(signal(0, "yes"), ErrorCode::kNone);
  const Held job = take();
  // The first read finds the damage, and the brokers then look for a sound copy.
  ask(saving(job, {}));
  run(40);
  const ErrorCode error = ask(saving(job, {})).error_code;
  EXPECT_THAT(error, testing::AnyOf(ErrorCode::kResourceNotFound, ErrorCode::kInvalidRecordState));
  redrive();
  EXPECT_THAT(moved(),
              ElementsAre(HasSubstr("reason=the brokers may have lost steps or signals of the job")));
  EXPECT_THAT(read(take()), ElementsAre("kept=1", "go=yes"));
}

}  // namespace
}  // namespace kontiki::broker

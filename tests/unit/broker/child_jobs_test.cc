// A parent gets the ends of all its children once and in order, and a pipeline has one dead letter.

#include "children_fixture.h"
#include "kafka/job_headers.h"

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class ChildJobsTest : public ChildrenFixture {};

TEST_F(ChildJobsTest, AParentWakesOnceWithTheResultsInOrder) {
  call(new_parent(), {{second}, {first}, {second}});
  EXPECT_EQ(show(0).why, Shown::kChildren);
  const std::vector<Job> two = jobs_of(second);
  ASSERT_THAT(two, SizeIs(2));
  EXPECT_TRUE(two[0].keeps_results) << "the queue itself keeps none";
  accept(two[1], "third");
  accept(two[0], "first");
  EXPECT_THAT(jobs_of(parents), IsEmpty());
  accept(job_of(first));
  const Job woken = job_of(parents);
  EXPECT_EQ(woken.deliveries, 1);
  EXPECT_THAT(ends_of(woken), ElementsAre("accepted first", "accepted", "accepted third"));
  run(1);
  EXPECT_EQ(unfinished_in(first) + unfinished_in(second), 0);
  EXPECT_EQ(world.broker(0).shard(0).cluster().topic("results.c"), nullptr);
  EXPECT_THAT(moved("c"), ElementsAre("child")) << "the stored job does not have the header";
  EXPECT_TRUE(state_of(parents).calls().is_empty());
  run(240);
  EXPECT_TRUE(state_of(first).children().is_empty());
}

TEST_F(ChildJobsTest, AWorkerThatWaitsAtTheLeaderIsAskedForTheChildsResult) {
  const Job parent = new_parent();
  jobs_of(first);
  TestClient worker = world.client(leader_of(first));
  const auto take = worker.send(kafka::TakeJobsRequest{.group_id = "c",
                                                       .topic_id = id_of("c"),
                                                       .partitions = {0},
                                                       .member_id = "idle",
                                                       .max_wait_ms = 10'000,
                                                       .max_records = 1},
                                0);
  run(1);
  call(parent, Children(1));
  const auto answer = worker.receive<kafka::TakeJobsRequest>(take, 0);
  EXPECT_THAT(answer.partitions, SizeIs(1));
  EXPECT_TRUE(answer.keeps_results);
}

TEST_F(ChildJobsTest, AReplayStoresOnlyTheMissingChildrenInTheirSavedPartitions) {
  const Job parent = new_parent();
  auto opened = open_call(parent, {{first}, {first}, {second}});
  const auto all = opened;
  opened.unfinished.resize(1);
  add_children({{first}}, opened);
  accept(job_of(first), "1");
  run(1);
  add_children({{first}, {first}, {second}}, all);
  EXPECT_THAT(call(parent, {{second}, {second}, {first}}), ElementsAre(1, 2));
  EXPECT_EQ(state_of(first).high_watermark(), Offset(2));
  EXPECT_EQ(state_of(second).high_watermark(), Offset(1));
}

TEST_F(ChildJobsTest, EachEndButAnAcceptanceIsAFailureWithoutALetter) {
  set_topic("queue.tries", "1", "c");
  set_topic("queue.dead.letters", kOut, "c");
  const Job parent = new_parent();
  const Children children{{first}, {first}, {first}, {first}, {second}, {first}};
  auto opened = open_call(parent, children);
  NewRecord expiring = child_record(opened.unfinished.back().header);
  expiring.add({"ttl", as_bytes("500")});
  opened.unfinished.pop_back();
  add_children(children, opened);
  const std::vector<Job> jobs = jobs_of(first);
  ASSERT_THAT(jobs, SizeIs(4));
  add_at(first, {expiring});
  call(parent, children);
  reject(jobs[0], "bad page");
  settle(jobs[1], {.kind = static_cast<std::int8_t>(share::VerdictKind::kRelease), .reason = "down"});
  cancel(first, jobs[2].offset);
  settle(jobs[3], {.result_error = "no JSON"});
  host_of(second).delete_records(PartitionHost::kAllRecords, world.sim().now_us() + 10 * kSecond,
                                 [](auto, auto) {});
  run(3);
  EXPECT_THAT(ends_of(job_of(parents)), ElementsAre("rejected bad page", "tries down", "cancelled",
                                                    "result no JSON", "purged", "expired"));
  EXPECT_EQ(state_of({kOut, 0}).high_watermark(), Offset(0));
  const auto shown = ask_at(first, kafka::ListJobsRequest{.topic = "c", .offset = 0}).jobs.at(0);
  EXPECT_EQ(shown.outcome, Shown::kDropped);
}

TEST_F(ChildJobsTest, OrdinaryJobsBetweenChildrenKeepTheRulesOfTheirQueue) {
  set_topic("queue.dead.letters", kOut, "c");
  set_topic("queue.results.ms", "3600000", "c");
  const Job parent = new_parent();
  const auto opened = open_call(parent, Children(2));
  add_at(first, {record("a"), child_record(opened.unfinished[0].header), record("b"),
                 child_record(opened.unfinished[1].header)});
  call(parent, Children(2));
  const std::vector<Job> jobs = jobs_of(first);
  ASSERT_THAT(jobs, SizeIs(4));
  for (const std::size_t i : {0u, 1u, 2u}) reject(jobs[i], "same");
  accept(jobs[3], "4");
  run(5);
  EXPECT_THAT(ends_of(job_of(parents)), ElementsAre("rejected same", "accepted 4"));
  EXPECT_THAT(moved(), ElementsAre(testing::StartsWith("a "), testing::StartsWith("b ")));
  EXPECT_EQ(state_of({"results.c", 0}).high_watermark(), Offset(1));
}

TEST_F(ChildJobsTest, ARedriveRunsOnlyTheFailedGrandchildAndItContinuesAtItsFailedStep) {
  create_queue("g", 1);
  const QueuePlace third{"g", 0};
  const Children grandchildren(3, {third});
  call(new_parent(), {{first}, {second}});
  accept(job_of(second), "kept");
  call(job_of(first), grandchildren);
  const std::vector<Job> jobs = jobs_of(third);
  ASSERT_THAT(jobs, SizeIs(3));
  accept(jobs[0], "0");
  save_at(jobs[1], {step("charge", "7")});
  reject(jobs[1], "down");
  accept(jobs[2], "2");
  reject(job_of(first), "a child has failed", "call");
  reject(job_of(parents), "a child has failed", "call");
  redrive();
  EXPECT_THAT(moved(), SizeIs(1));

  EXPECT_THAT(call(job_of(parents), {{first}, {second}}), ElementsAre(0));
  const Job middle = job_of(first);
  EXPECT_TRUE(middle.has_steps);
  run(1);
  EXPECT_THAT(call(middle, grandchildren), ElementsAre(1));
  const Job last = job_of(third);
  run(1);
  EXPECT_THAT(texts_of(save_at(last, {}).steps), ElementsAre("charge=7"));
  accept(last, "1");
  const Job woken = job_of(first);
  EXPECT_THAT(ends_of(woken), ElementsAre("accepted 0", "accepted 1", "accepted 2"));
  accept(woken, "all");
  EXPECT_THAT(ends_of(job_of(parents)), ElementsAre("accepted all", "accepted kept"));
  EXPECT_EQ(state_of(third).high_watermark(), Offset(4));
}

TEST_F(ChildJobsTest, ACancelledRootTakesItsDescendantsWithItAlsoThoseThatComeLate) {
  call(new_parent(), {{first}, {first}});
  const Job caller = job_of(first);
  const Children grandchildren(2, {second});
  auto opened = open_call(caller, grandchildren);
  auto late = opened;
  opened.unfinished.resize(1);
  add_children(grandchildren, opened);
  cancel(parents, 0);
  run(1);
  EXPECT_EQ(unfinished_in(second), 0);
  EXPECT_EQ(open_call(caller, grandchildren).error_code, ErrorCode::kInvalidRecordState);
  add_children(grandchildren, late);
  EXPECT_EQ(state_of(second).high_watermark(), Offset(2));
  accept(caller);
  run(5);
  EXPECT_EQ(unfinished_in(first) + unfinished_in(second), 0);
  EXPECT_THAT(state_of(second).children().open(), IsEmpty());
}

TEST_F(ChildJobsTest, ATimeoutClosesTheCallAndItsFirstRequestFixesIt) {
  const Job parent = new_parent();
  open_call(parent, Children(2), 20'000);
  run(10);
  call(parent, Children(2), 20'000);
  accept(job_of(first), "1");
  run(8);
  EXPECT_THAT(jobs_of(parents), IsEmpty());
  run(3);
  EXPECT_THAT(ends_of(job_of(parents)), ElementsAre("accepted 1", "timeout"));
  EXPECT_EQ(unfinished_in(first), 0);
}

TEST_F(ChildJobsTest, ResultsAndStepsBeyondTheParentsRoomFailTheirChildrenOrStartAnew) {
  call(new_parent(), Children(7));
  const std::vector<Job> jobs = jobs_of(first);
  ASSERT_THAT(jobs, SizeIs(7));
  const std::string large(250'000, 'x');
  for (std::size_t i = 0; i < 5; ++i) accept(jobs[i], large);
  for (const Job& job : {jobs[5], jobs[6]}) {
    for (const char* name : {"a", "b", "c"}) save_at(job, {step(name, large)});
    reject(job, "down");
  }
  run(2);
  const std::string kept = "accepted 250000 bytes";
  const Job parent = job_of(parents);
  EXPECT_THAT(ends_of(parent),
              ElementsAre(kept, kept, kept, kept, "result", "rejected down", "rejected down anew"));
  reject(parent, "a child has failed", "call");
  redrive();
  EXPECT_THAT(call(job_of(parents), Children(7)), ElementsAre(4, 5, 6));
  run(1);
  const std::vector<Job> again = jobs_of(first);
  ASSERT_THAT(again, SizeIs(3));
  EXPECT_THAT(texts_of(save_at(again[1], {}).steps), SizeIs(3));
  EXPECT_FALSE(again[2].has_steps);
}

TEST_F(ChildJobsTest, TheResultsOfManyWaitingParentsMoveIntoTheirSteps) {
  constexpr int kParents = 50;
  for (int i = 0; i < kParents; ++i) call(new_parent(), {{first}, {second}});
  for (const Job& job : jobs_of(first))
    accept(job, std::string(200'000 + static_cast<std::size_t>(job.offset), 'x'));
  run(2);
  EXPECT_LE(state_of(parents).calls().word_bytes(), CallKeeper::kWordBytesMax);
  restart_all();
  run(3);
  for (const Job& job : jobs_of(second)) accept(job);
  run(2);
  const std::vector<Job> woken = jobs_of(parents);
  ASSERT_THAT(woken, SizeIs(kParents));
  for (const Job& parent : woken)
    EXPECT_THAT(ends_of(parent),
                ElementsAre(fmt::format("accepted {} bytes", 200'000 + parent.offset), "accepted"));
}

// Both take several reports.
TEST_F(ChildJobsTest, ThousandsOfChildrenEndInOrderOrAreCancelled) {
  constexpr std::size_t kChildren = 5000;
  call(new_parent(), Children(kChildren));
  call(new_parent(), Children(kChildren, {second}));
  cancel(parents, 1);
  kafka::SettleJobsRequest request{"c", id_of("c")};
  Texts expected;
  for (std::size_t left = kChildren; left > 0; left -= 1000)
    for (const Job& job : jobs_of(first, 1000)) {
      const std::string result = std::to_string(job.offset);
      request.verdicts.push_back({.offset = job.offset,
                                  .delivery_count = 1,
                                  .member_id = job.member,
                                  .result = Slice::copy_of(result)});
      expected.push_back("accepted " + result);
    }
  ASSERT_THAT(expected, SizeIs(kChildren));
  ask_at(first, request);
  run(1);
  EXPECT_EQ(ends_of(job_of(parents)), expected);
  EXPECT_EQ(unfinished_in(first) + unfinished_in(second), 0);
}

TEST_F(ChildJobsTest, KeysThatCouldDeadlockAreRefused) {
  create_queue("o", 1, {{"queue.ordered", "true"}});
  const QueuePlace ordered{"o", 0};
  add_at(ordered, {record("job")});
  const Job parent = job_of(ordered);
  EXPECT_THAT(open_call(parent, {{ordered, "key"}}, 1000).error_message, HasSubstr("the key of its parent"));
  EXPECT_THAT(open_call(parent, {{ordered, "other"}}).error_message, HasSubstr("give the call a timeout"));
  call(parent, {{first, "key"}});
  const Job child = job_of(first);
  EXPECT_EQ(open_call(child, {{ordered, "key"}}).error_code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(open_call(child, {{ordered, "key"}}, 1000).error_code, ErrorCode::kNone);
  EXPECT_EQ(open_call(new_parent(), {{ordered, "key"}}).error_code, ErrorCode::kNone);
}

TEST_F(ChildJobsTest, AParentAndItsChildFinishWithAConcurrencyOfOne) {
  set_topic("queue.concurrency", "1");
  call(new_parent(), {{parents}});
  accept(job_of(parents), "1");
  EXPECT_THAT(ends_of(job_of(parents)), ElementsAre("accepted 1"));
}

TEST_F(ChildJobsTest, WrongCallsAreRefused) {
  Job job = new_parent();
  EXPECT_EQ(open_call(job, Children(kCallChildrenMax + 1)).error_code, ErrorCode::kMessageTooLarge);
  EXPECT_EQ(open_call(job, {{{"", 0}}}).error_code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(open_call(job, Children(1), kStepWaitMsMax + 1).error_code, ErrorCode::kInvalidRequest);
  open_call(job, Children(1));
  EXPECT_EQ(open_call(job, Children(2)).error_code, ErrorCode::kDuplicateResource);
  EXPECT_EQ(open_call(job, {{parents}}).error_code, ErrorCode::kDuplicateResource);
  for (int depth = 1; depth <= kChildDepthMax; ++depth) {
    call(job, Children(1));
    job = job_of(first);
  }
  EXPECT_THAT(open_call(job, Children(1)).error_message, HasSubstr("16 deep"));
  EXPECT_THAT(texts_of(open_call(job, {}).steps), SizeIs(1));
  EXPECT_THAT(ends_of(job), IsEmpty());
}

TEST_F(ChildJobsTest, AForgedOrCopiedHeaderChangesNoStep) {
  const Job parent = new_parent();
  const Slice real = open_call(parent, Children(1)).unfinished.at(0).header;
  call(parent, Children(1));
  CallHeader forged = *decode_call_header(real.bytes());
  forged.call.bytes[0] ^= 1;
  forged.resumes = true;
  add_at(second, {child_record(real), child_record(encode_call_header(forged))});
  accept(job_of(second), "forged");
  run(5);
  EXPECT_EQ(unfinished_in(second), 0);
  EXPECT_THAT(jobs_of(parents), IsEmpty());
  EXPECT_EQ(add_at(first, {child_record(Slice::copy_of("nonsense"))}).error_code, ErrorCode::kInvalidRecord);
  NewRecord unique = child_record(encode_call_header(forged));
  unique.add({kafka::kUniqueIdHeader, as_bytes("id")});
  EXPECT_EQ(add_at(first, {unique}).error_code, ErrorCode::kInvalidRecord);
  accept(job_of(first), "real");
  EXPECT_THAT(ends_of(job_of(parents)), ElementsAre("accepted real"));
}

TEST_F(ChildJobsTest, ACopiedHeaderFetchesNoStepsIntoAnotherPartition) {
  call(new_parent(), Children(1));
  const Job child = job_of(first);
  save_at(child, {step("secret", "7")});
  reject(child, "down");
  reject(job_of(parents), "a child has failed", "call");
  redrive();
  add_at(second, {child_record(open_call(job_of(parents), Children(1)).unfinished.at(0).header)});
  run(1);
  const auto read = save_at(job_of(second), {});
  EXPECT_EQ(read.error_code, ErrorCode::kResourceNotFound);
  EXPECT_TRUE(read.steps.empty());
}

TEST_F(ChildJobsTest, BothSidesDescribeTheirTies) {
  call(new_parent(), {{first}, {first}});
  accept(job_of(first), "1");
  run(1);
  const auto open = ask(kafka::DescribeCallsRequest{.topic = "t", .offset = 0}).calls.at(0);
  EXPECT_EQ(decode_call_outcome(open.outcome)->children.at(0).text, Slice::copy_of("1"));
  const auto of_child =
      ask_at(first, kafka::DescribeCallsRequest{.topic = "c", .offset = 1, .call_id = open.id});
  EXPECT_EQ(decode_call_header(of_child.header.bytes()),
            (CallHeader{open.id, 1, false, {parents, Offset(0)}}));
  EXPECT_EQ(of_child.children.at(1).offset, 1);
}

}  // namespace
}  // namespace kontiki::broker

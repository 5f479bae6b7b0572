// The parents' queue "t" of steps_fixture.h, and the children's queue "c" with two partitions. "c" keeps neither results
// nor dead letters. The workers do what the gateway and a library do.
#pragma once

#include "kafka/messages/job_calls.h"
#include "kafka/messages/steer_jobs.h"
#include "model/child_jobs.h"
#include "steps_fixture.h"

#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

class ChildrenFixture : public StepsFixture {
 protected:
  struct Job : Held {
    QueuePlace place = {};
    bool keeps_results = false;
  };
  struct Planned {
    QueuePlace place = {"c", 0};
    std::optional<std::string> key = {};
  };
  using Children = std::vector<Planned>;

  explicit ChildrenFixture(World::Options options = {.nodes = 3, .shards = 2, .seed = 1})
      : StepsFixture(std::move(options)) {
    create_queue("c", 2);
  }
  void create_queue(const std::string& name, std::int32_t partitions, metadata::Configs configs = {}) {
    configs.insert({{"queue.enable", "true"}, {"queue.backoff.ms", "0"}});
    world.create_topic(name, partitions, 3, std::move(configs));
    run(1);
  }
  void delete_queue(const std::string& name) {
    EXPECT_TRUE(world.submit(0, metadata::DeleteTopic{id_of(name)}));
    run(1);
  }
  Uuid id_of(const std::string& queue) {
    return world.broker(some_broker()).shard(0).cluster().topic(queue)->id;
  }
  std::size_t some_broker() { return world.runs(0) ? 0 : 1; }
  std::size_t leader_of(const QueuePlace& place) {
    EXPECT_TRUE(world.wait_leader(place.queue, place.partition));
    return *world.leader(place.queue, place.partition);
  }
  PartitionHost& host_of(const QueuePlace& place) {
    return *world.host(leader_of(place), place.queue, place.partition);
  }
  const partition::Partition& state_of(const QueuePlace& place) { return host_of(place).partition(); }
  template <class Request>
  auto ask_at(const QueuePlace& place, const Request& request) {
    return world.client(leader_of(place)).call(request, 0);
  }
  void commit_at(const QueuePlace& place, const partition::Command& command) {
    bool is_done = false;
    host_of(place).propose(command, world.sim().now_us() + 10 * kSecond,
                           [&](kafka::ErrorCode error) { is_done = error == kafka::ErrorCode::kNone; });
    EXPECT_TRUE(world.wait([&] { return is_done; }));
  }

  std::vector<Job> jobs_of(const QueuePlace& place, std::int32_t records_max = 1000) {
    const std::string member_id = "worker-" + std::to_string(++workers_);
    const auto answer = ask_at(place, kafka::TakeJobsRequest{.group_id = place.queue,
                                                             .topic_id = id_of(place.queue),
                                                             .partitions = {place.partition},
                                                             .member_id = member_id,
                                                             .max_wait_ms = 300,
                                                             .max_records = records_max,
                                                             .lock_ms = kHourMs,
                                                             .isolates_suspects = false});
    EXPECT_EQ(answer.error_code, kafka::ErrorCode::kNone);
    std::vector<Job> jobs;
    for (const auto& partition : answer.partitions)
      for (const auto& acquired : partition.acquired_records)
        for (std::int64_t job = acquired.first_offset; job <= acquired.last_offset; ++job)
          jobs.push_back(
              {{job, acquired.delivery_count, member_id, std::ranges::contains(partition.with_steps, job)},
               place,
               answer.keeps_results});
    return jobs;
  }
  Job job_of(const QueuePlace& place) {
    const std::vector<Job> jobs = jobs_of(place, 1);
    EXPECT_THAT(jobs, testing::SizeIs(1)) << place.queue;
    return jobs.empty() ? Job{{}, place} : jobs.front();
  }
  Job new_parent() {
    add();
    return job_of({"t", 0});
  }
  void settle(const Job& job, kafka::SettleJobsRequest::Verdict verdict) {
    verdict.partition_index = job.place.partition;
    verdict.offset = job.offset;
    verdict.delivery_count = job.deliveries;
    verdict.member_id = job.member;
    const auto answer =
        ask_at(job.place, kafka::SettleJobsRequest{job.place.queue, id_of(job.place.queue), {verdict}});
    EXPECT_EQ(answer.results.at(0).error_code, kafka::ErrorCode::kNone);
  }
  void accept(const Job& job, std::optional<std::string> result = {}) {
    settle(job, {.result = result.transform([](const std::string& text) { return Slice::copy_of(text); })});
  }
  // `failed` names the call that a redrive repeats.
  void reject(const Job& job, std::string error, std::string failed = {}) {
    std::vector<kafka::SettleJobsRequest::FailedStep> steps;
    if (!failed.empty()) steps.push_back({static_cast<std::int8_t>(StepKind::kCall), std::move(failed)});
    settle(job, {.kind = static_cast<std::int8_t>(share::VerdictKind::kReject),
                 .reason = std::move(error),
                 .failed_steps = std::move(steps)});
  }
  void cancel(const QueuePlace& place, std::int64_t job) {
    EXPECT_EQ(
        ask_at(place,
               kafka::SteerJobsRequest{
                   .topic = place.queue, .partition = place.partition, .cancels = true, .offsets = {job}})
            .changed,
        1);
  }
  kafka::SaveStepsResponse save_at(const Job& job, std::vector<Sent> steps, bool waits = false) {
    return ask_at(job.place, kafka::SaveStepsRequest{job.place.queue, job.place.partition, job.offset,
                                                     job.deliveries, job.member, std::move(steps), waits});
  }

  kafka::CallChildrenResponse open_call(const Job& parent, const Children& children,
                                        std::int64_t wait_ms = -1) {
    kafka::CallChildrenRequest request{parent.place.queue,
                                       parent.place.partition,
                                       parent.offset,
                                       parent.deliveries,
                                       parent.member,
                                       "call",
                                       wait_ms};
    for (const Planned& child : children) {
      const kafka::CallChildrenRequest::Place place{child.place.queue, child.place.partition};
      if (!std::ranges::contains(request.places, place)) request.places.push_back(place);
      request.children.push_back(
          {static_cast<std::int32_t>(std::ranges::find(request.places, place) - request.places.begin()),
           child.key.transform([](const std::string& key) { return Slice::copy_of(key); })});
    }
    return ask_at(parent.place, request);
  }
  kafka::ProduceResponse::Partition add_at(const QueuePlace& place, const std::vector<NewRecord>& records) {
    return only(world.client(leader_of(place))
                    .call(produce_of(place.queue, place.partition, batch_from(records)), kProduceVersion));
  }
  NewRecord child_record(const Slice& header, const std::optional<std::string>& key = {}) {
    NewRecord made(now_ms(), key.transform([](const std::string& text) { return as_bytes(text); }),
                   as_bytes("child"));
    made.add({kCallHeader, header.bytes()});
    return made;
  }
  void add_children(const Children& children, const kafka::CallChildrenResponse& opened) {
    std::map<QueuePlace, std::vector<NewRecord>> batches;
    for (const auto& one : opened.unfinished) {
      const Planned& child = children.at(static_cast<std::size_t>(one.number));
      batches[{child.place.queue, one.partition}].push_back(child_record(one.header, child.key));
    }
    for (const auto& [place, records] : batches)
      EXPECT_EQ(add_at(place, records).error_code, kafka::ErrorCode::kNone);
  }
  // It returns the numbers of the children that it has sent.
  std::vector<int> call(const Job& parent, const Children& children, std::int64_t wait_ms = -1) {
    const auto opened = open_call(parent, children, wait_ms);
    EXPECT_EQ(opened.error_code, kafka::ErrorCode::kNone) << opened.error_message;
    add_children(children, opened);
    EXPECT_EQ(save_at(parent, {step("call", "", StepKind::kCall)}, true).error_code, kafka::ErrorCode::kNone);
    std::vector<int> numbers;
    for (const auto& one : opened.unfinished) numbers.push_back(one.number);
    return numbers;
  }
  // Each child is its end, and then its result or error. A long one shows only its size.
  Texts ends_of(const Job& parent) {
    const JobSteps steps = decode_steps(save_at(parent, {}).steps.bytes()).value();
    const auto found = std::ranges::find(steps, "call", &JobStep::name);
    if (found == steps.end() || found->is_open()) return {"open"};
    Texts texts;
    for (const CallOutcome::Child& child : decode_call_outcome(found->value).value().children)
      texts.push_back(std::string(name_of(child.end)) +
                      (!child.text                ? ""
                       : child.text->size() > 100 ? fmt::format(" {} bytes", child.text->size())
                                                  : fmt::format(" {}", child.text->text())) +
                      (child.starts_anew ? " anew" : ""));
    return texts;
  }
  std::int64_t unfinished_in(const QueuePlace& place) {
    const partition::Partition& state = state_of(place);
    return state.share_groups().find(place.queue)->unfinished_in(Offset(0), state.high_watermark());
  }

  const QueuePlace parents{"t", 0}, first{"c", 0}, second{"c", 1};

 private:
  int workers_ = 0;
};

}  // namespace kontiki::broker

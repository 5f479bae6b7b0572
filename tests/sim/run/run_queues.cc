// Run: share groups, dead letters and delayed records.

#include "broker/replicas/partition_host.h"
#include "sim/check/job_flows.h"
#include "sim/check/job_order.h"
#include "sim/check/parked_jobs.h"
#include "sim/run/run.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::sim {
namespace {

constexpr std::int64_t kShareLockUs = 3 * kSecond;
constexpr std::size_t kQueueSegmentBytes = 8u << 10;
constexpr const char* kDueTopic = "due";
constexpr const char* kLettersTopic = "dlq.all";
constexpr const char* kBackTopic = "back";
constexpr std::int32_t kLetterPartitions = 2;
constexpr std::int32_t kDelayPartitions = 3;

}  // namespace

bool Run::set_up_shares() {
  if (plan_.share_groups == 0) return true;
  if (plan_.moves && !set_up_moves()) return false;
  if (plan_.jobs && !set_up_jobs()) return false;
  if (plan_.has_queue && !(set_up_queue() && set_up_steering())) return false;
  for (const std::string& group : share_groups())
    if (!set_up_share_group(group, group == "s0")) return false;
  if (plan_.jobs && !set_up_unique_queue(plan_.moves ? kLettersTopic : "")) return false;
  if (!set_up_adding() || !set_up_flows() || !set_up_pipelines()) return false;
  if (!set_up_limited_queue(plan_.moves ? kLettersTopic : "")) return false;
  return run_for(kSecond);  // until all brokers have the settings
}

std::vector<std::string> Run::share_groups() const {
  std::vector<std::string> groups;
  for (std::size_t i = 0; i < plan_.share_groups; ++i) groups.push_back(fmt::format("s{}", i));
  return groups;
}

bool Run::set_up_share_group(const std::string& group, bool backs_off) {
  metadata::SetGroupConfigs configs{.group = group, .set = {}, .remove = {}};
  configs.set = {{"share.auto.offset.reset", "earliest"},
                 {"share.session.timeout.ms", "6000"},
                 {"share.record.lock.duration.ms", std::to_string(kShareLockUs / 1000)},
                 {"share.delivery.count.limit", std::to_string(kShareDeliveriesMax)}};
  if (plan_.moves)
    configs.set.insert({{"errors.deadletterqueue.topic.name", kLettersTopic},
                        {"errors.deadletterqueue.copy.record.enable", "true"},
                        {"share.release.backoff.mode", backs_off ? "exponential" : "off"},
                        {"share.release.backoff.ms", "300"}});
  return submit(configs, "the settings of a share group");
}

bool Run::create_queue(const std::string& name, std::int32_t partitions, metadata::Configs configs,
                       std::vector<std::string> groups) {
  const Uuid id = Uuid::random(sim_.prng());
  const bool keeps_unfinished = configs.at("retention.unfinished") == "true";
  if (!keeps_unfinished && configs.contains("retention.ms"))
    watch_.expiry.follow(id, std::stoll(configs.at("retention.ms")));
  watch_.whole_logs.follow(id, {.name = name,
                                .groups = std::move(groups),
                                .keeps_unfinished = keeps_unfinished,
                                .segment_bytes = kQueueSegmentBytes});
  return create_topic({.name = name, .id = id, .configs = std::move(configs), .partitions = {}}, partitions,
                      std::min<std::size_t>(plan_.nodes, 3));
}

bool Run::set_up_jobs() {
  const JobsPlan& jobs = *plan_.jobs;
  return create_queue(kJobsTopic, kJobsPartitions - 1,
                      {{"retention.unfinished", jobs.keeps_unfinished ? "true" : "false"},
                       {jobs.retention, "1"},
                       {"record.ttl.enable", "true"}},
                      share_groups());
}

void Run::begin_jobs(Prng& prng, SimNode& host) {
  const Producer::Options options{.number = static_cast<int>(producers_.size()),
                                  .topic = kJobsTopic,
                                  .partitions = kJobsPartitions,
                                  .idempotent = true,
                                  .in_flight_max = 1 + prng.below(5),
                                  .pause_us = 100'000,
                                  .value_bytes_max = 400,
                                  .has_ttl = true};
  producers_.push_back(std::make_unique<Producer>(host, bootstrap(), prng.next(), watch_, options));
  producers_.back()->begin();
  begin_unique_senders(prng, host);
  add_jobs_partition(static_cast<std::int64_t>(prng.below(static_cast<std::uint64_t>(plan_.safety_us / 2))));
}

bool Run::set_up_queue() {
  return create_queue(kQueueTopic, kQueuePartitions,
                      {{"queue.enable", "true"},
                       {"queue.ordered", "true"},
                       {"queue.tries", std::to_string(kShareDeliveriesMax)},
                       {"queue.lock.ms", std::to_string(kShareLockUs / 1000)},
                       {"queue.backoff.ms", "300"},
                       {"queue.backoff.max.ms", "1200"},
                       {"queue.dead.letters", plan_.moves ? kLettersTopic : ""},
                       {"retention.unfinished", "true"},
                       {"retention.finished.ms", "1"}},
                      share_groups());
}

void Run::begin_queue(Prng& prng, SimNode& host) {
  const Producer::Options options{.number = static_cast<int>(producers_.size()),
                                  .topic = kQueueTopic,
                                  .partitions = kQueuePartitions,
                                  .idempotent = true,
                                  .in_flight_max = 1 + prng.below(5),
                                  .pause_us = 150'000,
                                  .delays_relative = plan_.are_clocks_right(),
                                  .is_queue = true};
  producers_.push_back(std::make_unique<Producer>(host, bootstrap(), prng.next(), watch_, options));
  producers_.back()->begin();
}

// Tries again until the partition is there. The producer of the topic does not finish before.
void Run::add_jobs_partition(std::int64_t delay_us) {
  sim_.scheduler().after(delay_us, [this] {
    const metadata::Topic* topic =
        cluster_.metadata() == nullptr ? nullptr : cluster_.metadata()->topic(kJobsTopic);
    if (topic != nullptr && std::ssize(topic->partitions) == kJobsPartitions) return;
    add_jobs_partition(kSecond);
    const std::size_t asked = sim_.prng().below(plan_.nodes);
    if (topic == nullptr || !cluster_.runs(asked)) return;
    const metadata::CreatePartitions add{topic->id, kJobsPartitions - 1, {topic->partitions[0].target()}};
    cluster_.node(asked).executor(0).post([this, asked, add] {
      cluster_.broker(asked).shard(0).submit(add, 5 * kSecond, [](const broker::SubmitResult&) {});
    });
  });
}

// Retention would take delayed records long before they are due. Small batches make many plans.
bool Run::set_up_moves() {
  const auto create = [this](const char* name, std::int32_t partitions, metadata::Configs configs) {
    return create_topic(
        {.name = name, .id = Uuid::random(sim_.prng()), .configs = std::move(configs), .partitions = {}},
        partitions, std::min<std::size_t>(plan_.nodes, 3));
  };
  return create(kLettersTopic, kLetterPartitions,
                {{"errors.deadletterqueue.group.enable", "true"}, {"max.message.bytes", "4000"}}) &&
         create(kDueTopic, 2, {{"message.timestamp.type", "LogAppendTime"}, {"max.message.bytes", "4000"}}) &&
         create(kBackTopic, 2, {}) &&
         create(kDelayTopic, kDelayPartitions, {{"delivery.topic", kDueTopic}, {"retention.ms", "500"}});
}

void Run::begin_share_members(Prng& prng, std::vector<SimNode*>::iterator host) {
  for (std::size_t i = 0; i < plan_.share_clients(); ++i) {
    ShareMember::Options options{.number = static_cast<int>(i),
                                 .group = fmt::format("s{}", i / plan_.share_members),
                                 .topics = {},
                                 .pause_us = plan_.pause_us};
    for (const TopicPlan& topic : plan_.topics)
      if (!topic.compacted) options.topics.push_back(topic.name);
    if (plan_.jobs) options.topics.emplace_back(kJobsTopic);
    if (plan_.has_queue) options.topics.emplace_back(kQueueTopic);
    // The first group finishes records in partitions from which the second has never fetched.
    if (plan_.jobs && options.group != "s0") options.read_last = kJobsTopic;
    if (plan_.jobs) options.topics.emplace_back(kUniqueTopic);
    options.has_second_connection = prng.chance(1, 3);
    options.has_taker = i % plan_.share_members == 0;
    share_members_.push_back(
        std::make_unique<ShareMember>(**host++, bootstrap(), prng.next(), watch_, options));
    share_members_.back()->begin();
  }
}

// A delay that begins by a clock that is ahead would outlast the run.
void Run::begin_delays(Prng& prng, SimNode& host) {
  const Producer::Options options{.number = static_cast<int>(producers_.size()),
                                  .topic = kDelayTopic,
                                  .partitions = kDelayPartitions,
                                  .idempotent = true,
                                  .in_flight_max = 1 + prng.below(5),
                                  .pause_us = 100'000,
                                  .delays = true,
                                  .delays_relative = plan_.are_clocks_right()};
  producers_.push_back(std::make_unique<Producer>(host, bootstrap(), prng.next(), watch_, options));
  producers_.back()->begin();
  using enum QueueOperator::Job;
  for (const QueueOperator::Options& job :
       {QueueOperator::Options{kCancel, kDelayTopic, kDelayPartitions, ""},
        QueueOperator::Options{kRedrive, kLettersTopic, kLetterPartitions, kBackTopic}}) {
    operators_.push_back(std::make_unique<QueueOperator>(host, bootstrap(), prng.next(), watch_, job));
    operators_.back()->begin();
  }
}

std::string Run::describe(const share::Window& window, Offset end) const {
  std::string text = fmt::format(
      "has finished what is below {} of {}, and was given what is below {}: {} ranges, {} records locked, {} backing off, {} archiving, {} parked",
      window.start().value, end.value, window.end().value, window.ranges().size(), window.acquired_records(),
      window.backing_off_records(), window.archiving_records(), window.parked().offsets().count());
  for (const auto& member : share_members_) text += "; " + member->state();
  return text;
}

std::string Run::what_is_not_moved(const broker::PartitionHost& host) {
  const partition::Moves& moves = host.partition().moves();
  const bool has_unread =
      host.name().topic == kDelayTopic && moves.scheduled_end() < host.partition().high_watermark();
  if (!has_unread && moves.waiting().empty() && moves.plans().empty()) return {};
  return fmt::format("records are scheduled up to {}, {} wait, and {} plans are open",
                     moves.scheduled_end().value, moves.waiting().size(), moves.plans().size());
}

std::string Run::what_is_not_finished(const Observer::Partition& group,
                                      const broker::PartitionHost& host) const {
  const WholeLogs::Topic* topic = watch_.whole_logs.topic(group.key.topic);
  if (topic == nullptr) return {};
  const Offset end = host.partition().high_watermark();
  for (const std::string& name : topic->groups) {
    const share::Window* window = host.partition().share_groups().find(name);
    if (window == nullptr) return fmt::format("share group {} has not begun", name);
    if (window->start() < end) return fmt::format("share group {} {}", name, describe(*window, end));
    if (!window->parked().pages().empty()) return fmt::format("share group {} has pages, and no jobs", name);
  }
  return {};
}

std::vector<std::vector<Slice>> Run::logs_of(const std::string& topic) {
  std::vector<std::vector<Slice>> logs;
  for (const Observer::Partition& group : observer_.groups()) {
    if (group.key.topic != cluster_.metadata()->topic(topic)->id) continue;
    Observer::Log log;
    watch_.judge("log agreement", observer_.read_log(group.replicas.front(), group, log));
    logs.push_back(std::move(log.payloads));
  }
  return logs;
}

void Run::audit_moves() {
  watch_.exemptions.grant(Exemption::kDelayWithWrongClock, !plan_.are_clocks_right());
  watch_.judge("delays", watch_.moved.check_copies(logs_of(kDueTopic), plan_.are_clocks_right()));
  watch_.judge("dead letters", watch_.moved.read_dead_letters(logs_of(kLettersTopic)));
  watch_.judge("redrive", watch_.moved.check_redriven(logs_of(kLettersTopic), logs_of(kBackTopic)));
}

// After audit_moves(), which reads the dead letters.
void Run::audit_queues() {
  for (const Observer::Partition& group : observer_.groups()) {
    const WholeLogs::Topic* topic = watch_.whole_logs.topic(group.key.topic);
    if (topic == nullptr) continue;
    const WholeLogs::Partition& whole = watch_.whole_logs.partition(group.key);
    const Index applied = cluster_.host(group.replicas.front(), group.id)->partition().applied();
    if (whole.last() < applied)
      watch_.judge("share groups",
                   fmt::format("{}: no replica could read entry {}", group.name, whole.last().value + 1));
    if (topic->name == JobSteward::kTopic) {
      audit_steering(group.key, whole);
      continue;
    }
    if (topic->name == JobAdder::kTopic) {
      audit_adding(whole);
      continue;
    }
    if (topic->name == FlowRunner::kTopic) {
      watch_.judge("flows", judge_job_flows(whole.log, flow_runner_->accepted(), flow_runner_->lists()));
      continue;
    }
    if (topic->name == Pipelines::kChildren &&
        !watch_.exemptions.grant(Exemption::kIdWithWrongClock, !has_true_clocks()))
      watch_.judge("child jobs", judge_stored_children(whole.log));
    if (topic->name == Pipelines::kChildren || topic->name == Pipelines::kParents) continue;
    if (topic->name == kUniqueTopic)
      watch_.judge("uniqueness",
                   watch_.unique.judge(whole.log, !watch_.exemptions.grant(Exemption::kIdWithWrongClock,
                                                                           !has_true_clocks())));
    watch_.judge("share groups", watch_.shares.judge(group.key, whole.log, whole.losses));
    watch_.judge("lock ends", watch_.lock_ends.judge(group.key, whole.log, whole.losses));
    watch_.judge("parked jobs", judge_parked_jobs(group.key, whole.log, whole.losses));
    if (topic->name == kLimitedTopic)
      watch_.judge("job limits", judge_job_limits(group.key, whole.log, whole.applied_us, *limited_));
    if (topic->name == kQueueTopic || (topic->name == kLimitedTopic && limited_->is_ordered))
      watch_.judge("job order", judge_job_order(group.key, whole.log, whole.losses));
    if (topic->name == kLimitedTopic && limited_->ordered_from)
      watch_.judge("job order", judge_job_order(group.key, whole.log, whole.losses, *limited_->ordered_from));
    if (!plan_.moves) continue;
    for (const std::string& name : topic->groups)
      watch_.judge("dead letters", watch_.moved.check_source(name, topic->name, group.key, whole.log,
                                                             whole.losses, watch_.shares));
  }
}

}  // namespace kontiki::sim

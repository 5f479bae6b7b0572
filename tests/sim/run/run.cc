#include "sim/run/run.h"

#include "base/log.h"
#include "broker/replicas/partition_host.h"
#include "sim/run/retention_load.h"
#include "sim/run/schedule_load.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace kontiki::sim {
namespace {

constexpr std::int64_t kSampleUs = 100'000;
constexpr std::uint64_t kLogsEvery = 10;   // samples
constexpr std::uint64_t kCoresEvery = 25;  // likewise
constexpr std::uint64_t kSharesEvery = 5;  // likewise

// The product's log has one sink per process.
Trace* g_trace = nullptr;
Verdicts* g_verdicts = nullptr;
bool g_damage_expected = false;
void to_log(LogLevel level, std::string_view line) {
  g_trace->note("  log: " + std::string(line));
  const bool damage =
      line.find("damaged") != std::string_view::npos || line.find("aside") != std::string_view::npos;
  // A loss of power may tear an index.
  const bool is_alarm = line.contains("damaged at byte") && !line.contains("idx") && !line.contains(".list");
  if (((level == LogLevel::kError && damage) || is_alarm) && !g_damage_expected)
    g_verdicts->unsafe("own damage",
                       "a broker finds damage, though nothing was done to its data: " + std::string(line));
}

broker::BrokerLimits limits_of(const Plan& plan) {
  constexpr std::size_t kBytesPerKey = 64;
  broker::BrokerLimits limits;
  limits.folder_age_us = 2 * kSecond;
  // Most waiting jobs leave the memory, in pages of three or four rows.
  if (plan.seed % 8 != 0) limits.waiting_jobs_in_memory = plan.seed % 8 == 1 ? 16 : 4;
  limits.page_ahead_ms = 50;
  limits.first_transaction_epoch = plan.first_transaction_epoch;
  if (plan.compaction_keys != 0)
    limits.compaction_bytes_max = plan.compaction_keys * plan.shards * kBytesPerKey;
  return limits;
}

}  // namespace

std::vector<std::string> Run::client_hosts(const Plan& plan) {
  std::vector<std::string> hosts;
  for (std::size_t i = 0; i < plan.producers + plan.consumers + plan.admins + plan.deleters +
                                  plan.groups * plan.members + plan.keyed_producers + plan.transactors +
                                  plan.share_clients() + (plan.moves || plan.jobs ? 1 : 0);
       ++i)
    hosts.push_back("c" + std::to_string(i));
  return hosts;
}

Run::Run(Plan plan, bool print_trace)
    : plan_(std::move(plan)),
      sim_(plan_.seed),
      trace_(sim_.scheduler(), print_trace),
      watch_([this](const std::string& text) { trace_.note(text); }),
      bucket_(sim_.scheduler(), plan_.seed),
      cluster_(sim_, {.nodes = plan_.nodes,
                      .seeds = plan_.seeds,
                      .shards = plan_.shards,
                      .racks = plan_.racks,
                      .seed = plan_.seed,
                      .limits = limits_of(plan_),
                      .scrub_every_ms = plan_.scrub_every_ms,
                      .erase_within_ms = plan_.seed % 3 == 0 ? 8'000 : 3'600'000,
                      .old_brokers = plan_.old_brokers,
                      .node = plan_.node,
                      .replication = plan_.has(FaultKind::kDeath) ? 3 : 0,
                      .tier = {.store = plan_.changes_retention ? &bucket_ : nullptr,
                               .cache_bytes = 1U << 20,
                               .object_bytes = 16U << 10}}),
      observer_(sim_, cluster_, watch_),
      faults_(sim_, cluster_, plan_, watch_, client_hosts(plan_)) {
  for (const std::string& host : client_hosts(plan_)) client_nodes_.push_back(&sim_.add_node(host));
  g_trace = &trace_;
  g_verdicts = &watch_.verdicts;
  g_damage_expected = plan_.has_damage();
  if (g_damage_expected) observer_.expect_damage();
  set_log_sink(&to_log, LogLevel::kInfo);
}

// Clients go last of all and first of everything: no task of theirs may run or die after them.
Run::~Run() {
  for (SimNode* node : client_nodes_) node->crash();
  set_log_sink(nullptr, LogLevel::kError);
  g_trace = nullptr;
}

std::vector<env::Address> Run::bootstrap() const {
  std::vector<env::Address> all;
  for (std::size_t i = 0; i < plan_.nodes; ++i) all.push_back({BrokerCluster::name(i), 9092});
  return all;
}

void Run::observe() {
  next_sample_us_ = sim_.now_us() + kSampleUs;
  ++samples_;
  observer_.sample_metadata();
  observer_.sample_watermarks();
  sample_schedules();
  sample_retention();
  if (plan_.share_groups > 0) {
    observer_.sample_applied();
    observer_.find_queues();
  }
  if (samples_ % kLogsEvery == 0) observer_.sample_logs();
  if (samples_ % 2 == 0) check_replication();
  if (samples_ % kCoresEvery == 0) observer_.sample_cores();
  if (samples_ % kSharesEvery == 0) observer_.sample_shares();
}

bool Run::run_until(const std::function<bool()>& done, std::int64_t timeout_us) {
  const std::int64_t end = sim_.now_us() + timeout_us;
  const auto exited = [this](const BrokerCluster::Exit& exit) { faults_.exited(exit); };
  while (sim_.now_us() < end && watch_.verdicts.clean()) {
    if (done()) return true;
    const std::int64_t until = std::min(end, next_sample_us_);
    while (cluster_.step(until, exited)) {
      observer_.sample_queues(plan_.are_clocks_right());
      if (retention_ != nullptr) retention_->notice_settings();
      if (schedules_ != nullptr) schedules_->notice_leaders();
    }
    if (sim_.now_us() >= next_sample_us_) observe();
  }
  return watch_.verdicts.clean() && done();
}

bool Run::run_for(std::int64_t duration_us) {
  run_until([] { return false; }, duration_us);
  return watch_.verdicts.clean();
}

bool Run::execute() {
  if (!set_up()) return false;
  if (plan_.has(FaultKind::kLasting) && plan_.nodes >= 3 && !serve_through_a_lasting_fault()) return false;
  if (!begin_schedules()) return false;
  begin_schemas();
  if (!begin_retention()) return false;
  begin_clients();
  if (!set_heal_after(plan_.heal_after_ms)) return false;
  faults_.begin();
  if (!run_for(plan_.safety_us)) return false;
  faults_.heal();
  if (limited_) heal_limited_queue();
  if (plan_.has(FaultKind::kOldCopy) && !put_old_copy_back()) return false;
  if (!settle() || !end_schedules() || !end_retention() || !come_to_rest() || !audit()) return false;
  if (!make_retention_mistakes()) return false;
  if (plan_.scatters && !scatter_waiting_jobs()) return false;
  if (plan_.has(FaultKind::kDiskStaysFull) && !fill_disks_and_work_them_off()) return false;
  return audit_health() && fall_and_rise() && audit_health_without_a_broker();
}

// ---- set up ---------------------------------------------------------------------------------------------

bool Run::set_up() {
  for (std::size_t i = 0; i < plan_.nodes; ++i) {
    cluster_.node(i).disk().set_cold(1, 4);
    faults_.restart(i);
  }
  const auto is_formed = [this] {
    if (!faults_.all_running() || !cluster_.all_ready()) return false;
    for (std::size_t i = 0; i < plan_.nodes; ++i)
      if (cluster_.broker(i).shard(0).quorum().voters.size() < plan_.votes()) return false;
    return true;
  };
  if (!run_until(is_formed, kLivenessUs)) {
    watch_.verdicts.stuck("set up", "the cluster does not form");
    return false;
  }
  cluster_.is_founded();
  const bool has_topics = std::all_of(plan_.topics.begin(), plan_.topics.end(),
                                      [this](const TopicPlan& topic) { return create_topic(topic); });
  return has_topics && set_up_shares();
}

bool Run::submit(const metadata::CommandBody& command, const std::string& what) {
  std::optional<broker::SubmitResult> result;
  const std::size_t asked = cluster_.runs(0) ? 0 : 1;
  cluster_.node(asked).executor(0).post([&] {
    cluster_.broker(asked).shard(0).submit(command, 20 * kSecond,
                                           [&](broker::SubmitResult done) { result = done; });
  });
  run_until([&] { return result.has_value(); }, kLivenessUs);
  if (result && *result && (*result)->error == metadata::Error::kNone) return true;
  watch_.verdicts.stuck("set up", what + " cannot be made");
  return false;
}

bool Run::create_topic(const TopicPlan& topic) {
  metadata::CreateTopic create{
      .name = topic.name, .id = Uuid::random(sim_.prng()), .configs = {}, .partitions = {}};
  create.configs["segment.bytes"] = std::to_string(topic.segment_bytes);
  create.configs["retention.bytes"] = std::to_string(topic.retention_bytes);
  create.configs["retention.ms"] = std::to_string(topic.retention_ms);
  if (plan_.share_groups > 0 && !topic.compacted)
    watch_.whole_logs.follow(
        create.id, {.name = topic.name,
                    .groups = share_groups(),
                    .segment_bytes = topic.forgets() ? static_cast<std::size_t>(topic.segment_bytes) : 0});
  if (topic.forgets() && topic.retention_ms >= 0) watch_.expiry.follow(create.id, topic.retention_ms);
  if (topic.log_append_time) create.configs["message.timestamp.type"] = "LogAppendTime";
  if (topic.compacted) {
    create.configs["cleanup.policy"] = "compact";
    create.configs["segment.ms"] = "3000";
    create.configs["min.cleanable.dirty.ratio"] = "0.2";
    create.configs["delete.retention.ms"] = "2000";
    watch_.compacting(create.id);
  }
  topic_plans_[create.id] = static_cast<std::size_t>(&topic - plan_.topics.data());
  return create_topic(std::move(create), topic.partitions, topic.replication);
}

bool Run::create_topic(metadata::CreateTopic create, std::int32_t partitions, std::size_t replication) {
  for (std::int32_t p = 0; p < partitions; ++p) {
    auto& replicas = create.partitions.emplace_back();
    for (std::size_t r = 0; r < replication; ++r)
      replicas.push_back(cluster_.id((static_cast<std::size_t>(p) + r) % plan_.nodes));
  }
  return submit(create, create.name);
}

const TopicPlan* Run::topic_plan(const Uuid& id) const {
  const auto it = topic_plans_.find(id);
  return it == topic_plans_.end() ? nullptr : &plan_.topics[it->second];
}

void Run::begin_clients() {
  Prng prng(sim_.prng().next());
  auto host = client_nodes_.begin();
  std::vector<std::string> names;
  for (const TopicPlan& topic : plan_.topics) names.push_back(topic.name);
  for (std::size_t i = 0; i < plan_.producers; ++i) {
    const TopicPlan& topic = plan_.topics[i % plan_.plain_topics()];
    const bool idempotent = prng.chance(2, 3), large = prng.chance(1, 6);
    static constexpr std::int16_t kAcks[] = {-1, -1, 1, 1, 0};
    Producer::Options options{.number = static_cast<int>(i),
                              .topic = topic.name,
                              .partitions = topic.partitions,
                              .acks = idempotent ? std::int16_t{-1} : kAcks[prng.below(5)],
                              .idempotent = idempotent,
                              .in_flight_max = 1 + prng.below(5),
                              .pause_us = large ? 4 * plan_.pause_us : plan_.pause_us,
                              .records_max = 1 + prng.below(8),
                              .value_bytes_max = large ? 20'000u : 200u,
                              .topic_may_go = false};
    producers_.push_back(std::make_unique<Producer>(**host++, bootstrap(), prng.next(), watch_, options));
    producers_.back()->begin();
  }
  for (std::size_t i = 0; i < plan_.consumers; ++i) {
    Consumer::Options options{.number = static_cast<int>(i),
                              .topics = names,
                              .max_wait_ms = static_cast<std::int32_t>(50 + prng.below(1000)),
                              .partition_bytes = prng.chance(1, 3) ? 300 : 64 << 10,
                              .read_committed = plan_.transactors > 0 && i + 1 == plan_.consumers};
    if (plan_.racks != 0) options.rack = BrokerCluster::rack(i % plan_.racks);
    consumers_.push_back(std::make_unique<Consumer>(**host++, bootstrap(), prng.next(), watch_, options));
    consumers_.back()->begin();
  }
  for (std::size_t i = 0; i < plan_.admins; ++i) {
    Admin::Options options{
        .number = static_cast<int>(i),
        .names = 3,
        .partitions_max = plan_.admin_partitions_max,
        .replication_min = static_cast<std::int16_t>(plan_.replication_min),
        .replication_max = static_cast<std::int16_t>(std::min<std::size_t>(plan_.nodes, 3)),
        .pause_us = 800'000};
    admins_.push_back(std::make_unique<Admin>(**host++, bootstrap(), prng.next(), watch_, options));
    admins_.back()->begin();
  }
  for (std::size_t i = 0; i < plan_.groups * plan_.members; ++i) {
    GroupMember::Options options{
        .number = static_cast<int>(i),
        .group = fmt::format("g{}", i / plan_.members),
        .topics = {names.begin(), names.begin() + static_cast<std::ptrdiff_t>(plan_.plain_topics())},
        .session_timeout_ms = static_cast<std::int32_t>(1'000 + prng.below(4'000)),
        .is_static = prng.chance(1, 3),
        .broker_assigns = i / plan_.members % 2 == 1};
    members_.push_back(std::make_unique<GroupMember>(**host++, bootstrap(), prng.next(), watch_, options));
    members_.back()->begin();
  }
  for (std::size_t i = 0; i < plan_.deleters; ++i) {
    Deleter::Options options;
    for (const TopicPlan& topic : plan_.topics)
      if (topic.forgets()) options.topics.push_back(topic.name);
    deleters_.push_back(std::make_unique<Deleter>(**host++, bootstrap(), prng.next(), watch_, options));
    deleters_.back()->begin();
  }
  for (std::size_t i = 0; i < plan_.keyed_producers; ++i) {
    const TopicPlan& topic = plan_.topics.back();
    Producer::Options options{.number = static_cast<int>(plan_.producers + i),
                              .topic = topic.name,
                              .partitions = topic.partitions,
                              .idempotent = i == 0,
                              .in_flight_max = 1 + prng.below(5),
                              .pause_us = plan_.pause_us,
                              .records_max = 1 + prng.below(8),
                              .value_bytes_max = prng.chance(1, 3) ? 2'000u : 200u,
                              .compacted = true};
    producers_.push_back(std::make_unique<Producer>(**host++, bootstrap(), prng.next(), watch_, options));
    producers_.back()->begin();
  }
  for (std::size_t i = 0; i < plan_.transactors; ++i) {
    Transactor::Options options{.number = static_cast<int>(i),
                                .topics = {},
                                .timeout_ms = static_cast<std::int32_t>(5'000 + prng.below(25'000)),
                                .pause_us = plan_.pause_us};
    for (const TopicPlan& topic : plan_.topics)
      if (!topic.forgets() && !topic.compacted) options.topics.push_back(topic.name);
    transactors_.push_back(std::make_unique<Transactor>(**host++, bootstrap(), prng.next(), watch_, options));
    transactors_.back()->begin();
  }
  begin_share_members(prng, host);
  if (plan_.moves) begin_delays(prng, *client_nodes_.back());
  if (plan_.jobs) begin_jobs(prng, *client_nodes_.back());
  if (plan_.has_queue) begin_queue(prng, *client_nodes_.back());
  if (limited_) begin_limited_queue();
  if (steward_) steward_->begin();
  if (adder_) adder_->begin();
  if (flow_runner_) flow_runner_->begin();
  if (pipelines_) pipelines_->begin();
}

// ---- liveness -------------------------------------------------------------------------------------------

std::string Run::describe(const Observer::Partition& group) {
  std::string out;
  for (const std::size_t i : group.replicas) {
    multiraft::Replica* member = cluster_.member(i, group.id);
    out += fmt::format("[n{}: {}] ", i, member == nullptr ? "no member" : member->core().describe());
  }
  return out;
}

Observer::Partition Run::metadata_group() const {
  Observer::Partition group{.id = kMetadataLog, .key = {}, .name = "metadata", .replicas = {}};
  for (std::size_t i = 0; i < plan_.nodes; ++i) group.replicas.push_back(i);
  return group;
}

std::string Run::what_is_missing(const Observer::Partition& group) {
  const auto leader = cluster_.leader(group.id);
  if (!leader) return group.name + " has no leader that serves: " + describe(group);
  broker::ReplicaHost* lead = cluster_.replica(*leader, group.id);
  for (const std::size_t i : group.replicas) {
    broker::ReplicaHost* host = cluster_.replica(i, group.id);
    if (host == nullptr || host->replica() == nullptr)
      return fmt::format("{} has no replica on n{}", group.name, i);
    if (host->replica()->applied() != lead->replica()->applied())
      return fmt::format("{}: n{} has applied up to {}, the leader n{} up to {}: {}", group.name, i,
                         host->replica()->applied().value, *leader, lead->replica()->applied().value,
                         describe(group));
    if (host->replica()->core().persisted() != host->replica()->core().last_index())
      return fmt::format("{}: n{} has entries up to {}, but only {} is on its disk", group.name, i,
                         host->replica()->core().last_index().value,
                         host->replica()->core().persisted().value);
    if (host->replica()->core().commit() != lead->replica()->core().commit())
      return fmt::format("{}: n{} knows as committed {}, the leader n{} {}", group.name, i,
                         host->replica()->core().commit().value, *leader,
                         lead->replica()->core().commit().value);
  }
  if (const broker::PartitionHost* host = cluster_.host(*leader, group.id)) {
    if (auto what = what_is_not_moved(*host); !what.empty()) return group.name + ": " + what;
    if (auto what = what_is_not_finished(group, *host); !what.empty()) return group.name + ": " + what;
  }
  if (topic_plan(group.key.topic) == nullptr) return {};
  const Offset end = cluster_.host(*leader, group.id)->partition().high_watermark();
  for (std::size_t c = 0; c < consumers_.size(); ++c)
    if (consumers_[c]->position(group.key) < end)
      return fmt::format("{}: consumer {} has read up to {} of {}", group.name, c,
                         consumers_[c]->position(group.key).value, end.value);
  return {};
}

// Every shard follows the metadata at its own pace.
std::string Run::what_is_missing_in_metadata() {
  std::map<Index, std::string> applied;
  for (std::size_t i = 0; i < cluster_.size(); ++i)
    for (std::size_t s = 0; s < cluster_.broker(i).shard_count(); ++s)
      applied[cluster_.broker(i).shard(s).cluster().applied()] = fmt::format("n{} shard {}", i, s);
  if (applied.size() == 1) return {};
  const auto& [least, behind] = *applied.begin();
  const auto& [most, ahead] = *applied.rbegin();
  return fmt::format("metadata: {} has applied up to {}, {} up to {}", behind, least.value, ahead,
                     most.value);
}

std::string Run::what_is_missing() {
  if (!faults_.all_running()) return "not every broker runs";
  if (!cluster_.all_ready()) return "not every broker is ready: metadata: " + describe(metadata_group());
  if (auto what = what_is_missing_in_metadata(); !what.empty()) return what;
  for (const Observer::Partition& group : observer_.groups())
    if (auto what = what_is_missing(group); !what.empty()) return what;
  for (std::size_t i = 0; i < cluster_.size(); ++i)
    if (faults_.pending_repairs(i) > 0) return fmt::format("n{} has damage that is not repaired", i);
  if (full_disks() > 0) return fmt::format("{} disks are still nearly full", full_disks());
  for (const auto& producer : producers_)
    if (!producer->finished()) return producer->state() + " has not finished";
  for (const auto& admin : admins_)
    if (!admin->finished()) return admin->state() + " has not finished";
  for (const auto& member : members_)
    if (!member->finished()) return member->state() + " has not finished";
  for (const auto& deleter : deleters_)
    if (!deleter->finished()) return "the deleter has not finished";
  for (const auto& one : operators_)
    if (!one->finished()) return "an operator of queues has not finished";
  if (adder_ && !adder_->finished()) return "the adder of jobs has not finished";
  if (flow_runner_ && !flow_runner_->finished()) return "the runner of flows has not finished";
  if (pipelines_ && !pipelines_->stranded().empty())
    return "the parent " + pipelines_->stranded() + " is stranded";
  if (steward_ && !steward_->finished()) return "the steward of jobs has not finished";
  for (const auto& sender : unique_senders_)
    if (!sender->finished()) return "a sender of unique jobs has not finished";
  for (const auto& transactor : transactors_)
    if (!transactor->finished()) return transactor->state() + " has not finished";
  return {};
}

bool Run::settle() {
  if (!run_for(2 * kSecond)) return false;
  for (const auto& producer : producers_) producer->finish();
  for (const auto& admin : admins_) admin->finish();
  for (const auto& member : members_) member->finish();
  for (const auto& deleter : deleters_) deleter->finish();
  for (const auto& transactor : transactors_) transactor->finish();
  for (const auto& member : share_members_) member->finish();
  for (const auto& one : operators_) one->finish();
  if (steward_) steward_->finish();
  if (adder_) adder_->finish();
  if (flow_runner_) flow_runner_->finish();
  if (pipelines_) pipelines_->finish();
  for (const auto& sender : unique_senders_) sender->finish();
  if (run_until([this] { return what_is_missing().empty(); }, kLivenessUs)) return true;
  if (watch_.verdicts.clean())
    watch_.verdicts.stuck(
        "liveness", fmt::format("{} s after the last fault: {}", kLivenessUs / kSecond, what_is_missing()));
  return false;
}

// A newer version does not please, and what was saved before it is put back.
bool Run::put_old_copy_back() {
  const auto all_are_well = [this] {
    const auto is_well = [this] {
      return faults_.all_running() && cluster_.all_ready() && faults_.may_victim_lose_data();
    };
    if (run_until(is_well, kLivenessUs)) return true;
    if (watch_.verdicts.clean())
      watch_.verdicts.stuck("old copy", "not every broker is ready and without doubt");
    return false;
  };
  if (!all_are_well()) return false;
  faults_.copy_disk();
  if (!all_are_well() || !run_for(static_cast<std::int64_t>(sim_.prng().below(3 * kSecond)))) return false;
  if (!all_are_well()) return false;
  // A leader's reminder may show the loss before the folder's age does.
  g_damage_expected = true;
  faults_.put_copy_back();
  const bool is_refused = run_until([this] { return faults_.refused_copy(); }, kLivenessUs);
  g_damage_expected = plan_.has_damage();
  if (is_refused) return true;
  if (watch_.verdicts.clean())
    watch_.verdicts.unsafe("old copy", "a broker goes on with an old copy of its disk");
  return false;
}

}  // namespace kontiki::sim

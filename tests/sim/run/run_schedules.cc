// Run: schedules, and the ScheduleLoad.

#include "broker/cluster/controller.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/schedules.h"
#include "sim/run/run.h"
#include "sim/run/schedule_load.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace kontiki::sim {

ScheduleLoad::ScheduleLoad(Simulation& sim, BrokerCluster& cluster, const Plan& plan, Watch& watch,
                           SimNode& host, std::vector<env::Address> bootstrap, std::uint64_t seed)
    : sim_(sim),
      cluster_(cluster),
      plan_(plan),
      watch_(watch),
      client_(host, std::move(bootstrap), seed,
              [this](const std::string& what) { watch_.garbled("operator of schedules", what); }),
      lives_(plan.nodes) {}

void ScheduleLoad::operate_until(std::int64_t end_us) {
  client_.executor().schedule(static_cast<std::int64_t>(client_.prng().below(3 * kSecond)), [this, end_us] {
    if (sim_.now_us() >= end_us) return;
    operate();
    operate_until(end_us);
  });
}

void ScheduleLoad::operate() {
  using Request = kafka::ChangeScheduleRequest;
  constexpr std::array kActions{Request::kCreate, Request::kCreate, Request::kDelete, Request::kPause,
                                Request::kResume};
  Prng& prng = client_.prng();
  Request request{.action = std::string(kActions[prng.below(kActions.size())])};
  request.schedule = {.name = fmt::format("changing-{}", prng.below(2)),
                      .queue = kQueue,
                      .every_ms = prng.chance(1, 4) ? 1'100 : 1'900,
                      .value = Slice::copy_of(as_bytes("changing"))};
  client_.any_wire().call<Request>(request, 0, kAnswerTimeoutUs, [this](const auto& response) {
    if (response && response->error_code == kafka::ErrorCode::kInvalidRequest)
      watch_.judge("schedules", "an operator is told: " + response->error_message);
  });
}

void ScheduleLoad::notice_leaders() {
  for (std::size_t i = 0; i < lives_.size() && !has_led_unchecked_; ++i) {
    // Between two samples a right clock may differ by its rounding.
    const bool is_wrong =
        wrong_clocks_.contains(i) || std::abs(cluster_.node(i).clock().wall_ms() - true_ms()) > 1;
    if (!is_wrong || !cluster_.runs(i) || cluster_.broker(i).clock().agreed_offset_ms()) continue;
    for (const LogId id : partitions_)
      if (const broker::PartitionHost* host = cluster_.host(i, id)) has_led_unchecked_ |= host->leads();
  }
}

void ScheduleLoad::sample() {
  // A clock counts while it is within a second of the majority's, and the comparison has its own error.
  constexpr std::int64_t kToleranceMs = 2'000;
  for (std::size_t i = 0; i < lives_.size(); ++i) {
    if (std::exchange(lives_[i], cluster_.life(i)) != cluster_.life(i)) history_.broker_started(true_ms());
    if (cluster_.node(i).clock().wall_ms() != true_ms()) wrong_clocks_.insert(i);
  }
  const metadata::Cluster* newest = cluster_.metadata();
  if (newest == nullptr) return;
  for (const auto& [name, schedule] : newest->schedules().all()) partitions_.insert(schedule.partition);
  notice_leaders();
  for (const auto& [name, schedule] : newest->schedules().all()) {
    history_.seen(schedule, name.starts_with(kSteady));
    std::int64_t last_ms = 0;
    for (std::size_t i = 0; i < lives_.size(); ++i) {
      const broker::PartitionHost* host = cluster_.host(i, schedule.partition);
      if (host == nullptr) continue;
      last_ms = std::max(last_ms, host->partition().moves().last_time_of(schedule.id));
    }
    const bool is_outvoted = wrong_clocks_.size() == 1 && plan_.nodes >= 3 && !has_led_unchecked_ &&
                             !plan_.has(FaultKind::kClockDrift);
    if (wrong_clocks_.empty() || is_outvoted)
      watch_.judge("schedules", ScheduleHistory::judge_time(
                                    name, last_ms, true_ms() + (are_clocks_right() ? 1 : kToleranceMs)));
  }
}

std::string ScheduleLoad::what_is_silent(std::int64_t since_ms) {
  for (const auto& [name, schedule] : cluster_.metadata()->schedules().all()) {
    if (!name.starts_with(kSteady) || schedule.every_ms == 0) continue;
    const auto leader = cluster_.leader(schedule.partition);
    const std::int64_t last_ms =
        leader ? cluster_.host(*leader, schedule.partition)->partition().moves().last_time_of(schedule.id)
               : 0;
    if (last_ms < since_ms)
      return fmt::format("the last job of {} is for {}, before {}", name, last_ms, since_ms);
  }
  return {};
}

std::string ScheduleLoad::judge(const std::vector<Slice>& log) const {
  return history_.judge(log, are_clocks_right());
}

bool Run::begin_schedules() {
  Prng prng(plan_.seed ^ 0x63726f6e6a6f62ULL);
  if (prng.chance(1, 2)) return true;
  const Uuid queue = Uuid::random(prng);
  const metadata::Configs configs{
      {"queue.enable", "true"}, {"retention.unfinished", "true"}, {"retention.ms", "-1"}};
  if (!create_topic({.name = ScheduleLoad::kQueue, .id = queue, .configs = configs, .partitions = {}},
                    ScheduleLoad::kPartitions, std::min<std::size_t>(plan_.nodes, 3)))
    return false;
  schedules_ = std::make_shared<ScheduleLoad>(sim_, cluster_, plan_, watch_, *client_nodes_.back(),
                                              bootstrap(), prng.next());
  for (std::size_t i = 0; i < 3; ++i) {
    metadata::ChangeSchedule create;
    create.schedule = {.name = fmt::format("{}{}", ScheduleLoad::kSteady, i),
                       .partition = cluster_.metadata()->topic(queue)->partitions[i % 2].log_id,
                       .cron = i == 2 ? "* * * * *" : "",
                       .zone = "UTC",
                       .every_ms = i == 2 ? 0 : 700 + static_cast<std::int64_t>(prng.below(2'000)),
                       .value = "steady",
                       .created_ms = schedules_->true_ms(),
                       .since_ms = schedules_->true_ms()};
    if (!submit(create, create.schedule.name)) return false;
  }
  schedules_->operate_until(sim_.now_us() + plan_.safety_us);
  return true;
}

void Run::sample_schedules() {
  if (schedules_ != nullptr) schedules_->sample();
}

// The later phases expect logs that stand still.
bool Run::end_schedules() {
  if (schedules_ == nullptr) return true;
  std::string what;
  const auto go_on = [&, since_ms = schedules_->true_ms() - 2'000] {
    what = faults_.all_running() ? schedules_->what_is_silent(since_ms) : "not every broker runs";
    for (std::size_t i = 0; i < plan_.nodes && what.empty(); ++i)
      if (cluster_.broker(i).controller().has_commands_under_way()) what = "the metadata still changes";
    return what.empty();
  };
  if (!run_until(go_on, kLivenessUs)) {
    watch_.verdicts.stuck("schedules", what);
    return false;
  }
  const metadata::Schedules running = cluster_.metadata()->schedules();
  for (const auto& [name, schedule] : running.all())
    if (!submit(metadata::ChangeSchedule{metadata::ChangeSchedule::Action::kPause, schedule},
                "the pause of " + name))
      return false;
  return settle();
}

void Run::audit_schedules() {
  if (schedules_ == nullptr) return;
  for (const std::vector<Slice>& log : logs_of(ScheduleLoad::kQueue))
    watch_.judge("schedules", schedules_->judge(log));
}

}  // namespace kontiki::sim

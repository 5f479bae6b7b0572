#include "broker/queue/schedules/scheduler.h"

#include "broker/queue/schedules/agenda.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/cluster_clock.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kSchedulerWatchUs = 1'000'000;
constexpr std::int64_t kForgetPatienceUs = 5'000'000;

}  // namespace

Scheduler::Scheduler(ShardContext& shard) : shard_(shard), times_(shard) {}

Scheduler::~Scheduler() {
  shard_.deadlines().cancel(watch_);
}

Agenda& Scheduler::agenda_of(PartitionHost& host) {
  std::shared_ptr<Agenda>& agenda = agendas_[host.id()];
  if (agenda == nullptr) agenda = std::make_shared<Agenda>(shard_, times_, host);
  if (watch_ == Deadlines::Id::kNone) watch_clock();
  return *agenda;
}

void Scheduler::load(PartitionHost& host) {
  lead_ended(host.id());
  if (!host.serves() || host.is_copy()) return;
  for (const Index schedule : shard_.cluster().schedules().ids_in(host.id()))
    agenda_of(host).look_at(schedule);
}

void Scheduler::lead_ended(LogId partition) {
  agendas_.erase(partition);
}

void Scheduler::schedule_changed(LogId partition, Index schedule) {
  if (!shard_.cluster().schedules().has_any_in(partition)) return lead_ended(partition);
  PartitionHost* host = shard_.host(partition);
  if (host != nullptr && host->serves() && !host->is_copy()) agenda_of(*host).look_at(schedule);
}

// The timers go by the steady clock, so a step of the wall clock makes them wrong.
// An agenda may have seen a step that was undone before this watch, so each watch sets all timers.
void Scheduler::watch_clock() {
  watch_ = Deadlines::Id::kNone;
  if (agendas_.empty()) return;
  watch_ = shard_.deadlines().after(kSchedulerWatchUs, [this] { watch_clock(); });
  const auto now_ms = times_.now_ms();
  const auto offset_ms =
      now_ms.transform([this](std::int64_t ms) { return ms - shard_.clock().steady_ms(); });
  const bool went_back = offset_ms && offset_ms_ && *offset_ms_ - *offset_ms > ClusterClock::kSmallStepMs;
  offset_ms_ = offset_ms;
  if (!now_ms) return;
  for (const auto& [partition, agenda] : agendas_) {
    agenda->set_timer(*now_ms);
    if (!went_back) continue;
    // The look reports a schedule that rests now.
    for (const Index schedule : shard_.cluster().schedules().ids_in(partition)) agenda->look_at(schedule);
  }
}

void Scheduler::upkeep(PartitionHost& host) {
  if (!host.serves() || !host.partition().moves().has_arrivals()) return;
  const metadata::Cluster& cluster = shard_.cluster();
  const auto time_ms = times_.now_ms();
  if (!time_ms) return;
  // A schedule without a job skips the times up to the last forgotten one. So no such time may still wait for its job.
  partition::ForgetSchedules forget{.up_to_ms = *time_ms - shard_.options().node.clock_window_ms};
  if (const auto agenda = agendas_.find(host.id()); agenda != agendas_.end())
    forget.up_to_ms = std::min(forget.up_to_ms, agenda->second->first_ms() - 1);
  const partition::Moves& moves = host.partition().moves();
  std::set<Index> copied;  // the ids for which the mirrored jobs of the present schedules count
  if (!host.partition().copy().is_empty())
    for (const Index id : cluster.schedules().ids_in(host.id()))
      copied.insert(partition::copied_schedule_id(cluster.schedules().find(host.id(), id)->name));
  for (const Index schedule : moves.known_schedules())
    if ((partition::is_copied_schedule_id(schedule) ? !copied.contains(schedule)
                                                    : schedule <= cluster.applied()) &&
        cluster.schedules().find(host.id(), schedule) == nullptr &&
        moves.last_time_of(schedule) <= forget.up_to_ms)
      forget.schedules.push_back(schedule);
  // The next upkeep repeats a command that fails.
  if (!forget.schedules.empty())
    host.propose(forget, shard_.clock().monotonic_us() + kForgetPatienceUs, [](kafka::ErrorCode) {});
}

}  // namespace kontiki::broker

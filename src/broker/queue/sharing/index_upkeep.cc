#include "broker/queue/sharing/index_upkeep.h"

#include "broker/queue/lost_records.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/queue_events.h"
#include "broker/shard/shard_context.h"
#include "metadata/settings/queue_restoring.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kTendAfterChangeMs = 20;  // requests do most of the work themselves
constexpr std::int64_t kTendRetryMs = 100;
constexpr std::int64_t kTendRepairMs = 1'000;
constexpr std::int64_t kTendClocksMs = 1'000;   // clocks change without notice
constexpr std::size_t kTendBytes = 256u << 10;  // that are read before the shard serves others
constexpr std::size_t kBacklogBytes = 4u << 20;
constexpr std::int64_t kAllJobs = std::numeric_limits<std::int64_t>::max();

}  // namespace

IndexUpkeep::IndexUpkeep(const SharePart& base, Locks& locks)
    : SharePart(base),
      locks_(locks),
      awaiting_jobs_(shard_.deadlines()),
      timer_(shard_.deadlines(), [this] { tend(); }) {}

void IndexUpkeep::changed() {
  const metadata::QueueSettings& topic = host_.queue_settings();
  if (topic.obeys_ttl() || log_.leader().has_indexes()) tend_in(kTendAfterChangeMs);
}

void IndexUpkeep::resume_indexes() {
  if (!shard_.is_stopped()) tend_in(0);
}

void IndexUpkeep::tend() {
  indexes_.forget_ended();
  aged_.forget_ended(log_.live());
  bool has_news = false;
  for (const auto& [group, window] : log_.live().windows()) {
    if (!host_.serves()) return;  // a read has found damage
    has_news |= tend(group);
  }
  parking_.run_awaiting_rows();
  awaiting_jobs_.wake_ready();
  if (has_news) host_.wake();
}

bool IndexUpkeep::tend(const std::string& group) {
  const metadata::GroupSettings settings = settings_of(group);
  const bool had_index = log_.index(group) != nullptr;
  share::JobIndex* index = indexes_.current(group, settings);
  if (index == nullptr) return had_index;
  const std::int64_t ready = index->ready();
  const std::set<Offset> wanted = parking_.awaited_rows(group);
  parking_.unpark(indexes_.turn(group, wanted));
  if (!host_.serves()) return false;
  index = indexes_.current(group, settings);
  if (index == nullptr) return true;
  const JobIndexes::Read read = indexes_.read(group, kAllJobs, kTendBytes);
  if (read.is_cut_short) tend_in(0);
  if (read.is_damaged) tend_in(kTendRepairMs);
  if (!host_.serves()) return false;
  if (log_.may_decide()) locks_.give_back(group, leftovers_of(group, settings));
  if (log_.may_decide() && indexes_.takes_over_back_offs(group))
    locks_.give_back(group, share::undated_back_offs(*log_.window(group), now_ms()));
  if (log_.may_decide()) {
    AgedJobs::Found aged = aged_.find(group, *log_.window(group), index_wake_up_);
    note_lost(shard_, host_.name(), group, Loss::kRetention, share::records_in(aged.parts));
    locks_.drop_aged(group, std::move(aged.parts));
    if (aged.again_in_ms != share::kNoDeadline) tend_in(aged.again_in_ms);
  }
  const share::Pager::Turn turn = indexes_.turn(group, wanted);
  // The ranks come with the state. But a due job cannot be parked without one.
  const bool awaits_ranks =
      settings.is_ordered && awaits_state(settings) && index->long_delays().size() <= turn.budget.jobs;
  if (!awaits_ranks && log_.may_decide() && log_.propose_staged(indexes_.pager(group).rank(turn))) tend_in(0);
  bool has_news = index->take_news() || index->ready() > ready;
  has_news |= indexes_.ends_wait_of_takes(group);
  parking_.park(turn);
  if (!log_.may_decide()) tend_in(kTendRetryMs);
  const std::int64_t wait_ms =
      std::min(indexes_.next_change_in_ms(group), indexes_.pager(group).next_in_ms(turn));
  if (wait_ms != share::kNoDeadline)
    tend_in(std::clamp<std::int64_t>(wait_ms, awaits_ranks ? kTendRetryMs : 1, kTendClocksMs));
  return has_news;
}

bool IndexUpkeep::awaits_state(const metadata::GroupSettings& settings) const {
  if (host_.is_copy()) return true;
  const metadata::Topic* topic = settings.is_paused ? shard_.cluster().topic(host_.name().topic) : nullptr;
  return topic != nullptr &&
         metadata::topic_config_value(topic->configs, metadata::kQueueRestoring) == "true";
}

std::vector<share::Part> IndexUpkeep::leftovers_of(const std::string& group,
                                                   const metadata::GroupSettings& settings) {
  // The state of a job that looks expired may be yet to come.
  if (awaits_state(settings) || log_.has_waiting_deletion()) return {};
  share::Leftovers found = share::leftovers(log_.live(), group, *log_.index(group), rules_of(settings),
                                            host_.log_start(), indexes_.passable_end(group));
  shard_.metrics().share.expired += static_cast<std::uint64_t>(found.expired);
  for (const share::Part& part : found.parts)
    if (part.cause == share::Cause::kNone && part.first >= host_.log_start())
      note_lost(shard_, host_.name(), group, Loss::kMissing,
                host_.partition_log().lost_in(part.first, part.last + 1));
  return std::move(found.parts);
}

share::Backlog IndexUpkeep::backlog(const std::string& group) {
  if (indexes_.current(group, settings_of(group)) == nullptr) return {};
  indexes_.read(group, kAllJobs, kBacklogBytes);
  tend_in(kTendAfterChangeMs);
  return indexes_.backlog(group);
}

bool IndexUpkeep::knows_jobs(const std::string& group, Offset end) {
  if (!host_.queue_settings().delays_jobs()) return true;
  if (!host_.partition().moves().keeps_jobs_in_place()) {
    shard_.queue_events().changed(host_);  // the mover proposes the command
    return false;
  }
  if (indexes_.current(group, settings_of(group)) == nullptr) return true;
  indexes_.read(group, std::numeric_limits<std::int64_t>::max(), std::numeric_limits<std::size_t>::max());
  const bool is_known = has_read(group, end);
  is_known ? changed() : tend_in(0);
  return is_known;
}

bool IndexUpkeep::has_read(const std::string& group, Offset end) {
  const share::JobIndex* jobs = log_.index(group);
  if (jobs == nullptr) return true;
  return jobs->end() >= std::min(end, host_.partition().last_stable_offset()) &&
         !indexes_.pager(group).is_loading() && !log_.window(group)->parked().has_dead_rows();
}

void IndexUpkeep::await_jobs(std::string group, Offset end, std::int64_t deadline_us, env::Task task) {
  auto is_known = [this, name = std::move(group), end] {
    return host_.partition().moves().keeps_jobs_in_place() && has_read(name, end);
  };
  awaiting_jobs_.add(deadline_us, std::move(is_known), std::move(task));
}

}  // namespace kontiki::broker

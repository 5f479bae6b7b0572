#include "server/backup_watch.h"

#include "backup/scheduling/scheduled_backups.h"
#include "base/log.h"
#include "base/printable.h"
#include "broker/broker.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/health/shared_settings.h"
#include "cli/units.h"
#include "kafka_client/dialer.h"
#include "local_client/local_broker.h"
#include "model/era.h"
#include "posix/side_thread.h"
#include "server/thread_priority.h"

#include <fmt/format.h>

#include <algorithm>
#include <unistd.h>

namespace kontiki::server {
namespace {

// It connects as a client that may do everything.
class BackupDialer final : public kafka_client::Dialer {
 public:
  BackupDialer(const coro::Loop& loop, env::Network& peers, broker::Broker& broker) : broker_(loop, peers) {
    broker_.open(broker);
  }

  std::int32_t home() const override { return broker_.id(); }
  bool has_resting_loop() const override { return true; }
  coro::Task<std::unique_ptr<kafka_client::Link>> dial(std::int32_t node) override {
    return broker_.link_to(node, identity_, "kontiki-backup", links_);
  }

 private:
  local_client::LocalBroker broker_;
  const local_client::Identity identity_{"", "localhost:backup"};
  std::size_t links_ = 0;
};

// Each change of a finding's text is a line of the log, so this counts whole hours.
std::string backup_age_text(std::int64_t ms) {
  constexpr std::int64_t kUnitMs = 3'600'000;
  return ms < kUnitMs ? "less than 1h" : cli::duration_text(ms - ms % kUnitMs);
}

// The clock has chosen that term, so two copies of one snapshot differ in it. The metadata does not store it, but has skipped
// its producer ids by it. So the result is too high by one only after both an election and 2^20 further producer ids.
std::uint64_t first_term_of_era(Term term, const metadata::Cluster& cluster) {
  if (era_of(term) == 0) return 0;
  constexpr std::uint64_t kIdsPerTerm = std::uint64_t{kSkippedProducerIds} / kSkippedTerms;
  const std::uint64_t place =
      static_cast<std::uint64_t>(cluster.next_producer_id().value) / kIdsPerTerm % kSkippedTerms;
  return std::min(term.value, era_of(term) * kSkippedTerms + place);
}

}  // namespace

BackupWatch::BackupWatch(const backup::BackupSchedule& schedule, broker::Broker& broker, env::Network& peers,
                         const env::Clock& clock)
    : schedule_(schedule),
      broker_(broker),
      clock_(clock),
      started_us_(clock.monotonic_us()),
      last_followed_us_(started_us_) {
  const backup::BackupHost host{broker.options().node_id.value,
                                [&broker, &peers](const coro::Loop& loop) {
                                  return std::make_unique<BackupDialer>(loop, peers, broker);
                                },
                                [this] {
                                  const std::scoped_lock lock(mutex_);
                                  return role_;
                                },
                                [this](const backup::BackupStatus& status) {
                                  const std::scoped_lock lock(mutex_);
                                  status_ = status;
                                }};
  posix::start_side_thread("backup", [&schedule, host](const std::stop_token&) {
    yield_to_shards("backups");
    backup::run_scheduled_backups(schedule, host);
  }).detach();
}

backup::BackupStatus BackupWatch::exchange(const backup::BackupRole& role) {
  const std::scoped_lock lock(mutex_);
  role_ = role;
  role_.may_be_copy = broker_.options().accept_old_copy;
  if (!role.cluster_id.empty())
    role_.era = first_term_of_era(broker_.controller().replica().term(), broker_.shard(0).cluster());
  return status_;
}

void BackupWatch::look() {
  // A new leader whose thread has not listed the backups by then is taken to hang.
  constexpr std::int64_t kListingUs = 300'000'000;
  constexpr std::size_t kFailureBytesMax = 1000;
  broker::ShardContext& shard = broker_.shard(0);
  const NodeId self = shard.self();
  backup::BackupRole role;
  if (broker_.ready() && !shard.is_stopped() && !shard.cluster().cluster_id().is_zero())
    role = {shard.cluster().cluster_id().text(), broker::maker_of_backups(shard) == self};
  role.keep_min = broker::largest_shared_number(shard, broker::kSharedBackupKeep);
  const backup::BackupStatus status = exchange(role);
  const std::int64_t now_us = clock_.monotonic_us();
  if (!role.is_leader) last_followed_us_ = now_us;
  const bool judges = role.is_leader && (status.is_of_leader || now_us - last_followed_us_ > kListingUs);

  std::vector<Finding> failing, newest, late;
  if (!status.failure.empty())
    failing.push_back({FindingKind::kBackupFails,
                       self,
                       {},
                       fmt::format("backups fail at broker {}: {}", self.value,
                                   printable(status.failure.substr(0, kFailureBytesMax))),
                       "Mend that. The broker tries again, and keeps the whole backups meanwhile."});
  age_ms_.reset();
  // A cluster without a backup gets two intervals from the broker's start.
  std::int64_t waited_ms = (now_us - started_us_) / 1000;
  if (judges && status.newest) {
    waited_ms = std::max<std::int64_t>(clock_.wall_ms() - status.newest->begun_ms, 0);
    age_ms_ = waited_ms;
    newest.push_back({FindingKind::kNewestBackup,
                      kNoNode,
                      {},
                      fmt::format("the newest whole backup is {} old", backup_age_text(waited_ms)),
                      fmt::format("It is {}.", printable(status.newest->address))});
  }
  if (judges && waited_ms > 2 * schedule_.every_ms)
    late.push_back(
        {FindingKind::kBackupLate,
         kNoNode,
         {},
         fmt::format("no whole backup is known from the last {}", cli::duration_text(2 * schedule_.every_ms)),
         status.failure.empty()
             ? fmt::format(
                   "Broker {} is making one. If that takes so long, check the place of --backup-to, or raise --backup-every.",
                   self.value)
             : fmt::format("Mend the cause that the warning of broker {} names.", self.value)});
  shard.findings().replace(FindingKind::kBackupFails, std::move(failing));
  shard.findings().replace(FindingKind::kNewestBackup, std::move(newest));
  shard.findings().replace(FindingKind::kBackupLate, std::move(late));
}

}  // namespace kontiki::server

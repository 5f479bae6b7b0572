#include "backup/scheduling/scheduled_backups.h"

#include "backup/files/backup_list.h"
#include "backup/files/shared.h"
#include "backup/saving/cluster_saver.h"
#include "backup/saving/saved_topics.h"
#include "backup/saving/tiered_topics.h"
#include "base/log.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

namespace kontiki::backup {
namespace {

constexpr std::chrono::milliseconds kScheduleStep{250};
constexpr std::chrono::milliseconds kJudgeAgain = std::chrono::seconds(3);
constexpr std::chrono::milliseconds kProbeAgain = std::chrono::seconds(10);
constexpr std::chrono::milliseconds kListAgain = std::chrono::minutes(10);
constexpr std::chrono::milliseconds kFirstBackupRetry = std::chrono::minutes(1);
constexpr std::chrono::milliseconds kLastBackupRetry = std::chrono::hours(1);
// Brokers that run tell their settings within this time.
constexpr std::chrono::milliseconds kSettingsWait = std::chrono::seconds(10);
constexpr std::chrono::milliseconds kWarnAgain = std::chrono::hours(1);

// The listing of the place is its only lasting state.
class BackupScheduler {
 public:
  BackupScheduler(const BackupSchedule& schedule, const BackupHost& host)
      : schedule_(schedule), host_(host), session_(Session::through(host.make_dialer, quiet())) {}

  void step() {
    BackupRole role = host_.role();
    if (role.is_leader != role_.is_leader || role.era != role_.era) {
      status_.is_of_leader = false;
      backup_failure_.clear();
      next_listing_ = {};
      report();
    }
    role_ = std::move(role);
    if (role_.cluster_id.empty()) return;
    if (SteadyClock::now() >= next_probe_) probe();
    if (store_ == nullptr) return;
    if (status_.is_of_leader && SteadyClock::now() >= next_judgement_) {
      judge_newest();
      report();
    }
    if (!unrotated_.empty()) resume_rotation();
    // Another broker may have made a backup since the last listing.
    const bool may_back_up = is_due() && listing_failure_.empty();
    if ((may_back_up || SteadyClock::now() >= next_listing_) && list() && is_due()) back_up();
  }

 private:
  // Notices and progress are for a terminal.
  std::FILE* quiet() const { return null_ ? null_.get() : stderr; }

  SteadyClock::time_point after(std::chrono::milliseconds pause) const {
    return SteadyClock::now() + std::min(pause, std::chrono::milliseconds(schedule_.every_ms));
  }

  const ListedBackup* newest_whole(FillStage least = FillStage::kEmpty) const {
    const ListedBackup* newest = nullptr;
    for (const ListedBackup& one : own_)
      if (one.state == ListedBackup::State::kWhole && one.stage >= least) newest = &one;
    return newest;
  }

  // A restore that loads its records brings no backup forward. It delays none either, since it may have been given up.
  bool is_due() const {
    if (!role_.is_leader || SteadyClock::now() < next_backup_) return false;
    const ListedBackup* newest = newest_whole();
    return newest == nullptr || wall_clock_ms() - newest->begun_ms >= schedule_.every_ms ||
           (stage_ > newest->stage && stage_ != FillStage::kLoading);
  }

  // A backup does not count once the cluster has reached a later stage.
  void judge_newest() {
    const ListedBackup* newest = newest_whole();
    next_judgement_ = SteadyClock::time_point::max();
    if (role_.is_leader && newest != nullptr && newest->stage != FillStage::kFilled) {
      Manifest now;
      if (const auto read = update_saved_topics(*session_, newest->in_restore, now); !read)
        log(LogLevel::kInfo, "the newest backup is compared with the cluster later: {}",
            read.error().message);
      else if (now.topics.empty() && !newest->in_restore.empty())
        stage_ = FillStage::kFilled;
      else
        stage_ = fill_stage_of(now.topics);
      session_->client().close_idle_links();
      next_judgement_ = after(kJudgeAgain);
      newest = newest_whole(stage_);
    }
    status_.newest.reset();
    if (newest != nullptr) status_.newest = {store_->address_of(newest->name), newest->begun_ms};
  }

  void report() {
    status_.failure = !backup_failure_.empty()    ? backup_failure_
                      : !probe_failure_.empty()   ? probe_failure_
                      : !listing_failure_.empty() ? listing_failure_
                                                  : manifest_failure_;
    host_.report(status_);
  }

  Outcome<void> try_each_request() {
    if (store_ == nullptr) {
      auto opened = BackupStore::open(schedule_.place, schedule_.access);
      if (!opened) return unexpected(opened.error());
      store_ = std::move(*opened);
      if (!store_->key_source().empty())
        log(LogLevel::kInfo, "backups use the keys of {}", store_->key_source());
    }
    const std::string era = role_.era == 0 ? "" : fmt::format(".{}", role_.era);
    const std::string folder = fmt::format("probe-{}{}-{}", role_.cluster_id, era, host_.broker),
                      file = folder + "/probe";
    if (auto written = store_->put(file, folder); !written) return written;
    const auto read = store_->get(file);
    if (!read) return unexpected(read.error());
    if (*read != folder)
      return failed(ExitCode::kDamaged,
                    store_->address_of(file) + " does not have the bytes that were written");
    return store_->remove_folder(folder);
  }

  // A backup is tried even if this fails, since only the deletion may be refused.
  void probe() {
    const auto tried = try_each_request();
    probe_failure_ = tried ? "" : tried.error().message;
    next_probe_ = tried ? SteadyClock::time_point::max() : after(kProbeAgain);
    if (store_ == nullptr) status_.is_of_leader = role_.is_leader;
    report();
  }

  bool list() {
    auto listed = list_backups(*store_, role_.cluster_id);
    listing_failure_ = listed ? "" : listed.error().message;
    next_listing_ = after(listed ? kListAgain : kProbeAgain);
    status_.is_of_leader = role_.is_leader;
    if (listed) {
      manifest_failure_.clear();
      for (const ListedBackup& one : *listed)
        if (!one.trouble.empty()) manifest_failure_ = one.trouble;
      // An earlier copy of the same folder may have had a number close to this era's.
      own_ = own_backups(std::move(*listed), role_.era, role_.may_be_copy ? started_ms_ : 0, wall_clock_ms());
      judge_newest();
    }
    report();
    return listing_failure_.empty();
  }

  // The result has the lacks.
  Outcome<std::vector<BackupLack>> save(const std::string& name) {
    const auto writer = BackupWriter::compressed(*store_, name);
    BackupJob job{*session_, quiet(), *writer, {}, kBackupWaitMs};
    job.manifest.is_scheduled = true;
    job.saves_tiered = schedule_.saves_tiered;
    const auto saved = save_cluster(job, true, false);
    session_->client().close_idle_links();
    session_->client().forget_topics();
    if (job.tiered_bytes != 0) log(LogLevel::kWarning, "{}", tiered_backup_warning(job));
    if (!saved) return unexpected(saved.error());
    log(LogLevel::kInfo, "saved {} and {} in {}", count_of(job.manifest.topics.size(), "topic"),
        count_of(job.manifest.messages(), "message"), writer->address());
    return std::move(job.manifest.lacks);
  }

  Outcome<void> remove_outdated(const std::string& made) {
    // The other brokers may have answered while the backup was made.
    const std::optional<std::int32_t> keep_min = host_.role().keep_min;
    const auto outdated =
        outdated_backups(own_, made, std::max(schedule_.keep, keep_min.value_or(0)), wall_clock_ms());
    if (role_.may_be_copy && !outdated.empty()) {
      log(LogLevel::kWarning, "This broker deletes no old backup until it starts without --accept-old-copy.");
      return {};
    }
    if (!keep_min && !outdated.empty()) {
      if (unrotated_.empty()) next_warning_ = SteadyClock::now() + kSettingsWait;
      unrotated_ = made;
      return {};
    }
    unrotated_.clear();
    for (const std::string& name : outdated) {
      if (auto removed = store_->remove_folder(name); !removed) return removed;
      log(LogLevel::kInfo, "deleted the old backup {}", store_->address_of(name));
    }
    return {};
  }

  // The broker may stop before its next backup, so the deletions do not wait for that.
  void resume_rotation() {
    if (role_.keep_min && listing_failure_.empty() && list()) {
      const std::string made = std::exchange(unrotated_, {});
      // A later backup, perhaps of another leader, has its own deletions.
      if (own_.empty() || own_.back().name != made) return;
      if (const auto removed = remove_outdated(made); !removed)
        log(LogLevel::kWarning, "an old backup was not deleted: {}", removed.error().message);
    } else if (!role_.keep_min && SteadyClock::now() >= next_warning_) {
      log(LogLevel::kWarning,
          "This broker deletes no old backup until each broker has told it its --backup-keep. "
          "Start or remove the brokers that are down.");
      next_warning_ = SteadyClock::now() + kWarnAgain;
    }
  }

  void back_up() {
    const std::string name = new_backup_name(role_.cluster_id, wall_clock_ms(), role_.era);
    const auto next_whole = after(std::chrono::milliseconds(schedule_.every_ms / 2));
    const auto lacks = save(name);
    const bool is_whole = lacks && lacks->empty();
    backup_failure_ =
        is_whole ? ""
        : lacks  ? fmt::format("{} is incomplete: {}", store_->address_of(name), lacks->front().message)
                 : lacks.error().message;
    // The pause after a whole backup matters only if the listing does not show it.
    next_backup_ = is_whole ? next_whole : after(retry_);
    retry_ = is_whole ? kFirstBackupRetry : std::min(2 * retry_, kLastBackupRetry);
    if (const auto removed = lacks && list() ? remove_outdated(name) : Outcome<void>{}; !removed && is_whole)
      backup_failure_ = removed.error().message;
    if (const ListedBackup* newest = newest_whole(); newest != nullptr && newest->name == name)
      next_backup_ = std::min(next_backup_, after(kJudgeAgain));
    report();
  }

  const BackupSchedule& schedule_;
  const BackupHost& host_;
  // The name of a backup has whole seconds.
  const std::int64_t started_ms_ = wall_clock_ms() / 1000 * 1000;
  const OpenFile null_{std::fopen("/dev/null", "we")};
  // The broker may post to its loop at any time, so it stays for the life of the process.
  const std::unique_ptr<Session> session_;
  // It is null until the flags and the variables name its keys.
  std::unique_ptr<BackupStore> store_;

  BackupRole role_;
  std::vector<ListedBackup> own_;
  // This is the stage of the cluster. It is followed only while that of the newest backup is not the last.
  FillStage stage_ = FillStage::kEmpty;
  // The deletions that follow this backup wait for the other brokers' settings. It is empty while none wait.
  std::string unrotated_;
  BackupStatus status_;
  std::string probe_failure_, listing_failure_, manifest_failure_, backup_failure_;
  SteadyClock::time_point next_probe_, next_listing_, next_judgement_, next_backup_, next_warning_;
  std::chrono::milliseconds retry_ = kFirstBackupRetry;
};

}  // namespace

void run_scheduled_backups(const BackupSchedule& schedule, const BackupHost& host) {
  BackupScheduler scheduler(schedule, host);
  while (true) {
    scheduler.step();
    std::this_thread::sleep_for(kScheduleStep);
  }
}

}  // namespace kontiki::backup

#include "storage/repair/scrubber.h"

#include "base/log.h"
#include "storage/codec.h"
#include "storage/repair/scrub_round.h"
#include "storage/repair/segment_repair.h"
#include "storage/store_parts.h"
#include "storage/wal/wal_names.h"
#include "storage/wal/wal_scan.h"

#include <algorithm>

namespace kontiki::storage {
namespace {

constexpr std::int64_t kScrubSecondUs = 1'000'000;
constexpr std::int64_t kScrubPeriodMsMax = 3'650LL * 86'400'000;
constexpr std::int64_t kWithoutUpkeepUsMax = 2'500'000;
constexpr std::int64_t kCatchUpUs = 100'000;  // after a slow read, so much of the rate may be made up for
constexpr std::int64_t kLateUsMin = 10'000'000;
constexpr std::int64_t kScrubRestUsMin = 50;

// Estimates and marks are renewed so often.
std::int64_t renewal_us(std::int64_t period_us) {
  return std::clamp(period_us / 32, kScrubSecondUs / 2, 60 * kScrubSecondUs);
}

env::DiskResult<std::unique_ptr<env::File>> write_over(env::Disk& disk, const std::string& path,
                                                       const Slice& bytes) {
  auto file = disk.open(path, env::OpenMode::kCreate);
  auto written = file ? (*file)->write(0, std::span(&bytes, 1)) : unexpected(file.error());
  if (written) written = (*file)->truncate(bytes.size());
  if (!written) return unexpected(written.error());
  return file;
}

}  // namespace

Scrubber::Scrubber(StoreParts& store) : store_(store) {}

Scrubber::~Scrubber() = default;

// Marks that cannot be read cost one round from the beginning.
void Scrubber::start() {
  const auto bytes = read_whole_file(store_.disk, store_.dir + "/scrub");
  saved_ = (bytes ? decode_scrub_marks(bytes->bytes()) : std::nullopt).value_or(ScrubMarks());
  marks_ = saved_;
  for (const auto& [log_id, index] : marks_.damaged)
    store_.segment_repair->suspect(
        {.log_id = log_id, .from = index, .to = index, .bytes_beyond = Suspicion::kAll});
}

void Scrubber::set_settings(const ScrubSettings& settings) {
  if (settings.period_ms != settings_.period_ms ||
      settings.bytes_per_second_max != settings_.bytes_per_second_max)
    rated_us_.reset();
  // The round of a longer period, or of a time without any, is not late because of that.
  if (began_us_ && settings.period_ms != settings_.period_ms && marks_.is_under_way) {
    began_us_ = store_.clock.monotonic_us();
    marks_.began_ms = store_.clock.wall_ms();
  }
  settings_ = settings;
}

std::int64_t Scrubber::period_us() const {
  return std::min(settings_.period_ms, kScrubPeriodMsMax) * 1000;
}

ScrubStatus Scrubber::status() const {
  ScrubStatus status{.completed_ms = marks_.completed_ms, .verified_bytes = verified_bytes_};
  status.is_late =
      round_ != nullptr && period_us() > 0 &&
      store_.clock.monotonic_us() - *began_us_ > period_us() + std::max(period_us() / 8, kLateUsMin);
  if (empties_wal()) status.damaged_wal = wal_path(store_.dir + "/wal", damaged_wal_file_);
  return status;
}

void Scrubber::upkeep() {
  const std::int64_t now = upkeep_us_ = store_.clock.monotonic_us();
  if (empties_wal() && store_.wal.files().begin()->first > damaged_wal_file_) {
    log(LogLevel::kInfo, "{}: the damaged file of the write-ahead log is replaced", store_.dir);
    damaged_wal_file_ = 0;
  }
  if (period_us() > 0) {
    if (round_ == nullptr) begin_round(now);
    if (round_ != nullptr && (!rated_us_ || now - *rated_us_ >= renewal_us(period_us()))) set_rate(now);
    step_when_due();
  }
  save_marks(false);
}

// The wall clock only says how old the round of an earlier process is. A wrong one shifts that round by a period at most.
void Scrubber::begin_round(std::int64_t now_us) {
  const std::int64_t wall_ms = store_.clock.wall_ms();
  if (!began_us_ && marks_.began_ms != 0)
    began_us_ = now_us - std::clamp<std::int64_t>(wall_ms - marks_.began_ms, 0, period_us() / 1000) * 1000;
  if (!marks_.is_under_way || !began_us_) {
    if (began_us_ && now_us - *began_us_ < period_us() - kScrubSecondUs / 2) return;
    began_us_ = now_us;
    marks_ = {.began_ms = std::max<std::int64_t>(wall_ms, 1),
              .completed_ms = marks_.completed_ms,
              .is_under_way = true};
  }
  ScrubRound::Damaged reports{std::bind_front(&Scrubber::identity_damaged, this),
                              std::bind_front(&Scrubber::wal_damaged, this),
                              [this](LogId id, const Error& error) { snapshot_damaged_(id, error); }};
  round_ = std::make_unique<ScrubRound>(store_, std::move(reports), marks_.log_id, marks_.next);
  debt_bytes_ = 0;
  paid_us_ = now_us;
  rated_us_.reset();
}

// A round aims at seven eighths of its period. The rest is for data that arrives meanwhile, and for a slow device.
void Scrubber::set_rate(std::int64_t now_us) {
  pay_debt(now_us);
  rated_us_ = now_us;
  const std::int64_t left_us = std::max<std::int64_t>(*began_us_ + period_us() / 8 * 7 - now_us, 1);
  const double bytes = static_cast<double>(round_->bytes_left() + 1) + std::max(debt_bytes_, 0.0);
  const double limit =
      static_cast<double>(std::max<std::uint64_t>(settings_.bytes_per_second_max, 1)) / kScrubSecondUs;
  bytes_per_us_ = std::min(bytes / static_cast<double>(left_us), limit);
}

void Scrubber::pay_debt(std::int64_t now_us) {
  const auto passed_us = static_cast<double>(now_us - std::exchange(paid_us_, now_us));
  debt_bytes_ = std::max(debt_bytes_ - bytes_per_us_ * passed_us, -bytes_per_us_ * kCatchUpUs);
}

// A step that is further away than the next upkeep needs no timer.
void Scrubber::step_when_due() {
  if (round_ == nullptr || is_stepping_ || !rated_us_) return;
  pay_debt(store_.clock.monotonic_us());
  const double wait_us = debt_bytes_ / bytes_per_us_;
  if (wait_us > kScrubSecondUs) return;
  is_stepping_ = true;
  store_.executor.schedule(std::max(static_cast<std::int64_t>(wait_us), kScrubRestUsMin),
                           [this, alive = std::weak_ptr(alive_)] {
                             if (!alive.expired()) step();
                           });
}

void Scrubber::step() {
  is_stepping_ = false;
  if (period_us() == 0 || store_.clock.monotonic_us() - upkeep_us_ > kWithoutUpkeepUsMax) return;
  const auto progress = round_->step();
  const std::uint64_t bytes = round_->take_verified_bytes();
  verified_bytes_ += bytes;
  debt_bytes_ += static_cast<double>(bytes);
  if (progress == ScrubRound::Progress::kDone) {
    round_.reset();
    marks_ = {.began_ms = marks_.began_ms, .completed_ms = std::max<std::int64_t>(store_.clock.wall_ms(), 1)};
    return save_marks(true);
  }
  // What the round has verified is paid for before its next read.
  if (progress || bytes != 0) return step_when_due();
  if (progress.error().code != ErrorCode::kNotCached)
    return log(LogLevel::kWarning, "{}. The scrub tries again", progress.error().message);
  is_stepping_ = true;
  round_->load(*progress.error().piece, [this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) step();
  });
}

// Without a sync: marks that are lost or torn only repeat some work.
void Scrubber::save_marks(bool is_forced) {
  if (!settings_.may_save_marks || !settings_.may_save_marks()) return;
  const std::int64_t now = store_.clock.monotonic_us();
  marks_.damaged = store_.segment_repair->damaged_places();
  // The suspicions of the marks before may still wait for their surveys.
  if (store_.segment_repair->is_surveying() && marks_.damaged.size() < saved_.damaged.size())
    marks_.damaged = saved_.damaged;
  if (round_ != nullptr && round_->is_at_logs()) {
    marks_.log_id = round_->log_id();
    marks_.next = round_->next();
  }
  const bool is_due =
      is_forced || marks_.damaged != saved_.damaged || now - saved_us_ >= renewal_us(period_us());
  if (!is_due || marks_ == saved_) return;
  saved_us_ = now;
  const std::string path = store_.dir + "/scrub";
  const auto written = write_over(store_.disk, path, encode_scrub_marks(marks_));
  if (written) saved_ = marks_;
  if (!std::exchange(has_failed_to_save_, !written) && !written)
    log(LogLevel::kWarning, "{}. After a start the scrub repeats some work",
        io_error("write", path, written.error()).message);
}

void Scrubber::stop() {
  alive_.reset();
  save_marks(true);
}

void Scrubber::identity_damaged() {
  const std::string path = store_.dir + "/store";
  const auto file = write_over(store_.disk, path, encode_identity(store_.store_id));
  if (!file) return log(LogLevel::kWarning, "{}", io_error("repair", path, file.error()).message);
  require((*file)->sync(), "sync", path);
  require(store_.disk.sync_dir(store_.dir), "sync the folder", store_.dir);
  log(LogLevel::kWarning, "{} did not match its checksum, and is written anew", path);
}

// All that the file holds is in memory too. The WalCheckpointer writes it to other files, and this one goes.
void Scrubber::wal_damaged(std::uint64_t file, std::uint64_t at) {
  log(LogLevel::kWarning, "{} is damaged at byte {}. Its entries are written anew from memory",
      wal_path(store_.dir + "/wal", file), at);
  store_.empty_wal();
  store_.kept.distrust(file);
  damaged_wal_file_ = std::max(damaged_wal_file_, file);
}

}  // namespace kontiki::storage

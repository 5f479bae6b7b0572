#include "storage/wal/eraser.h"

#include "storage/codec.h"

#include <algorithm>

namespace kontiki::storage {
namespace {

constexpr const char* kSinceSuffix = ".since";
constexpr const char* kKeptErasedSuffix = ".below";

}  // namespace

// A crash may leave two marks of a kind. The names are sorted, and the lower number is the safe one.
void Eraser::start(bool has_logs) {
  const auto names = disk_.list(dir_);
  if (!names) {
    if (has_logs) waiting_since_ms_ = steady_ms();
    return;
  }
  for (const std::string& name : *names) {
    if (const auto wall_ms = parse_number_name(name, kSinceSuffix); wall_ms && since_mark_.empty()) {
      const auto now_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(clock_.wall_ms(), 0));
      waiting_since_ms_ = steady_ms() - static_cast<std::int64_t>(now_ms - std::min(*wall_ms, now_ms));
      since_mark_ = name;
    } else if (const auto below = parse_number_name(name, kKeptErasedSuffix); below && kept_mark_.empty()) {
      kept_erased_below_ = std::min(*below, wal_.files().begin()->first);
      kept_mark_ = name;
    }
  }
}

void Eraser::note_deletion() {
  if (waiting_since_ms_) return;
  waiting_since_ms_ = steady_ms();
  if (time_ms_ && !round_) save_marks();
}

void Eraser::upkeep() {
  if (!time_ms_) return;
  if (!round_ && waiting_since_ms_ && steady_ms() - *waiting_since_ms_ >= *time_ms_ / 2 && wal_.stop_reuse())
    round_ =
        Round{.since_ms = *std::exchange(waiting_since_ms_, std::nullopt), .below = wal_.staging_file() + 1};
  if (round_) go_on(*round_);
  if (!are_marks_saved_) save_marks();
}

void Eraser::go_on(Round& round) {
  if (round.step == Step::kEmptyingWal && wal_.files().begin()->first < round.below) {
    if (steady_ms() - round.since_ms >= *time_ms_ / 4 * 3) hooks_.empty_wal_below(round.below);
  } else if (round.step == Step::kEmptyingWal) {
    round.step = Step::kReleasing;
    hooks_.release_kept([this] {
      kept_.erase_below(round_->below);
      round_->step = Step::kErasingKept;
    });
  } else if (round.step == Step::kErasingKept && !kept_.is_erasing()) {
    wal_.resume_reuse();
    kept_erased_below_ = round.below;
    round_.reset();
    save_marks();
  }
}

void Eraser::save_marks() {
  const std::optional<std::int64_t> since_ms = round_ ? round_->since_ms : waiting_since_ms_;
  std::string since;
  if (since_ms) {
    const std::int64_t wall_ms = std::max<std::int64_t>(clock_.wall_ms() - (steady_ms() - *since_ms), 0);
    since = number_name(static_cast<std::uint64_t>(wall_ms), kSinceSuffix);
  }
  are_marks_saved_ = replace_mark(since_mark_, std::move(since)) &&
                     replace_mark(kept_mark_, number_name(kept_erased_below_, kKeptErasedSuffix));
}

// The other names of the same kind go too, since a crash may have left one.
bool Eraser::replace_mark(std::string& mark, std::string name) {
  if (mark == name) return true;
  if (!name.empty() && !finds_room(disk_.make_dirs(dir_ + "/" + name), "create", dir_ + "/" + name))
    return false;
  const std::string old = std::exchange(mark, std::move(name));
  if (old.empty()) return true;
  const std::string suffix = old.substr(old.rfind('.'));
  for (const std::string& other : disk_.list(dir_).value_or(std::vector{old}))
    if (other != mark && other.ends_with(suffix))
      require(disk_.remove_all(dir_ + "/" + other), "remove", dir_ + "/" + other);
  return true;
}

}  // namespace kontiki::storage

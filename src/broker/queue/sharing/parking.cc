#include "broker/queue/sharing/parking.h"

#include "base/log.h"
#include "broker/queue/page_walk.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "share/parking/lost_page.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr int kPagesAtOnce = 16;  // that are read before the shard serves others
constexpr std::int64_t kAwaitRowsMs = 3'000;
constexpr std::int64_t kBesideLostPageUs = 600'000'000;
constexpr std::int64_t kParkingPausedMs = 20;

}  // namespace

Parking::Parking(const SharePart& base, JobIndexes& indexes, Timer& tend, WakeUp& wake_up)
    : SharePart(base),
      indexes_(indexes),
      tend_(tend),
      wake_up_(wake_up),
      awaiting_commit_(shard_.deadlines()) {}

void Parking::close() {
  for (AwaitingRows& awaiting : awaiting_rows_) awaiting.task(false);
}

void Parking::unpark(const share::Pager::Turn& turn) {
  share::Pager& pager = indexes_.pager(turn.group);
  std::size_t rows = 0;
  for (int pages = 0; log_.may_decide(); ++pages) {
    if (pages == kPagesAtOnce || rows >= share::kPageRowsMax / 2) return tend_.within(0);
    const auto next = pager.next_page(turn);
    if (!next) return;
    const PageRead read = read_page(host_, *next, turn.window().parked().pages().at(*next), &wake_up_);
    if (read.pending || !host_.serves()) return;
    if (read.rows.empty()) {
      pager.cannot_read(*next, turn.now);
      if (read.is_lost) {
        replace_lost_page(turn.group, *next);
        continue;
      }
      if (!warnings_.allows(shard_.clock().monotonic_us())) continue;
      log(LogLevel::kWarning,
          "Partition {}-{} cannot read entry {}, which has waiting jobs of the share group {:?}. They wait until it can.",
          host_.name().topic, host_.name().partition, next->value, turn.group);
      continue;
    }
    share::Change change = pager.visit(turn, *next, read.rows);
    rows += change.edit ? change.edit->rows.size() : read.rows.size() / 8;
    log_.propose_staged(std::move(change));
  }
}

// The walk begins in a task of its own, since its end drops the index.
void Parking::replace_lost_page(const std::string& group, Index page) {
  if (std::exchange(replaces_page_, true)) return;
  const auto elsewhere = std::make_shared<share::OffsetBitmap>();
  const share::PageSummary lost = log_.window(group)->parked().pages().at(page).summary;
  const auto wants = [lost](const share::Page& other) {
    return other.summary.lowest <= lost.highest && other.summary.highest >= lost.lowest;
  };
  const auto visit = [elsewhere](const share::Page&, const share::Row& row) {
    elsewhere->insert(row.offset);
  };
  const auto done = [this, lead = log_.lifetime(), group, page, elsewhere](PartitionHost* host,
                                                                           kafka::ErrorCode) {
    if (lead.expired()) return;
    replaces_page_ = false;
    if (host == nullptr || log_.window(group) == nullptr || !log_.may_decide()) return;
    share::Change change = share::without_page(group, *log_.window(group), page, *elsewhere);
    if (change.is_empty()) return;
    log(LogLevel::kWarning,
        "Partition {}-{} has lost entry {}. The share group {:?} gets {} waiting jobs without their tries and back-offs.",
        host->name().topic, host->name().partition, page.value, group, share::records_in(change.parts));
    log_.leader().drop_index(group);
    log_.propose(std::move(change));
    tend_.within(0);
  };
  PageWalk walk{group, shard_.clock().monotonic_us() + kBesideLostPageUs, wants, visit, done, true};
  shard_.executor().post([&shard = shard_, id = host_.id(), rest = std::move(walk)]() mutable {
    if (!shard.is_stopped()) walk_pages(shard, id, std::move(rest));
  });
}

void Parking::park(const share::Pager::Turn& turn) {
  if (!indexes_.parks(turn.group) || !log_.may_decide()) return;
  if (!parking_pause_.expired() || host_.replica()->awaits_cleaning()) return tend_.within(kParkingPausedMs);
  if (log_.propose_staged(indexes_.pager(turn.group).park(turn, log_.next_index()))) return tend_.within(0);
  if (!turn.index().passable().empty()) tend_.within(kParkingPausedMs);
  share::Change note{.group = turn.group, .start = {}, .lock = {}, .parts = {}};
  note.plain = turn.index().take_plain_run(turn.window());
  if (!note.plain) return;
  log_.propose(std::move(note));
  tend_.within(kParkingPausedMs);
}

std::shared_ptr<void> Parking::pause_parking() {
  std::shared_ptr<void> pause = parking_pause_.lock();
  if (pause == nullptr) parking_pause_ = pause = std::make_shared<bool>();
  return pause;
}

void Parking::await_commit(Index page, std::int64_t deadline_us, env::Task task) {
  const auto is_open = [page](const auto& group) {
    const auto& pages = group.second.parked().pages();
    return pages.contains(page) && !pages.at(page).is_committed();
  };
  const auto is_over = [this, is_open] { return std::ranges::none_of(log_.live().windows(), is_open); };
  awaiting_commit_.add(deadline_us, is_over, std::move(task));
}

void Parking::log_changed() {
  awaiting_commit_.wake_ready();
  if (!awaiting_rows_.empty()) tend_.within(0);  // their page may be readable now
}

void Parking::await_rows(std::string group, std::vector<Offset> jobs, ShareLog::Deferred task) {
  awaiting_rows_.push_back({std::move(group), std::move(jobs), now_ms() + kAwaitRowsMs, std::move(task)});
  tend_.within(0);
}

std::set<Offset> Parking::awaited_rows(const std::string& group) const {
  std::set<Offset> jobs;
  for (const AwaitingRows& awaiting : awaiting_rows_)
    if (awaiting.group == group) jobs.insert(awaiting.jobs.begin(), awaiting.jobs.end());
  return jobs;
}

void Parking::run_awaiting_rows() {
  for (AwaitingRows& awaiting : std::exchange(awaiting_rows_, {})) {
    const share::Window* known = log_.window(awaiting.group);
    const auto is_parked = [&](Offset job) { return known->parked().offsets().contains(job); };
    if (known == nullptr || std::ranges::none_of(awaiting.jobs, is_parked))
      log_.defer(std::move(awaiting.task));
    else if (now_ms() >= awaiting.until_ms)
      awaiting.task(false);
    else
      awaiting_rows_.push_back(std::move(awaiting));
  }
  for (const AwaitingRows& awaiting : awaiting_rows_) tend_.at_the_latest(awaiting.until_ms);
}

}  // namespace kontiki::broker

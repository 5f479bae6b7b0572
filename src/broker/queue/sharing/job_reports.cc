#include "broker/queue/sharing/job_reports.h"

#include "broker/queue/queues.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::size_t kWaitingResultBytesMax = 12u << 20;
constexpr std::size_t kResultsInReserveBytes = 1u << 20;
constexpr std::int64_t kLockOfRefusedResultMs = 15'000;

}  // namespace

std::optional<share::Verdicts> JobReports::with_missed_results(const std::string& group,
                                                               const share::Verdicts& verdicts) const {
  const auto is_null = [](const auto& record) { return record.result_kind == share::ResultKind::kNull; };
  if (verdicts.kind != share::VerdictKind::kAccept || !is_early_take(group, verdicts.taker) ||
      std::ranges::none_of(verdicts.records, is_null))
    return std::nullopt;
  share::Verdicts marked = verdicts;
  for (share::Verdicts::Record& record : marked.records) {
    if (!is_null(record)) continue;
    record.result_kind = share::ResultKind::kError;
    record.result = "The job had started before its queue kept results.";
  }
  return marked;
}

share::Settings JobReports::dated(const std::string& group, share::Settings settings) const {
  if (keeps_results(group)) settings.accepted_ms = std::max<std::int64_t>(shard_.dating_ms(), 1);
  settings.names_acceptances = group == host_.partition().batches().group();
  // The list of a batch's results has each accepted member.
  const auto& rules = host_.queue_settings().rules;
  settings.keeps_null =
      !rules || !rules->has_auto_results() || rules->has_batches || settings.names_acceptances;
  return settings;
}

bool JobReports::admit(const std::string& group, const share::Verdicts& verdicts, share::Settings& settings) {
  if (settings.accepted_ms == 0 && settings.children == nullptr) return true;
  std::size_t bytes = 0;
  for (const share::Verdicts::Record& record : verdicts.records) bytes += record.result.size();
  const share::Window* window = log_.window(group);
  if (bytes == 0 || window == nullptr) return true;
  if (window->result_bytes() >= kWaitingResultBytesMax) {
    keep_locks(group, *window, verdicts);
    return false;
  }
  // Long results would use up the reserve before the workers have finished a segment.
  reserve_bytes_ = host_.replica()->is_short_of_room() ? reserve_bytes_ + bytes : 0;
  settings.lacks_room = reserve_bytes_ > kResultsInReserveBytes;
  return true;
}

// The work is done, so the wait must not cost the job a try.
void JobReports::keep_locks(const std::string& group, const share::Window& window,
                            const share::Verdicts& verdicts) {
  const std::int64_t until_ms = now_ms() + kLockOfRefusedResultMs;
  for (const share::Verdicts::Record& record : verdicts.records) {
    const auto lock = window.find(record.offset);
    const share::Acknowledged::Renewal job{record.offset, record.offset};
    if (lock != window.ranges().end() && lock->second.until_ms < until_ms)
      log_.leader().renew(group, verdicts.member, {&job, 1}, until_ms);
  }
}

void JobReports::note_progress(const std::string& group, const share::Verdicts& verdicts,
                               const share::Ruled& ruled) {
  share::ProgressNotes& notes = shard_.queues().progress();
  const bool extends = verdicts.kind == share::VerdictKind::kExtend;
  if ((!extends && notes.bytes() == 0) || group != host_.name().topic) return;
  for (std::size_t i = 0; i < verdicts.records.size(); ++i) {
    const share::Verdicts::Record& record = verdicts.records[i];
    if (ruled.rulings[i] > share::Ruling::kDoneLate) continue;
    if (!extends) notes.forget(host_.id(), record.offset, record.offset);
    if (record.progress)
      notes.set({host_.id(), record.offset, verdicts.member, record.deliveries, *record.progress});
  }
}

}  // namespace kontiki::broker

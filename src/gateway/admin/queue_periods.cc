#include "gateway/admin/queue_periods.h"

#include "base/check.h"
#include "base/crc32c.h"
#include "base/fields.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::gateway {
namespace {

constexpr std::uint32_t kPeriodMagic = 0x5349484b;  // "KHIS"
constexpr std::uint16_t kPeriodVersion = 1;
constexpr std::size_t kPeriodFrameBytes = 22;
constexpr std::size_t kPeriodQueueFrameBytes = 20;

struct PeriodFields {
  void fields(auto& io, Is<broker::TryFigures> auto& self) const {
    io(self.succeeded, self.failed, self.runs);
  }
  void fields(auto& io, Is<QueueSample> auto& self) const {
    io(self.time_ms, self.all_partitions, self.counts);
  }
  void fields(auto& io, Is<QueuePeriod> auto& self) const {
    io(self.figures.all, self.figures.waits, self.figures.names, self.sample);
  }
};

std::string period_file(const HistorySpan& span, std::int64_t time_ms) {
  return fmt::format("{}-{}", span.name, time_ms / span.period_ms % span.periods);
}

// A queue that is new in a period has no bytes yet.
QueuePeriod stored_period(std::string_view bytes) {
  return QueuePeriod::decode(bytes).value_or(QueuePeriod());
}

}  // namespace

std::string QueuePeriod::encode() const {
  ByteWriter out;
  write_fields(out, PeriodFields{}, *this);
  return std::string(as_text(out.bytes()));
}

std::optional<QueuePeriod> QueuePeriod::decode(std::string_view bytes) {
  ByteReader in(as_bytes(bytes));
  QueuePeriod period;
  if (!read_fields(in, PeriodFields{}, period)) return std::nullopt;
  return period;
}

std::size_t QueuePeriods::Period::file_bytes() const {
  std::size_t bytes = kPeriodFrameBytes;
  for (const auto& [id, encoded] : queues) bytes += kPeriodQueueFrameBytes + encoded.size();
  return bytes;
}

void QueuePeriods::Period::shrink() {
  std::string& largest =
      std::ranges::max_element(queues, {}, [](const auto& one) { return one.second.size(); })->second;
  QueuePeriod period = stored_period(largest);
  broker::JobFigures& figures = period.figures;
  if (figures.names.empty()) figures.waits = figures.all.runs = {};
  figures.keep_busiest_names(figures.names.size() * 3 / 4);
  std::string smaller = period.encode();
  CHECK(smaller.size() < largest.size(), "the counts of kQueuesMax queues fit into a period");
  largest.swap(smaller);
}

void QueuePeriods::add_to(const HistorySpan& span, const TopicId& queue, std::int64_t time_ms,
                          const QueuePeriod& more) {
  Period& period = periods_[period_file(span, time_ms)];
  if (const std::int64_t start_ms = time_ms - time_ms % span.period_ms; period.start_ms != start_ms)
    period = {.start_ms = start_ms};
  if (period.queues.size() >= kQueuesMax && !period.queues.contains(queue)) return;
  std::string& encoded = period.queues[queue];
  QueuePeriod sum = stored_period(encoded);
  sum.figures.add(more.figures);
  sum.figures.keep_busiest_names(broker::JobFigures::kNamesMax);
  if (more.sample) sum.sample = more.sample;
  encoded = sum.encode();
  period.is_changed = true;
  while (period.file_bytes() > kPeriodBytesMax) period.shrink();
}

void QueuePeriods::add(const TopicId& queue, std::int64_t time_ms, const QueuePeriod& more) {
  for (const HistorySpan& span : kHistorySpans) add_to(span, queue, time_ms, more);
}

// A sample belongs to the period that it ends.
void QueuePeriods::begin(const TopicId& queue, std::int64_t time_ms) {
  for (const HistorySpan& span : kHistorySpans) {
    const std::int64_t start_ms = time_ms - time_ms % span.period_ms;
    if (start_ms > 0) add_to(span, queue, start_ms - 1, {.sample = QueueSample{.time_ms = start_ms}});
  }
}

void QueuePeriods::visit(const TopicId& queue, const HistorySpan& span, std::int64_t now_ms,
                         const std::function<void(std::int64_t, QueuePeriod)>& take) const {
  for (std::int64_t start_ms = span.start_ms(now_ms); start_ms <= now_ms; start_ms += span.period_ms) {
    const auto period = periods_.find(period_file(span, start_ms));
    if (period == periods_.end() || period->second.start_ms != start_ms) continue;
    if (const auto own = period->second.queues.find(queue); own != period->second.queues.end())
      take(start_ms, stored_period(own->second));
  }
}

void QueuePeriods::expire(std::int64_t now_ms) {
  for (auto& [file, period] : periods_)
    for (const HistorySpan& span : kHistorySpans)
      if (file.starts_with(span.name) && period.start_ms < span.start_ms(now_ms) && !period.queues.empty())
        period = {.start_ms = period.start_ms, .is_changed = true};
}

QueuePeriods::Files QueuePeriods::take_changed_files() {
  Files files;
  for (auto& [file, period] : periods_) {
    if (!std::exchange(period.is_changed, false)) continue;
    ByteWriter out;
    write_fields(out, PlainFields{}, kPeriodMagic, kPeriodVersion, period.start_ms, period.queues);
    out.fixed(crc32c(out.bytes()));
    CHECK(out.size() == period.file_bytes());
    files.emplace_back(file, out.take());
  }
  return files;
}

bool QueuePeriods::load(const std::string& file, Bytes bytes) {
  ByteReader in(bytes);
  std::uint32_t magic = 0, crc = 0;
  std::uint16_t version = 0;
  Period period;
  const auto is_its_span = [&](const HistorySpan& span) {
    return period_file(span, period.start_ms) == file;
  };
  if (!read_fields(in, PlainFields{}, magic, version, period.start_ms, period.queues, crc) || !in.at_end() ||
      magic != kPeriodMagic || version != kPeriodVersion ||
      crc != crc32c(bytes.first(bytes.size() - sizeof crc)) || bytes.size() > kPeriodBytesMax ||
      period.queues.size() > kQueuesMax || std::ranges::none_of(kHistorySpans, is_its_span))
    return false;
  periods_[file] = std::move(period);
  return true;
}

}  // namespace kontiki::gateway

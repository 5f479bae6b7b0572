// The figures of queues: their precision, their bounds, and their files.
#include "gateway/admin/queue_periods.h"

#include "model/job_name.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kPeriodHourMs = 3'600'000;
using FailuresByHour = std::map<std::int64_t, std::uint64_t>;

TopicId numbered_queue(std::size_t number) {
  TopicId id;
  id.bytes[0] = static_cast<std::uint8_t>(number);
  id.bytes[1] = static_cast<std::uint8_t>(number >> 8);
  return id;
}

FailuresByHour week_of(const QueuePeriods& periods, std::size_t queue, std::int64_t hour) {
  FailuresByHour found;
  periods.visit(numbered_queue(queue), kHistorySpans.back(), hour * kPeriodHourMs,
                [&](std::int64_t start_ms, const QueuePeriod& one) {
                  found[start_ms / kPeriodHourMs] = one.figures.all.failed;
                });
  return found;
}

QueuePeriod one_failure() {
  QueuePeriod period;
  period.figures.all.failed = 1;
  period.sample.emplace();
  return period;
}

TEST(QueuePeriods, PercentilesAreWithinASixteenth) {
  EXPECT_EQ(broker::Durations().percentile_ms(50), -1);
  for (std::int64_t ms = 0; ms < 1000 * kPeriodHourMs; ms += ms / 17 + 1) {
    QueuePeriod period;
    period.figures.waits.record(ms, 94'000);
    period.figures.waits.record(3 * ms, 6'000);
    const broker::Durations waits = QueuePeriod::decode(period.encode()).value().figures.waits;
    EXPECT_LE(std::abs(waits.percentile_ms(50) - ms), ms / 16);
    EXPECT_LE(std::abs(waits.percentile_ms(95) - 3 * ms), 3 * ms / 16);
  }
}

TEST(QueuePeriods, ANewQueueHasNoJobsAtTheStartOfItsFirstPeriodInEachSpan) {
  constexpr std::int64_t kNowMs = 1000 * kPeriodHourMs + 20 * 60'000 + 30'000;
  QueuePeriods periods;
  periods.begin(numbered_queue(1), kNowMs);
  periods.add(numbered_queue(1), kNowMs, {.sample = QueueSample{.time_ms = kNowMs + 30'000}});
  for (const HistorySpan& span : kHistorySpans) {
    std::vector<std::int64_t> times_ms;
    periods.visit(numbered_queue(1), span, kNowMs, [&](std::int64_t, const QueuePeriod& one) {
      times_ms.push_back(one.sample.value().time_ms);
    });
    EXPECT_EQ(times_ms, (std::vector<std::int64_t>{kNowMs - kNowMs % span.period_ms, kNowMs + 30'000}));
  }
}

TEST(QueuePeriods, AWeekHasGapsAndReusesItsFiles) {
  QueuePeriods periods, loaded;
  for (const int hour : {1000, 1001, 1100, 1100, 1169})
    periods.add(numbered_queue(1), hour * kPeriodHourMs, one_failure());
  for (const auto& [name, bytes] : periods.take_changed_files())
    ASSERT_TRUE(loaded.load(name, bytes.bytes()));
  EXPECT_TRUE(periods.take_changed_files().empty());
  EXPECT_EQ(week_of(loaded, 1, 1169), (FailuresByHour{{1001, 1}, {1100, 2}, {1169, 1}}));
  EXPECT_EQ(week_of(loaded, 1, 1170), (FailuresByHour{{1100, 2}, {1169, 1}}));
  EXPECT_TRUE(week_of(loaded, 2, 1169).empty());
  loaded.expire(1300 * kPeriodHourMs);
  EXPECT_EQ(week_of(loaded, 1, 1169), (FailuresByHour{{1169, 1}}));
  for (std::int64_t ms = 0; ms < 400 * kPeriodHourMs; ms += kPeriodHourMs / 4)
    periods.add(numbered_queue(1), ms, one_failure());
  EXPECT_LE(periods.take_changed_files().size() * QueuePeriods::kPeriodBytesMax, 32u << 20);
}

TEST(QueuePeriods, AFullPeriodKeepsTheCountsOfItsQueues) {
  QueuePeriods periods;
  QueuePeriod timed = one_failure();
  for (int ms = 0; ms < 10; ++ms) timed.figures.waits.record(ms, 1);
  QueuePeriod large = timed;
  for (int name = 0; name < 150; ++name) large.figures.names[std::string(200, 'x') + std::to_string(name)];
  for (std::size_t queue = 0; queue <= QueuePeriods::kQueuesMax; ++queue)
    periods.add(numbered_queue(queue), 0, queue < 10 ? large : timed);
  for (const auto& file : periods.take_changed_files())
    EXPECT_LE(file.second.size(), QueuePeriods::kPeriodBytesMax);
  EXPECT_EQ(week_of(periods, 0, 0), (FailuresByHour{{0, 1}}));
  EXPECT_EQ(week_of(periods, QueuePeriods::kQueuesMax - 1, 0), (FailuresByHour{{0, 1}}));
  EXPECT_TRUE(week_of(periods, QueuePeriods::kQueuesMax, 0).empty());
}

TEST(QueuePeriods, ADamagedFileIsRefused) {
  QueuePeriods periods;
  periods.add(numbered_queue(1), 0, one_failure());
  const auto [name, bytes] = periods.take_changed_files().front();
  EXPECT_FALSE(periods.load("week-7", bytes.bytes()));
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    std::string damaged(bytes.text());
    damaged[at] ^= 1;
    EXPECT_FALSE(periods.load(name, as_bytes(damaged)));
    EXPECT_FALSE(periods.load(name, bytes.bytes().first(at)));
  }
}

TEST(QueuePeriods, ANameInsideTheDataIsNoJobsName) {
  EXPECT_EQ(quoted_job_name(R"( { "name" : "a\"b", "data": 1})", 30), R"("a\"b")");
  EXPECT_EQ(quoted_job_name(R"({"data":{"name":"x"}, "name": "a" } )", 24), R"("a")");
  for (const char* value : {"", "plain", R"({"name":"Ada","age":36})", R"({"data":{"name":"x"}})",
                            R"({"data":1})", R"({"name":"a\)", R"({"name":7})"})
    EXPECT_EQ(quoted_job_name(value, 24), "") << value;
}

}  // namespace
}  // namespace kontiki::gateway

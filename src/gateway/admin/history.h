// History: this broker's past. It has the last hour in memory: its throughput and latency every five seconds, and every minute
// the lag of the groups that it coordinates. Its QueueRecorder has a week of the queues. Other brokers ask for both by
// PeerCall::kReport. Owned by the Gateway.
//
//   {"since_ms":N}  ->  {"version", "disk_total_bytes", "disk_free_bytes", "samples":[...]}
//   {"group":NAME}  ->  {"lags":[...]}
//   {"queue":NAME, "span":NAME}  ->  {"jobs":[...], "periods":[...], "total"}
//
// Bounded: an hour of samples, of at most metrics.groups.max groups each.
#pragma once

#include "base/histogram.h"
#include "broker/shard/metrics.h"
#include "gateway/admin/queue_recorder.h"
#include "gateway/calls/call.h"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace kontiki::gateway {

class History {
 public:
  static constexpr std::int64_t kSampleUs = 5 * kSecondUs;

  // Of the whole broker, since its start.
  struct Counters {
    std::uint64_t messages_in = 0;
    std::uint64_t bytes_in = 0;
    std::uint64_t bytes_out = 0;
    std::uint64_t succeeded = 0;  // tries of jobs
    std::uint64_t failed = 0;
    Histogram produce_times;
    std::optional<std::uint64_t> disk_total_bytes;
    std::uint64_t disk_free_bytes = 0;
  };

  explicit History(Services& services) : services_(services) {}

  void begin(broker::Broker& broker);  // once it is open
  Task<> stop() { return queues_.stop(); }
  // The answer of any broker. None: it is down, or does not answer.
  Task<std::optional<json::object>> ask(std::int32_t node, json::object question);

 private:
  struct Sample {
    std::int64_t time_ms = 0;
    std::uint64_t messages_in = 0;  // all three per second
    std::uint64_t bytes_in = 0;
    std::uint64_t bytes_out = 0;
    std::int64_t produce_p50_us = -1;
    std::int64_t produce_p99_us = -1;
    std::uint64_t succeeded = 0;  // tries of jobs since the sample before
    std::uint64_t failed = 0;
  };
  struct Lag {
    std::int64_t messages = -1;
    std::int64_t age_ms = -1;
  };
  struct Minute {
    std::int64_t time_ms = 0;
    std::map<std::string, Lag> lags;  // by group
  };

  Task<> sample_load();
  Task<> sample_minutes();
  Task<Counters> read_counters();
  Task<broker::Usage> read_usage();
  Task<bool> until_next(std::int64_t period_us) const;
  std::int64_t nearest_ms(std::int64_t period_us) const;
  Task<json::object> report(json::value question) const;
  Task<json::object> report_queue(const json::value& question);
  json::object answer(const json::value& question) const;

  Services& services_;
  Counters counters_;
  std::deque<Sample> samples_;
  std::deque<Minute> minutes_;
  QueueRecorder queues_{services_};
  Task<> load_sampler_;
  Task<> minute_sampler_;
};

// The time below which `share` of the durations between two states of a histogram lie; -1 if there are none.
std::int64_t percentile_us(const Histogram& before, const Histogram& now, double share);

}  // namespace kontiki::gateway

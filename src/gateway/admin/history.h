// History: this broker's last hour, in memory: its throughput and latency every five seconds, and the lag of the consumer
// groups that it coordinates every minute. Other brokers ask for it by PeerCall::kReport. Owned by the Gateway.
//
//   {"since_ms":N}  ->  {"version", "disk_total_bytes", "disk_free_bytes", "is_disk_full", "samples":[...]}
//   {"group":NAME}  ->  {"lags":[...]}
//
// Bounded: an hour of samples, of at most metrics.groups.max groups each.
#pragma once

#include "base/histogram.h"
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
    Histogram produce_times;
    std::optional<std::uint64_t> disk_total_bytes;
    std::uint64_t disk_free_bytes = 0;
    bool is_disk_full = false;
  };

  explicit History(Services& services) : services_(services) {}

  void begin();  // once the broker is open
  // The answer of any broker. None: it is down, or an older version.
  Task<std::optional<json::object>> ask(std::int32_t node, json::object question);

 private:
  struct Sample {
    std::int64_t time_ms = 0;
    std::uint64_t messages_in = 0;  // all three per second
    std::uint64_t bytes_in = 0;
    std::uint64_t bytes_out = 0;
    std::int64_t produce_p50_us = -1;
    std::int64_t produce_p99_us = -1;
  };
  struct Lag {
    std::int64_t time_ms = 0;
    std::int64_t messages = -1;
    std::int64_t age_ms = -1;
  };
  using Lags = std::map<std::string, Lag>;  // by group

  Task<> sample_load();
  Task<> sample_lags();
  Task<Counters> read_counters();
  Task<Lags> read_lags();
  Task<json::object> report(json::value question) const;
  json::object answer(const json::value& question) const;

  Services& services_;
  Counters counters_;
  std::deque<Sample> samples_;
  std::deque<Lags> lags_;
  Task<> load_sampler_;
  Task<> lag_sampler_;
};

// The time below which `share` of the durations between two states of a histogram lie; -1 if there are none.
std::int64_t percentile_us(const Histogram& before, const Histogram& now, double share);

}  // namespace kontiki::gateway

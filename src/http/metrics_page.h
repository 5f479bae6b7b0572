// Page: the families of /metrics while they are collected. For the files that show them.
#pragma once

#include "base/histogram.h"
#include "broker/shard/metrics.h"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::http {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

inline double seconds(std::int64_t us) {
  return static_cast<double>(us) / 1e6;
}

inline ClientMetric::Histogram histogram(const Histogram& times) {
  ClientMetric::Histogram shown;
  std::uint64_t cumulative = 0;
  for (std::size_t i = 0; i < times.buckets.size(); ++i) {
    cumulative += times.buckets[i];
    const bool is_last = i == Histogram::kBoundsUs.size();
    shown.bucket.push_back(
        {cumulative, is_last ? std::numeric_limits<double>::infinity() : seconds(Histogram::kBoundsUs[i])});
  }
  shown.sample_count = times.count;
  shown.sample_sum = seconds(times.sum_us);
  return shown;
}

// Collects families in the order in which they will be shown.
class Page {
 public:
  void counter(const char* name, const char* help, double value) {
    ClientMetric metric;
    metric.counter.value = value;
    family(name, help, MetricType::Counter).metric.push_back(std::move(metric));
  }
  void counter(const char* name, const char* help, std::uint64_t value) {
    counter(name, help, static_cast<double>(value));
  }
  void gauge(const char* name, const char* help, double value) {
    ClientMetric metric;
    metric.gauge.value = value;
    family(name, help, MetricType::Gauge).metric.push_back(std::move(metric));
  }
  void gauge(const char* name, const char* help, std::uint64_t value) {
    gauge(name, help, static_cast<double>(value));
  }
  void times(const char* name, const char* help, const Histogram& value) {
    ClientMetric metric;
    metric.histogram = histogram(value);
    family(name, help, MetricType::Histogram).metric.push_back(std::move(metric));
  }
  // Adds a series to the counter or gauge that family() began last.
  void series(std::vector<ClientMetric::Label> labels, double value) {
    ClientMetric& metric = families_.back().metric.emplace_back();
    metric.label = std::move(labels);
    metric.counter.value = metric.gauge.value = value;
  }
  MetricFamily& family(const char* name, const char* help, MetricType type) {
    MetricFamily added;
    added.name = name;
    added.help = help;
    added.type = type;
    return families_.emplace_back(std::move(added));
  }
  std::string text() const { return prometheus::TextSerializer().Serialize(families_); }

 private:
  std::vector<MetricFamily> families_;
};

void show_mirrors(Page& page, const broker::MirrorsProgress& mirrors);
void show_subscriptions(Page& page, const broker::Usage& usage);

}  // namespace kontiki::http

#include "broker/queue/job_keys.h"

#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "model/message_runs.h"
#include "share/standing.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kKeyStrata = 32;  // equal stretches of the offsets
constexpr std::int64_t kKeySamples = 2048;
constexpr std::size_t kStratumBytesMax = 2u << 20;  // of batches
constexpr std::int64_t kKeySamplesMin = 8;          // an estimate from fewer is noise
constexpr std::size_t kCountedKeyBytesMax = 1025;   // clients take a key of this size as cut
constexpr std::size_t kCountedKeysMax = 100;        // in the answer

const share::Window& own_window(const PartitionHost& host) {
  static const share::Window kNotBegun;
  const share::Window* window = host.partition().share_groups().find(host.name().topic);
  return window == nullptr ? kNotBegun : *window;
}

// Each stratum gives its first unfinished jobs, and they stand for the others.
class KeySample {
 public:
  explicit KeySample(const PartitionHost& host) {
    const Offset start = host.share_start(host.name().topic), end = host.partition().high_watermark();
    const std::int64_t width = host.partition().messages_from(start) / kKeyStrata + 1;
    std::int64_t all = 0;
    for (const MessageRuns::Run& run : MessageRuns(host.partition().gaps(), start, end))
      for (Offset from = run.from; from < run.to; from = strata_.back().end) {
        const Offset to = std::min(from + width, run.to);
        strata_.push_back({to, own_window(host).unfinished_in(from, to)});
        all += strata_.back().unfinished;
      }
    for (Stratum& one : strata_)
      one.wanted = one.unfinished * kKeySamples / std::max<std::int64_t>(all, 1) + 1;
  }

  Offset next(const PartitionHost& host, Offset from) {
    window_ = &own_window(host);
    while (true) {
      from = share::next_unfinished(*window_, from);
      Stratum* stratum = stratum_of(from);
      if (stratum == nullptr || !stratum->is_full()) return from;
      stratum->is_cut = true;
      from = stratum->end;
    }
  }

  void enter(const RecordBatchView& batch) { batch_bytes_ = batch.size(); }

  void visit(Offset job, const RecordBatchView::Record& record) {
    Stratum* stratum = stratum_of(job);
    if (stratum == nullptr || window_->part_from(job).state == share::State::kFinished) return;
    stratum->is_cut |= stratum->seen >= stratum->wanted;
    if (stratum->is_cut) return;
    ++stratum->seen;
    stratum->bytes += std::exchange(batch_bytes_, 0);
    if (record.key) ++stratum->keys[std::string(as_text(*record.key).substr(0, kCountedKeyBytesMax))];
  }

  kafka::DescribeJobsResponse result() const {
    kafka::DescribeJobsResponse response;
    std::map<std::string, std::pair<std::int64_t, std::int64_t>> keys;  // jobs and samples
    for (const Stratum& one : strata_) {
      response.is_estimate |= one.is_cut;
      for (const auto& [key, seen] : one.keys) {
        keys[key].first += one.is_cut ? seen * one.unfinished / one.seen : seen;
        keys[key].second += seen;
      }
    }
    for (const auto& [key, counts] : keys)
      if (!response.is_estimate || counts.second >= kKeySamplesMin)
        response.keys.push_back({Slice::copy_of(key), counts.first});
    std::ranges::sort(response.keys, {},
                      [](const auto& one) { return std::pair(-one.jobs, one.name.text()); });
    response.keys.resize(std::min(response.keys.size(), kCountedKeysMax));
    return response;
  }

 private:
  struct Stratum {
    Offset end;
    std::int64_t unfinished = 0;
    std::int64_t wanted = 0;
    std::int64_t seen = 0;
    std::size_t bytes = 0;
    bool is_cut = false;  // it has unfinished jobs that were not seen
    std::map<std::string, std::int64_t> keys = {};

    bool is_full() const { return seen >= wanted || bytes >= kStratumBytesMax; }
  };
  Stratum* stratum_of(Offset offset) {
    const auto at = std::ranges::upper_bound(strata_, offset, {}, &Stratum::end);
    return at == strata_.end() ? nullptr : &*at;
  }

  std::vector<Stratum> strata_;
  const share::Window* window_ = nullptr;  // valid from next() to the end of its task
  std::size_t batch_bytes_ = 0;            // that no stratum has counted yet
};

}  // namespace

void count_keys(ShardContext& shard, PartitionHost& host, std::int64_t deadline_us,
                std::move_only_function<void(kafka::DescribeJobsResponse)> done) {
  const auto sample = std::make_shared<KeySample>(host);
  walk_log(shard, host.id(),
           {.from = host.log_start(),
            .end = host.partition().high_watermark(),
            .deadline_us = deadline_us,
            .next = [sample](const PartitionHost& leader, Offset from) { return sample->next(leader, from); },
            .visit =
                [sample](Offset job, const RecordBatchView::Record& record) {
                  sample->visit(job, record);
                  return true;
                },
            .done =
                [sample, answer_to = std::move(done)](PartitionHost* leader, kafka::ErrorCode error) mutable {
                  answer_to(leader == nullptr ? kafka::DescribeJobsResponse{.error_code = error}
                                              : sample->result());
                },
            .enter = [sample](const RecordBatchView& batch) { sample->enter(batch); }});
}

}  // namespace kontiki::broker

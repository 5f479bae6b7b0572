#include "broker/queue/job_batch_results.h"

#include "broker/queue/job_ids.h"
#include "broker/queue/queues.h"
#include "broker/queue/shown_results.h"
#include "broker/replicas/log_walk.h"
#include "broker/shard/shard_context.h"
#include "kafka/job_headers.h"
#include "kafka/job_result.h"
#include "share/parking/page.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using FoundResult = kafka::ListResultsResponse::Result;

constexpr std::size_t kListedResultBytesMax = 1u << 20;

std::size_t bytes_of_found(const FoundResult& found) {
  return found.id.value_or(Slice()).size() + found.result.value_or(Slice()).size() +
         found.result_error.size();
}

// One request. Its callbacks own it.
class ResultSearch : public std::enable_shared_from_this<ResultSearch> {
 public:
  using Done = std::move_only_function<void(kafka::ListResultsResponse)>;
  ResultSearch(ShardContext& shard, LogId partition, kafka::ListResultsRequest request,
               std::int64_t deadline_us, Done done)
      : shard_(shard),
        partition_(partition),
        request_(std::move(request)),
        deadline_us_(deadline_us),
        done_(std::move(done)),
        results_(request_.jobs.size()) {}

  void begin(PartitionHost* host) {
    if (host == nullptr) return done_({ErrorCode::kNotLeaderOrFollower});
    end_ = host->partition().high_watermark();
    find_records();
  }

 private:
  PartitionHost* leader() const {
    PartitionHost* host = shard_.is_stopped() ? nullptr : shard_.host(partition_);
    return host != nullptr && host->serves() ? host : nullptr;
  }

  void find_records() {
    if (leader() == nullptr) return done_({ErrorCode::kNotLeaderOrFollower});
    JobIds& ids = shard_.queues().ids(*leader());
    const bool has_all = ids.catch_up(end_);
    if (leader() == nullptr) return done_({ErrorCode::kNotLeaderOrFollower});
    if (has_all) return read_records(ids.index());
    if (ids.error() != ErrorCode::kNone) return done_({ErrorCode::kKafkaStorageError});
    if (shard_.clock().monotonic_us() >= deadline_us_) return done_({ErrorCode::kRequestTimedOut});
    ids.await(end_, deadline_us_, [self = shared_from_this()] { self->find_records(); });
  }

  void read_records(const share::IdIndex& index) {
    std::vector<std::uint32_t> hashes;
    for (std::size_t place = 0; place < request_.jobs.size(); ++place) {
      hashes.push_back(share::hash_of_id(kafka::result_origin(request_.job_partition, request_.jobs[place])));
      places_.emplace(request_.jobs[place], place);
    }
    records_ = index.find_any(std::move(hashes), end_);
    const auto self = shared_from_this();
    const auto next = [self](const PartitionHost&, Offset from) {
      const auto at = std::ranges::lower_bound(self->records_, from);
      return at == self->records_.end() ? share::kOffsetMax : *at;
    };
    const auto visit = [self](Offset, const RecordBatchView::Record& record) {
      self->add(record);
      return true;
    };
    const auto walked = [self](PartitionHost* host, ErrorCode error) {
      host == nullptr ? self->done_({error}) : self->done_({ErrorCode::kNone, std::move(self->results_)});
    };
    walk_log(shard_, partition_, {Offset(0), end_, deadline_us_, next, visit, walked});
  }

  // A job that has run again after a restore has two results, and the later one counts.
  void add(const RecordBatchView::Record& record) {
    const auto origin = kafka::ResultJob::of(record);
    const auto place = origin ? places_.find(origin->offset) : places_.end();
    if (place == places_.end() || origin->partition != request_.job_partition ||
        place->second >= results_.size())
      return;
    const auto copy = [](Bytes bytes) { return Slice::copy_of(bytes); };
    kafka::ListJobsResponse::Job job{.key = record.key.transform(copy),
                                     .value = record.value.transform(copy)};
    if (!show_stored_result(shard_, *shard_.host(partition_), record, job)) return;
    FoundResult& found = results_[place->second];
    bytes_ -= bytes_of_found(found);
    found = {true, std::move(job.id), std::move(job.result), std::move(job.result_error),
             kafka::last_header(record, kafka::kResultUniqueHeader).has_value()};
    bytes_ += bytes_of_found(found);
    for (; bytes_ > kListedResultBytesMax && results_.size() > 1; results_.pop_back())
      bytes_ -= bytes_of_found(results_.back());
  }

  ShardContext& shard_;
  const LogId partition_;
  const kafka::ListResultsRequest request_;
  const std::int64_t deadline_us_;
  Done done_;

  Offset end_;
  // It gives the place of each job in the request.
  std::map<std::int64_t, std::size_t> places_;
  // These rising offsets may have the results.
  std::vector<Offset> records_;
  std::vector<FoundResult> results_;
  // Invariant: it is the sum of results_.
  std::size_t bytes_ = 0;
};

}  // namespace

void list_results(ShardContext& shard, LogId partition, kafka::ListResultsRequest request,
                  std::int64_t deadline_us, std::move_only_function<void(kafka::ListResultsResponse)> done) {
  const auto search =
      std::make_shared<ResultSearch>(shard, partition, std::move(request), deadline_us, std::move(done));
  with_confirmed_lead(shard, partition, [search](PartitionHost* host) { search->begin(host); });
}

}  // namespace kontiki::broker

#include "broker/queue/moves/delayed_records.h"

#include "broker/queue/delayed_jobs.h"
#include "broker/queue/moves/delivery_id.h"
#include "broker/queue/moves/record_mover.h"
#include "broker/queue/queues.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "partition/record_times.h"

#include <algorithm>
#include <limits>
#include <map>
#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

constexpr std::size_t kDelayedAtOnce = 1000;  // that one request lists or cancels
constexpr std::size_t kListedIdBytesMax = 1024;

bool delays_records(const PartitionHost& host) {
  return !host.queue_settings().delivery_topic.empty();
}

std::size_t page_size_of(const kafka::ListDelayedRequest& request) {
  return std::min(static_cast<std::size_t>(std::max(request.records_max, 0)), kDelayedAtOnce);
}

// Without the ids.
kafka::ListDelayedResponse delayed_page(const PartitionHost& host, const kafka::ListDelayedRequest& request,
                                        const DelayedJobs& jobs) {
  const partition::Moves& moves = host.partition().moves();
  kafka::ListDelayedResponse page;
  page.waiting = std::ssize(moves.waiting()) + jobs.count;
  if (delays_records(host)) {
    const Offset from = std::max(moves.scheduled_end(), host.log_start());
    page.unread = host.partition().high_watermark() - from;
    page.unread_gaps = page.unread - host.partition().messages_from(from);
  }
  const std::size_t count = page_size_of(request);
  std::vector<partition::WaitingRecord> records = moves.waiting().after(
      {request.after_due_ms, Offset(request.after_offset), std::numeric_limits<std::uint32_t>::max()},
      count + 1);
  for (const auto& [due_ms, offset] : jobs.first) records.push_back({due_ms, offset, 0});
  std::ranges::sort(records);
  page.has_more = records.size() > count;
  if (page.has_more) records.resize(count);
  for (const partition::WaitingRecord& record : records)
    page.records.push_back(
        {record.offset.value, record.due_ms, static_cast<std::int32_t>(record.bytes), std::nullopt});
  for (const partition::MovePlan& plan : moves.plans())
    for (const partition::WaitingRecord& record : plan.due)
      page.moving.push_back(
          {record.offset.value, record.due_ms, static_cast<std::int32_t>(record.bytes), std::nullopt});
  return page;
}

// One CancelDelayed. It searches the log for matches, keeps those that wait, and has the partition cancel them.
// Its callbacks own it.
class Cancellation : public std::enable_shared_from_this<Cancellation> {
 public:
  using Done = std::move_only_function<void(kafka::CancelDelayedResponse)>;
  Cancellation(ShardContext& shard, LogId partition, kafka::CancelDelayedRequest request,
               std::int64_t deadline_us, Done done)
      : shard_(shard),
        partition_(partition),
        request_(std::move(request)),
        deadline_us_(deadline_us),
        done_(std::move(done)) {}

  void begin(PartitionHost* host) {
    if (host == nullptr) return fail(ErrorCode::kNotLeaderOrFollower);
    carry_pause_ = shard_.queues().mover(*host).pause_carrying();
    if (host->partition().moves().cancelled_by(request_.token)) return commit(*host);
    find_delayed_jobs(
        shard_, *host, request_, kDelayedAtOnce, deadline_us_,
        [self = shared_from_this()](PartitionHost* leader, ErrorCode error, std::vector<Offset> jobs) {
          if (leader == nullptr) return self->fail(error);
          self->jobs_ = std::move(jobs);
          self->begin_search(*leader);
        });
  }

 private:
  static constexpr std::size_t kMatchesMax = 65'536;  // then they are sifted before the search goes on

  void begin_search(PartitionHost& host) {
    if (host.partition().moves().cancelled_by(request_.token)) return commit(host);
    if (shard_.queues().mover(host).is_carrying())
      return again(&Cancellation::begin_search, "waiting records are being copied to the end of the log");
    is_queue_ = host.queue_settings().delays_jobs();
    const partition::Moves& moves = host.partition().moves();
    end_ =
        is_queue_ && moves.keeps_jobs_in_place() ? moves.scheduled_end() : host.partition().high_watermark();
    if (request_.offset < 0) return search(Offset(0));
    if (request_.offset < end_.value) end_ = Offset(request_.offset + 1);
    search(Offset(request_.offset));
  }

  void search(Offset from) {
    const auto self = shared_from_this();
    const auto visit = [self](Offset offset, const RecordBatchView::Record& record) {
      if (self->matches(record)) self->matches_.push_back(offset);
      return self->matches_.size() < kMatchesMax;
    };
    walk_log(shard_, partition_,
             {.from = from,
              .end = end_,
              .deadline_us = deadline_us_,
              .next =
                  [self](const PartitionHost& host, Offset at) {
                    const partition::Moves& moves = host.partition().moves();
                    const Offset next = moves.next_waiting(at);
                    return next < moves.scheduled_end() || delays_records(host) || self->is_queue_
                               ? next
                               : self->end_;
                  },
              .visit = visit,
              .done = [self](PartitionHost* host,
                             ErrorCode error) { host == nullptr ? self->fail(error) : self->sift(*host); },
              .enter = [self](const RecordBatchView& batch) { self->batch_ = &batch; }});
  }

  // In a queue only the jobs that are set aside are ever scheduled.
  bool matches(const RecordBatchView::Record& record) const {
    if (request_.id && delivery_id(record) != request_.id->text()) return false;
    return !is_queue_ ||
           partition::JobTimes::of(partition_, *batch_, record, partition::RecordTimes::of(record))
               .has_long_delay;
  }

  void sift(PartitionHost& host) {
    if (matches_.empty()) return commit(host);
    const partition::Moves& moves = host.partition().moves();
    if (matches_.back() >= std::max(moves.scheduled_end(), host.log_start()))
      return again(&Cancellation::sift,
                   "the record is not scheduled yet, for example behind an open transaction");
    for (const partition::WaitingRecord& record : moves.waiting().all())
      if (found_.size() < kDelayedAtOnce && std::ranges::binary_search(matches_, record.offset))
        found_.push_back(record);
    const std::vector<Offset> sifted = std::exchange(matches_, {});
    sifted.size() < kMatchesMax || found_.size() == kDelayedAtOnce ? commit(host) : search(sifted.back() + 1);
  }

  void commit(PartitionHost& host) {
    shard_.queues().cancel_waiting(host, {request_.token, found_}, jobs_, deadline_us_,
                                   [self = shared_from_this()](ErrorCode error, std::size_t count) {
                                     if (error == ErrorCode::kRequestTimedOut)
                                       return self->again(&Cancellation::commit,
                                                          "the cancellation is not committed yet");
                                     self->done_({error, {}, static_cast<std::int32_t>(count)});
                                   });
  }

  void again(void (Cancellation::*step)(PartitionHost&), const char* why) {
    if (shard_.clock().monotonic_us() >= deadline_us_) return fail(ErrorCode::kRequestTimedOut, why);
    shard_.deadlines().after(kLookAgainUs, [self = shared_from_this(), step] {
      PartitionHost* host = self->shard_.host(self->partition_);
      if (host == nullptr || !host->serves()) return self->fail(ErrorCode::kNotLeaderOrFollower);
      (*self.*step)(*host);
    });
  }

  void fail(ErrorCode error, std::string message = {}) { done_({error, std::move(message), 0}); }

  ShardContext& shard_;
  const LogId partition_;
  const kafka::CancelDelayedRequest request_;
  const std::int64_t deadline_us_;
  Done done_;

  std::shared_ptr<void> carry_pause_;
  bool is_queue_ = false;
  const RecordBatchView* batch_ = nullptr;       // of the record that the search visits
  Offset end_;                                   // of the search
  std::vector<Offset> matches_;                  // rising
  std::vector<partition::WaitingRecord> found_;  // at most kDelayedAtOnce
  std::vector<Offset> jobs_;                     // delayed jobs in their places; likewise
};

// Adds the ids and sizes from the log.
void complete_page(ShardContext& shard, PartitionHost& host, kafka::ListDelayedResponse listed,
                   std::int64_t deadline_us, std::move_only_function<void(kafka::ListDelayedResponse)> done) {
  const auto page = std::make_shared<kafka::ListDelayedResponse>(std::move(listed));
  const auto records = std::make_shared<std::map<Offset, kafka::ListDelayedResponse::Record*>>();
  for (auto& record : page->records) records->emplace(Offset(record.offset), &record);
  const auto next = [records](const PartitionHost&, Offset from) {
    const auto at = records->lower_bound(from);
    return at == records->end() ? share::kOffsetMax : at->first;
  };
  const auto visit = [records](Offset offset, const RecordBatchView::Record& record) {
    const auto at = records->find(offset);
    if (at == records->end()) return true;
    at->second->bytes = static_cast<std::int32_t>(record.whole.size());
    if (const auto id = delivery_id(record))
      at->second->id = Slice::copy_of(id->substr(0, kListedIdBytesMax));
    return true;
  };
  walk_log(shard, host.id(),
           {.from = Offset(0),
            .end = host.partition().high_watermark(),
            .deadline_us = deadline_us,
            .next = next,
            .visit = visit,
            .done = [page, answer_to = std::move(done)](PartitionHost*, ErrorCode error) mutable {
              if (error != ErrorCode::kNone) page->records.clear();
              page->error_code = error;
              answer_to(std::move(*page));
            }});
}

}  // namespace

void list_delayed(ShardContext& shard, LogId partition, kafka::ListDelayedRequest request,
                  std::int64_t deadline_us, std::move_only_function<void(kafka::ListDelayedResponse)> done) {
  const DelayedJobs::Place after(request.after_due_ms, Offset(request.after_offset));
  const std::size_t count = page_size_of(request) + 1;
  auto found = [&shard, asked = std::move(request), deadline_us, answer_to = std::move(done)](
                   PartitionHost* host, ErrorCode error, const DelayedJobs& jobs) mutable {
    if (host != nullptr)
      return complete_page(shard, *host, delayed_page(*host, asked, jobs), deadline_us, std::move(answer_to));
    kafka::ListDelayedResponse refusal;
    refusal.error_code = error;
    answer_to(std::move(refusal));
  };
  list_delayed_jobs(shard, partition, after, count, deadline_us, std::move(found));
}

void cancel_delayed(ShardContext& shard, LogId partition, kafka::CancelDelayedRequest request,
                    std::int64_t deadline_us,
                    std::move_only_function<void(kafka::CancelDelayedResponse)> done) {
  if (!request.id && request.offset < 0)
    return done({ErrorCode::kInvalidRequest, "give an id or an offset", 0});
  auto run =
      std::make_shared<Cancellation>(shard, partition, std::move(request), deadline_us, std::move(done));
  with_confirmed_lead(shard, partition, [run](PartitionHost* host) { run->begin(host); });
}

}  // namespace kontiki::broker

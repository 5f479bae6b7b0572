#include "broker/queue/delayed_records.h"

#include "broker/queue/queues.h"
#include "broker/queue/record_mover.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/job_headers.h"
#include "model/record_headers.h"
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

// A job without such an id goes by its unique one.
std::optional<std::string_view> delivery_id(const RecordBatchView::Record& record) {
  auto header = kafka::last_header(record, kDeliveryIdHeader);
  if (!header) header = kafka::last_header(record, kafka::kUniqueIdHeader);
  return header ? header->value.transform(as_text) : std::nullopt;
}

bool delays_records(const PartitionHost& host) {
  return !host.queue_settings().delivery_topic.empty();
}

// Without the ids.
kafka::ListDelayedResponse delayed_page(const PartitionHost& host, const kafka::ListDelayedRequest& request) {
  const partition::Moves& moves = host.partition().moves();
  kafka::ListDelayedResponse page;
  page.waiting = std::ssize(moves.waiting());
  if (delays_records(host))
    page.unread = host.partition().high_watermark() - std::max(moves.scheduled_end(), host.log_start());
  const std::size_t count =
      std::min(static_cast<std::size_t>(std::max(request.records_max, 0)), kDelayedAtOnce);
  std::vector<partition::WaitingRecord> records = moves.waiting().after(
      {request.after_due_ms, Offset(request.after_offset), std::numeric_limits<std::uint32_t>::max()},
      count + 1);
  page.has_more = records.size() > count;
  if (page.has_more) records.pop_back();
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
    begin_search(*host);
  }

 private:
  static constexpr std::size_t kMatchesMax = 65'536;  // then they are sifted before the search goes on

  void begin_search(PartitionHost& host) {
    if (host.partition().moves().cancelled_by(request_.token)) return commit(host);
    if (shard_.queues().mover(host).is_carrying())
      return again(&Cancellation::begin_search, "waiting records are being copied to the end of the log");
    is_queue_ = host.queue_settings().delays_jobs();
    end_ = host.partition().high_watermark();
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
               .is_set_aside;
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
    shard_.queues().cancel_waiting(host, {request_.token, found_}, deadline_us_,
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
};

}  // namespace

void list_delayed(ShardContext& shard, LogId partition, kafka::ListDelayedRequest request,
                  std::int64_t deadline_us, std::move_only_function<void(kafka::ListDelayedResponse)> done) {
  with_confirmed_lead(shard, partition,
                      [&shard, partition, request = std::move(request), deadline_us,
                       done = std::move(done)](PartitionHost* host) mutable {
                        const auto page = std::make_shared<kafka::ListDelayedResponse>();
                        page->error_code = ErrorCode::kNotLeaderOrFollower;
                        if (host == nullptr) return done(*page);
                        *page = delayed_page(*host, request);
                        const auto ids = std::make_shared<std::map<Offset, std::optional<Slice>*>>();
                        for (auto& record : page->records) ids->emplace(Offset(record.offset), &record.id);
                        const auto next = [ids](const PartitionHost&, Offset from) {
                          const auto at = ids->lower_bound(from);
                          return at == ids->end() ? share::kOffsetMax : at->first;
                        };
                        const auto visit = [ids](Offset offset, const RecordBatchView::Record& record) {
                          const auto at = ids->find(offset);
                          if (const auto id = at == ids->end() ? std::nullopt : delivery_id(record))
                            *at->second = Slice::copy_of(id->substr(0, kListedIdBytesMax));
                          return true;
                        };
                        walk_log(
                            shard, partition,
                            {.from = Offset(0),
                             .end = host->partition().high_watermark(),
                             .deadline_us = deadline_us,
                             .next = next,
                             .visit = visit,
                             .done = [page, done = std::move(done)](PartitionHost*, ErrorCode error) mutable {
                               if (error != ErrorCode::kNone) page->records.clear();
                               page->error_code = error;
                               done(std::move(*page));
                             }});
                      });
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

#include "mirror/feed.h"

#include "mirror/keepers/lost_jobs.h"
#include "mirror/old_messages.h"
#include "model/record_batch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::mirror {
namespace {

constexpr std::int32_t kFetchWaitMs = 1000;  // a new lane waits for the fetch that is under way
constexpr std::int32_t kWriteMs = 5000;
constexpr std::size_t kWriteBytes =
    2U << 20;  // of one request, so that the shards check one while another is flushed
constexpr std::size_t kWritePartitions = 2000;
constexpr std::int64_t kOlderLeaderUs = 30 * kSecondUs;  // a replaced leader has learnt of its end by then

std::string place_of(const Lane& lane) {
  return fmt::format("partition {} of the topic '{}'", lane.at.partition, lane.at.topic);
}

Problem reading_problem(const Lane& lane, ErrorCode error) {
  const char* reason =
      error == ErrorCode::kCorruptMessage ? "its data is damaged there; check the source's health" : "";
  return check(error, fmt::format("read {} at the source", place_of(lane)), reason).error();
}

// A copy that went on would keep those keys for good, and after a restart nothing would tell.
Trouble missed_deletions(const Lane& lane) {
  return {
      states::kFailing,
      fmt::format(
          "The copy of {} was behind for longer than delete.retention.ms, and the source has compacted it "
          "meanwhile. So it may keep keys that the source has deleted. Raise that setting at the source if "
          "it is short. {}",
          place_of(lane), kSaveTheCopy)};
}

struct FetchedBatches {
  std::int64_t end = -1;  // behind the last whole batch; -1: there is none
  std::int64_t first_timestamp_ms = -1;
  bool has_holes = false;      // an offset from the wanted one up to `end` has no record
  bool is_unreadable = false;  // the copy's leader says why
};

FetchedBatches batches_in(Bytes records, std::int64_t wanted_offset) {
  FetchedBatches all;
  while (true) {
    const auto batch = RecordBatchView::parse(records);
    if (!batch || batch->base_offset().value > INT64_MAX - INT32_MAX - 1) {
      all.is_unreadable = batch || batch.error() != BatchError::kCut;
      return all;
    }
    if (all.end < 0) all.first_timestamp_ms = batch->max_timestamp();
    if (batch->base_offset().value > std::max(all.end, wanted_offset) ||
        batch->record_count() <= batch->last_offset_delta())
      all.has_holes = true;
    all.end = batch->base_offset().value + std::max(batch->last_offset_delta(), 0) + 1;
    records = records.subspan(batch->size());
  }
}

std::int64_t record_bytes_in(const kafka::FetchResponse& response) {
  std::size_t bytes = 0;
  for (const auto& topic : response.responses)
    for (const auto& answer : topic.partitions)
      if (answer.records) bytes += answer.records->size();
  return static_cast<std::int64_t>(bytes);
}

}  // namespace

Task<std::vector<kafka::CopyRecordsResponse::Partition>> copy_records(Home& home,
                                                                      kafka::CopyRecordsRequest request) {
  request.timeout_ms = kWriteMs;
  const auto asking = at_home(home.client().call(home.client().home(), request, Wait(kWriteMs)));
  auto response = co_await asking;
  if (response.partitions.size() != request.partitions.size())
    co_await check(ErrorCode::kUnknownServerError, "write to the copies");
  co_return std::move(response.partitions);
}

bool take_position(Lanes& lanes, const LaneTurn& held, const kafka::CopyRecordsResponse::Partition& answer) {
  if (!held.is_valid()) return false;
  Lane& lane = *held.lane;
  if (answer.end_offset >= 0) {
    lane.start = answer.start_offset;
    lane.note_end(answer.end_offset);
    lane.next = answer.end_offset;
    lane.epoch = answer.source_epoch;
  }
  lanes.note_loss(lane, answer.lost_offsets);
  if (answer.error_code == ErrorCode::kNone) return true;
  const auto refused =
      check(answer.error_code, fmt::format("write to {}", place_of(lane)), answer.error_message);
  lanes.loosen(held, {states::kFailing, refused.error().message});
  return false;
}

Feed::Feed(Work& work, Lanes& lanes, Flow& flow, std::int32_t node)
    : work_(work), lanes_(lanes), flow_(flow), node_(node), arrived_(work.loop), running_(run()) {}

void Feed::add(LaneTurn held) {
  arrivals_.push_back(std::move(held));
  arrived_.notify();
}

Task<> Feed::run() {
  while (true) {
    while (arrivals_.empty()) co_await arrived_.wait();
    const Counted fetching(work_.home.feeds);
    Outcome<> stepped;
    while (stepped && !(arrivals_.empty() && session_.members().empty())) {
      const Task<> stepping = step();
      stepped = co_await attempt(stepping);
    }
    link_.reset();
    co_await finish_writing();
    // A new connection may lead to another cluster, so each lane is routed and checked again.
    if (!stepped) {
      const Trouble trouble = work_.source.trouble_of(stepped.error());
      for (const auto& [at, member] : session_.members()) lanes_.loosen(member.held, trouble);
      for (auto* waiting : {&arrivals_, &admitted_})
        for (const LaneTurn& held : std::exchange(*waiting, {})) lanes_.loosen(held, trouble);
    }
    session_.clear();
  }
}

Task<> Feed::step() {
  if (link_ == nullptr) link_ = co_await work_.source.client().take_link(node_);
  if (!arrivals_.empty()) co_await admit();
  // The rate may change meanwhile.
  while (flow_.free_us > work_.loop.now_us())
    co_await work_.loop.pause(std::min(flow_.free_us - work_.loop.now_us(), kFetchWaitMs * kMillisecondUs));
  co_await fetch();
}

// ---- new lanes ------------------------------------------------------------------------------------------

Task<> Feed::admit() {
  admitted_ = std::exchange(arrivals_, {});
  std::erase_if(admitted_, [](const LaneTurn& held) { return !held.is_valid(); });
  const std::vector<LaneVerdict> verdicts = co_await check_lanes(*link_, admitted_);
  co_await drop_other_histories(verdicts);
  std::vector<Piece> starts;
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    using enum LaneVerdict::Kind;
    const LaneTurn& held = admitted_[i];
    Lane& lane = *held.lane;
    if (!held.is_valid()) continue;
    if (verdicts[i].kind == kUnknown) {
      lanes_.loosen(held, work_.source.trouble_of(reading_problem(lane, verdicts[i].error)));
    } else if (verdicts[i].kind == kCutBack || verdicts[i].kind == kOlderLeader) {
      co_await stop_cut_lane(held, verdicts[i]);
    } else {
      if (verdicts[i].kind == kOvertaken) {
        starts.push_back({held, {lane.topic_id, lane.at.partition, lane.end, verdicts[i].offset}});
        lane.next = verdicts[i].offset;
      }
      lane.is_outside = false;
      session_.add(held);
    }
  }
  admitted_.clear();
  begin_writing(std::move(starts));
}

// Loosens each lane that follows by its verdict, unless the source has the copy's last record.
Task<> Feed::drop_other_histories(const std::vector<LaneVerdict>& verdicts) {
  std::vector<Tail> tails;
  std::vector<LaneTurn> asked;
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    if (!admitted_[i].is_valid() || verdicts[i].kind != LaneVerdict::Kind::kFollows) continue;
    const Lane& lane = *admitted_[i].lane;
    tails.push_back({lane.at, lane.source_id, lane.start, lane.end});
    asked.push_back(admitted_[i]);
  }
  co_await check_tails_and_jobs(work_.home, work_.home.client().home(), *link_, tails);
  for (std::size_t i = 0; i < tails.size(); ++i) {
    const Tail& tail = tails[i];
    if (!asked[i].is_valid() || tail.finding == Tail::Finding::kAgrees) continue;
    if (tail.finding == Tail::Finding::kDiffers) {
      const Trouble trouble{states::kCutBack, difference_of(tail)};
      const Task<> stopping = stop_copy(asked[i].lane, trouble);
      co_await stopping;
      lanes_.loosen(asked[i], trouble);
    } else {
      asked[i].lane->is_outside = tail.is_beyond_source;
      lanes_.loosen(asked[i], tail.problem ? work_.source.trouble_of(*tail.problem) : Trouble());
    }
  }
}

Task<> Feed::stop_copy(LaneRef lane, Trouble trouble) {
  const Task<> stopping = work_.stop_copy(lane->at.topic, lane->source_id, trouble, lane->at.partition);
  const Outcome<> stopped = co_await attempt(stopping);
  if (!stopped) work_.journal.raise("topic " + lane->at.topic, trouble);
}

// The lane stays loose until the stop shows in the metadata.
Task<> Feed::stop_cut_lane(LaneTurn held, LaneVerdict verdict) {
  Lane& lane = *held.lane;
  const bool is_measured = verdict.kind == LaneVerdict::Kind::kCutBack;
  const std::string finding =
      is_measured
          ? fmt::format("The source has cut {} back to offset {} or below", place_of(lane), verdict.offset)
          : fmt::format("The source has an older state of {}", place_of(lane));
  const Trouble trouble{states::kCutBack,
                        fmt::format("{}, and the copy ends at {}. {}", finding, lane.end, kSaveTheCopy)};
  if (lane.setback.trouble.state != states::kCutBack) lane.setback.since_us = work_.loop.now_us();
  if (is_measured || work_.loop.now_us() - lane.setback.since_us >= kOlderLeaderUs) {
    const Task<> stopping = stop_copy(held.lane, trouble);
    co_await stopping;
  }
  lanes_.loosen(held, trouble);
}

// ---- fetching -------------------------------------------------------------------------------------------

// A source sends a first batch whole, however large it is.
std::int32_t Feed::fetch_bytes_max() const {
  auto bytes = static_cast<std::int64_t>(work_.home.options.memory_bytes / (2 * work_.home.feeds));
  if (flow_.bytes_per_second > 0) bytes = std::min(bytes, flow_.bytes_per_second / 4);
  return static_cast<std::int32_t>(std::clamp(bytes, FetchSize::kBytesMin, size_.bytes()));
}

Task<> Feed::fetch() {
  kafka::FetchRequest request =
      session_.next_request(link_->serves(kafka::ApiKey::kFetch, kafka::kFetchByIdSince));
  if (session_.members().empty()) co_return;
  request.max_wait_ms = kFetchWaitMs;
  request.min_bytes = 1;
  request.max_bytes = fetch_bytes_max();
  request.isolation_level = static_cast<std::int8_t>(kafka_client::Isolation::kCommitted);
  const std::int64_t asked_us = work_.loop.now_us();
  const auto asking = session_.uses_ids()
                          ? link_->call_in(kafka::kFetchByIdSince, request, Wait(kFetchWaitMs))
                          : link_->call(request, Wait(kFetchWaitMs));
  const kafka::FetchResponse response = co_await asking;
  size_.note_answer(record_bytes_in(response), work_.loop.now_us() - asked_us);
  co_await finish_writing();
  session_.answered(response);
  const bool has_lost_session = request.session_epoch != 0 && kafka::is_retriable(response.error_code);
  if (!has_lost_session) co_await check(response.error_code, "fetch from the source");

  std::vector<Piece> pieces;
  for (const auto& topic : response.responses)
    for (const auto& answer : topic.partitions)
      if (auto* member = session_.find(topic, answer.partition_index)) take(*member, answer, pieces);
  const std::int64_t now_us = work_.loop.now_us();
  if (!has_lost_session && (response.throttle_time_ms == 0 || !response.responses.empty()))
    for (const auto& [at, member] : session_.members())
      if (member.has_answer && member.held.is_valid()) member.held.lane->note_contact(now_us);

  // A source that answers at once without records must not keep this thread busy.
  constexpr std::int64_t kEmptyUs = 20 * kMillisecondUs;
  const std::int64_t rest_us = std::max(std::min(response.throttle_time_ms * kMillisecondUs, kMinuteUs),
                                        pieces.empty() ? asked_us + kEmptyUs - now_us : 0);
  begin_writing(std::move(pieces));
  if (rest_us > 0) co_await work_.loop.pause(rest_us);
}

void Feed::take(FetchSession::Member& member, const kafka::FetchResponse::Partition& answer,
                std::vector<Piece>& into) {
  Lane& lane = *member.held.lane;
  // The last write has ended elsewhere than expected, or the answer names the partition twice.
  const bool is_stale = member.asked != lane.end || lane.next != lane.end;
  if (answer.error_code != ErrorCode::kNone) {
    lane.is_outside = answer.error_code == ErrorCode::kOffsetOutOfRange && !is_stale;
    return lanes_.loosen(member.held, work_.source.trouble_of(reading_problem(lane, answer.error_code)));
  }
  member.has_answer = true;
  lane.note_source_end(answer.high_watermark);
  if (is_stale) return;
  Slice records = answer.records ? without_old_messages(answer.records->whole()) : Slice();
  const FetchedBatches batches = batches_in(records.bytes(), std::max(lane.end, answer.log_start_offset));
  if (flow_.bytes_per_second > 0)
    flow_.free_us = std::max(flow_.free_us, work_.loop.now_us()) +
                    static_cast<std::int64_t>(records.size()) * kSecondUs / flow_.bytes_per_second;
  if (batches.end <= lane.end && !batches.is_unreadable) records = {};
  if (records.empty() && answer.log_start_offset <= lane.start) return lanes_.succeed(lane);

  if (!records.empty()) lanes_.note_records(lane, batches.first_timestamp_ms, batches.has_holes);
  if (lane.may_lack_deletions) return lanes_.loosen(member.held, missed_deletions(lane));
  lane.next = std::max(lane.end, batches.end);
  into.push_back({member.held,
                  {lane.topic_id, lane.at.partition, lane.end, answer.log_start_offset, std::move(records)}});
  if (!answer.aborted_transactions) return;
  for (const auto& one : *answer.aborted_transactions)
    into.back().part.aborted.push_back({one.producer_id, one.first_offset});
}

// ---- writing --------------------------------------------------------------------------------------------

void Feed::begin_writing(std::vector<Piece> pieces) {
  for (std::size_t next = 0; next < pieces.size();) {
    std::vector<Piece> some;
    for (std::size_t bytes = 0;
         next < pieces.size() && bytes < kWriteBytes && some.size() < kWritePartitions;) {
      bytes += pieces[next].part.records.size();
      some.push_back(std::move(pieces[next++]));
    }
    writing_.push_back(write(std::move(some)));
  }
}

Task<> Feed::write(std::vector<Piece> pieces) {
  kafka::CopyRecordsRequest request;
  for (const Piece& piece : pieces) request.partitions.push_back(piece.part);
  const auto asking = copy_records(work_.home, std::move(request));
  const auto answers = co_await attempt(asking);
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    const Piece piece = std::move(pieces[i]);  // frees the records
    if (!answers) {
      lanes_.loosen(piece.held, {states::kFailing, answers.error().message});
    } else if (take_position(lanes_, piece.held, (*answers)[i])) {
      flow_.copied_bytes += static_cast<std::int64_t>(piece.part.records.size());
      lanes_.succeed(*piece.held.lane);
    }
  }
}

Task<> Feed::finish_writing() {
  for (const Task<>& one : writing_) co_await one;
  writing_.clear();
}

}  // namespace kontiki::mirror

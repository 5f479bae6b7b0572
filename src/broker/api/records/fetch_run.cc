#include "broker/api/records/fetch_run.h"

#include "broker/api/records/answer_budget.h"
#include "broker/api/records/gap_endings.h"
#include "broker/api/records/nearest_replica.h"
#include "broker/api/run_table.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/gone_topics.h"
#include "broker/cluster/placement/leader_wait.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <unordered_set>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kCrowdedWaitUs = 100'000;
constexpr std::int64_t kGatheringUs = 5'000;
constexpr std::int64_t kLastRedirectUs = 200'000;  // for the answer to reach its client

void come_home(ShardContext& home, std::unique_ptr<FetchPass> pass) {
  const std::size_t bytes = pass->overdrawn_bytes, shard = pass->overdrawn_shard;
  if (FetchRun* run = home.fetches().find(pass->run)) run->returned(std::move(pass));
  if (bytes > 0) home.to_shard(shard, [bytes](ShardContext& at) { at.answer_budget().give_back(bytes); });
}

// The first partition of the request that has records must give a batch, whatever its size. A pass goes shard by shard,
// so a later partition may have taken that right. Then the first one moves to the front, and this returns true.
bool put_first_if_passed_over(std::vector<FetchRead>& reads) {
  const auto first = std::ranges::min_element(reads, {}, [](const FetchRead& read) {
    return read.answer.bytes != 0 || read.answer.more ? read.place : SIZE_MAX;
  });
  if (first == reads.begin() || first->answer.bytes != 0 || first->answer.pending) return false;
  std::rotate(reads.begin(), first, std::next(first));
  return true;
}

struct Found {
  std::size_t place = 0;
  LogId log_id;
  std::size_t shard = 0;
};

// A pass then visits each shard once. The partition that is first in the order of serving stays first.
void group_by_shard(std::vector<Found>& found, std::size_t shard_count) {
  if (found.size() <= 2) return;
  std::vector<std::size_t> first_place(shard_count, SIZE_MAX);
  for (const Found& one : found) first_place[one.shard] = std::min(first_place[one.shard], one.place);
  std::ranges::sort(found, {},
                    [&](const Found& one) { return std::pair(first_place[one.shard], one.place); });
}

}  // namespace

FetchRun::FetchRun(const RequestContext& context, const kafka::FetchRequest& request,
                   FetchSessions::Opened opened, Respond<kafka::FetchResponse> respond)
    : shard_(context.shard),
      connection_(context.connection),
      version_(context.version()),
      isolation_level_(request.isolation_level),
      near_(brokers_in_rack(shard_.cluster(), request.rack_id)),
      min_bytes_(static_cast<std::size_t>(std::max(request.min_bytes, 0))),
      max_bytes_(std::min(static_cast<std::size_t>(std::max(request.max_bytes, 0)),
                          shard_.options().limits.fetch_response_bytes_max)),
      wait_us_(std::clamp<std::int64_t>(std::int64_t{request.max_wait_ms} * 1000, 0,
                                        shard_.options().limits.fetch_wait_us_max)),
      session_id_(opened.session_id),
      incremental_(opened.incremental),
      respond_(std::move(respond)),
      expired_(wait_us_ == 0) {
  look_up(std::move(opened.items));
  if (std::ranges::binary_search(near_, shard_.self()) && !shard_.rack_consumers().is_leaving())
    shard_.rack_consumers().add(connection_);
}

void FetchRun::look_up(std::vector<FetchItem> items) {
  const metadata::Cluster& cluster = shard_.cluster();
  std::vector<Found> found;
  std::unordered_set<LogId> seen;
  places_.reserve(items.size());
  for (FetchItem& item : items) {
    const bool by_id = version_ >= kafka::kFetchByIdSince;
    const metadata::Topic* topic = by_id ? cluster.topic(item.key.topic_id) : cluster.topic(item.key.topic);
    const auto number = static_cast<std::size_t>(item.key.partition);
    Place& place = places_.emplace_back(
        Place{std::move(item.key), refusal(item.want.partition, kafka::ErrorCode::kNone)});
    if (topic == nullptr || item.want.partition < 0 || number >= topic->partitions.size()) {
      const bool unknown_id = by_id && topic == nullptr;
      place.answer.data.error_code =
          unknown_id ? kafka::ErrorCode::kUnknownTopicId : kafka::ErrorCode::kUnknownTopicOrPartition;
      continue;
    }
    const LogId log_id = topic->partitions[number].log_id;
    if (!seen.insert(log_id).second) {
      place.answer.data.error_code = kafka::ErrorCode::kInvalidRequest;
      continue;
    }
    found.push_back({.place = places_.size() - 1, .log_id = log_id, .shard = shard_.shard_of(log_id)});
    // What it has read is taken off this.
    item.want.partition_max_bytes = std::max(item.want.partition_max_bytes, 0);
    readable_bytes_ += static_cast<std::size_t>(item.want.partition_max_bytes);
  }
  group_by_shard(found, shard_.shard_count());
  reads_.reserve(found.size());
  for (const auto& [place, log_id, shard] : found)
    reads_.push_back({.place = place, .log_id = log_id, .shard = shard, .want = items[place].want});
}

void FetchRun::start(std::uint64_t id) {
  id_ = id;
  begun_us_ = shard_.clock().monotonic_us();
  std::vector<TopicId> unknown;
  for (const Place& place : places_)
    if (place.answer.data.error_code == kafka::ErrorCode::kUnknownTopicId)
      unknown.push_back(place.key.topic_id);
  if (unknown.empty()) return read();
  shard_.gone_topics().check(std::move(unknown), [&shard = shard_, id] {
    if (FetchRun* run = shard.fetches().find(id)) run->read();
  });
}

void FetchRun::read() {
  read(shard_.answer_budget().grant(bytes_max(), is_behind()));
}

void FetchRun::read(std::size_t granted) {
  granted_ = granted;
  has_room_ = granted != 0;
  for (FetchRead& read : reads_)
    if (woken_by_[read.shard % woken_by_.size()]) read.is_watched = false;
  woken_by_.reset();
  read_us_ = shard_.clock().monotonic_us();
  send(FetchPass::Kind::kRead, granted_);
}

// A partition has changed. A fetch that wants more than a few bytes waits for many commits, and everything
// would be read again after each of them.
void FetchRun::read_again() {
  const std::int64_t since_us = shard_.clock().monotonic_us() - read_us_;
  if (min_bytes_ <= 1 || expired_ || since_us >= kGatheringUs) return read();
  shard_.deadlines().after(kGatheringUs - since_us, [&shard = shard_, id = id_] {
    if (FetchRun* run = shard.fetches().find(id)) run->read();
  });
}

void FetchRun::set_timer() {
  if (timer_ != Deadlines::Id::kNone) return;
  // What waits holds memory that others may need.
  const bool crowded = shard_.answer_budget().crowded();
  std::int64_t delay_us = crowded ? std::min(wait_us_, kCrowdedWaitUs) : wait_us_;
  if (expired_) delay_us = begun_us_ + kNewLeaderWaitUsMax - shard_.clock().monotonic_us();
  timer_ = shard_.deadlines().after(delay_us, [&shard = shard_, id = id_] {
    if (FetchRun* run = shard.fetches().find(id)) run->expire();
  });
}

void FetchRun::send(FetchPass::Kind kind, std::size_t bytes_max) {
  if (kind == FetchPass::Kind::kWatch) watched_ = true;
  auto pass = std::make_unique<FetchPass>();
  pass->kind = kind;
  pass->home = shard_.number();
  pass->run = id_;
  pass->at_home = come_home;
  pass->isolation_level = isolation_level_;
  if (kind == FetchPass::Kind::kRead) pass->near = near_;
  pass->bytes_left = bytes_max;
  pass->nothing_yet = bytes_max > 0;
  pass->reads = std::exchange(reads_, {});
  if (kind == FetchPass::Kind::kLoad)
    while (!pass->reads[pass->next].answer.pending) ++pass->next;
  advance(shard_, std::move(pass));
}

void FetchRun::returned(std::unique_ptr<FetchPass> pass) {
  reads_ = std::move(pass->reads);
  if (pass->lost_grant) has_room_ = false;
  shard_.answer_budget().give_back(std::exchange(granted_, 0));
  if (!respond_.wanted()) return shard_.fetches().end(id_);
  if (pass->kind == FetchPass::Kind::kRead) return read_returned();
  if (pass->kind == FetchPass::Kind::kLoad) {
    forget_answers();
    return read();
  }
  if (pass->changes || woken_by_.any()) return read_again();
  waiting_ = true;
}

void FetchRun::read_returned() {
  if (version_ < kFetchSkipsMarkersSince)
    for (FetchRead& read : reads_) withhold_gap_marker(read.answer);
  bytes_ = 0;
  for (const FetchRead& read : reads_) bytes_ += read.answer.bytes;
  // A withheld marker has also used the right to a first batch of any size.
  const auto has_marker = [](const FetchRead& read) { return read.answer.gap_marker.size() != 0; };
  if ((bytes_ != 0 || std::ranges::any_of(reads_, has_marker)) && put_first_if_passed_over(reads_)) {
    forget_answers();
    return read();
  }
  if (must_load()) return send(FetchPass::Kind::kLoad);
  if (lacks_room() && can_wait()) return shard_.answer_budget().await_grant(id_);
  if (is_enough()) return finish();
  set_timer();
  // Too little to be told yet, so not to be kept either: it is read again when there is more.
  forget_answers();
  send(FetchPass::Kind::kWatch);
}

void FetchRun::forget_answers() {
  for (FetchRead& read : reads_)
    if (!read.is_at_end) read.answer = {};
}

// There is something to be read, and nothing to be told before that.
bool FetchRun::must_load() const {
  if (bytes_ != 0 || has_errors()) return false;
  return std::any_of(reads_.begin(), reads_.end(),
                     [](const FetchRead& read) { return read.answer.pending.has_value(); });
}

bool FetchRun::lacks_room() const {
  if (has_room_ || has_errors()) return false;
  return std::any_of(reads_.begin(), reads_.end(), [](const FetchRead& read) { return read.answer.more; });
}

bool FetchRun::has_errors() const {
  if (reads_.size() != places_.size()) return true;  // an unknown partition
  return std::ranges::any_of(reads_, has_error, &FetchRead::answer);
}

bool FetchRun::any_answer(bool FetchAnswer::* flag) const {
  return std::ranges::any_of(reads_, [flag](const FetchRead& read) { return read.answer.*flag; });
}

bool FetchRun::is_enough() const {
  if (has_errors() || too_many() || lacks_room()) return true;
  const bool has_rack = !near_.empty();
  const bool redirects = has_rack && any_answer(&FetchAnswer::redirects);
  // An undecided partition gets an error, so the others wait the one round trip to a follower.
  const bool asks_follower = has_rack && any_answer(&FetchAnswer::asks_follower);
  const bool awaits_news = any_answer(&FetchAnswer::undecided) || any_answer(&FetchAnswer::is_downloading);
  if (asks_follower || (bytes_ == 0 && !redirects && awaits_news))
    return expired_ && shard_.clock().monotonic_us() - begun_us_ >= kNewLeaderWaitUsMax;
  if (redirects) return true;
  if (expired_ || reads_.empty() || bytes_ >= min_bytes_) return true;
  // Whoever does not get all that is there asks again at once.
  return std::any_of(reads_.begin(), reads_.end(),
                     [](const FetchRead& read) { return read.answer.more || read.answer.pending; });
}

// What waits is in memory: every partition of a session, though the request may name none, and until it is
// woken or expires, though its client may be gone.
bool FetchRun::too_many() const {
  const BrokerLimits& limits = shard_.options().limits;
  return shard_.fetches().size() > limits.fetch_waiters_max ||
         shard_.fetches().weight() > limits.fetch_partitions_max;
}

// The fetch reads all partitions of that shard, since one flush commits several of them.
void FetchRun::wake(std::size_t by_shard) {
  woken_by_.set(by_shard % woken_by_.size());
  stop_waiting();
}

void FetchRun::stop_waiting() {
  if (!std::exchange(waiting_, false)) return;
  if (!respond_.wanted()) return shard_.fetches().end(id_);
  read_again();
}

void FetchRun::expire() {
  shard_.deadlines().cancel(std::exchange(timer_, Deadlines::Id::kNone));
  expired_ = true;
  woken_by_.set();
  stop_waiting();
}

void FetchRun::leave_purgatories() {
  shard_.deadlines().cancel(timer_);
  if (std::exchange(watched_, false) && !reads_.empty()) send(FetchPass::Kind::kUnwatch);
}

// A consumer that no follower has answered does not depend on this broker.
void FetchRun::note_rack_consumer() {
  if (near_.empty() || !respond_.wanted()) return;
  RackConsumers& consumers = shard_.rack_consumers();
  if (any_answer(&FetchAnswer::from_follower)) return consumers.add(connection_);
  if (consumers.is_sent_away(connection_) && any_answer(&FetchAnswer::redirects))
    consumers.stay_until(shard_.clock().monotonic_us() + kLastRedirectUs);
  consumers.remove(connection_);
}

void FetchRun::finish() {
  note_rack_consumer();
  for (FetchRead& read : reads_) {
    // Some clients take an answer without records below the high watermark for a gap, and go on behind it.
    const bool is_gap = read.answer.undecided || (!has_room_ && read.answer.more);
    if (is_gap) read.answer = refusal(read.want.partition, kafka::ErrorCode::kNotLeaderOrFollower);
    if (read.answer.is_downloading && bytes_ == 0)
      read.answer = refusal(read.want.partition, kafka::ErrorCode::kKafkaStorageError);
    if (version_ < kFetchSkipsMarkersSince) end_gap(read.answer, Offset(read.want.fetch_offset), version_);
    places_[read.place].answer = std::move(read.answer);
  }
  FetchSession* session = session_id_ == 0 ? nullptr : shard_.sessions().find(session_id_);
  kafka::FetchResponse response;
  response.session_id = session_id_;
  for (Place& place : places_) {
    kafka::FetchResponse::Partition& data = place.answer.data;
    if (data.error_code == kafka::ErrorCode::kUnknownTopicId && !shard_.gone_topics().has(place.key.topic_id))
      data.error_code = kafka::ErrorCode::kNotLeaderOrFollower;
    if (!place.answer.batches.empty())
      shard_.count_fetched(place.key.topic.empty() ? shard_.cluster().topic(place.key.topic_id)
                                                   : shard_.cluster().topic(place.key.topic),
                           place.answer.bytes);
    if (place.answer.from_follower) shard_.metrics().follower_fetch_bytes += place.answer.bytes;
    data.records.emplace(std::move(place.answer.batches));
    shard_.count_error(data.error_code);
    const bool changes = session == nullptr || session->told(place.key, data);
    if (!incremental_ || changes) topic_of(response, place.key).partitions.push_back(std::move(data));
  }
  shard_.metrics().fetch_bytes += bytes_;
  name_leaders(response);
  respond_(response);
  shard_.fetches().end(id_);
}

kafka::FetchResponse::Topic& FetchRun::topic_of(kafka::FetchResponse& response, const FetchKey& key) const {
  // Partitions of one topic usually follow each other; a topic may also come twice.
  auto& topics = response.responses;
  if (topics.empty() || topics.back().topic != key.topic || topics.back().topic_id != key.topic_id)
    topics.push_back({.topic = key.topic, .topic_id = key.topic_id, .partitions = {}});
  return topics.back();
}

void FetchRun::name_leaders(kafka::FetchResponse& response) const {
  for (const auto& topic : response.responses)
    for (const auto& partition : topic.partitions)
      name_leader(shard_.cluster(), respond_.listener(), partition.current_leader.leader_id,
                  response.node_endpoints);
}

}  // namespace kontiki::broker

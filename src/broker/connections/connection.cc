#include "broker/connections/connection.h"

#include "base/limits.h"
#include "base/log.h"
#include "base/prefetch.h"
#include "broker/api/dispatch.h"
#include "broker/api/queues/share_sessions.h"
#include "broker/api/quotas/throttle.h"
#include "broker/api/records/produce_run.h"
#include "broker/api/request.h"
#include "broker/cluster/metadata_check.h"
#include "broker/connections/connection_quota.h"
#include "broker/connections/connections.h"
#include "broker/shard/shard_context.h"
#include "kafka/frame.h"
#include "kafka/messages/api_versions.h"
#include "kafka/produce_outline.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kServiceBytes = 1024;  // of memory for a request that is served, however small
constexpr std::int64_t kSlowFrameUs = 10'000'000;
constexpr std::size_t kFixedHeaderBytes = 8;  // API, version and correlation id are in every header,
constexpr std::size_t kHeaderBytesMin = kFixedHeaderBytes + 2;   // as is the length of the client's name
constexpr std::size_t kStartBytes = kafka::kFrameSizeBytes + 4;  // the size, the API and its version
constexpr std::size_t kSkippedPieceBytes = 64u << 10;
constexpr std::size_t kOutlineMemoryPerByte = 24;
constexpr std::size_t kSmallAnswerBytes = 16u << 10;
constexpr std::size_t kProgressBytes = 1u << 20;
constexpr std::int64_t kStalledUs = 5'000'000;
constexpr std::int64_t kLittleStalledUs = 30'000'000;
constexpr std::size_t kWorkToMove = 8;         // requests in a row
constexpr std::int64_t kLoginUs = 30'000'000;  // from the first byte of TLS on: others want the place

// What a request may take in memory, per byte of it: a batch may be copied on its way to the log; what a
// fetch remembers of a partition, and what anything else is decoded to, is larger than the words for it.
std::size_t memory_per_byte(kafka::ApiKey key) {
  switch (key) {
    case kafka::ApiKey::kProduce:
    case kafka::ApiKey::kCopyRecords:
      return 2;
    case kafka::ApiKey::kFetch:
      return 24;
    default:
      return 9;
  }
}

// Those that clients send all the time, and that cost little, or what they cost is bounded elsewhere.
bool skips_the_queue(kafka::ApiKey key) {
  using enum kafka::ApiKey;
  switch (key) {
    case kProduce:
    case kFetch:
    case kTakeJobs:
    case kSettleJobs:
    case kAwaitJobs:
    case kApiVersions:
    case kHeartbeat:
    case kJoinGroup:
    case kSyncGroup:
    case kLeaveGroup:
    case kOffsetCommit:
    case kInitProducerId:
      return true;
    default:
      return false;
  }
}

bool is_of_jobs(kafka::ApiKey key) {
  return key == kafka::ApiKey::kTakeJobs || key == kafka::ApiKey::kSettleJobs;
}

}  // namespace

Connection::Connection(ShardContext& shard, std::uint64_t id, std::unique_ptr<env::Connection> connection,
                       ClientIdentity client, std::optional<Incoming> incoming)
    : shard_(shard),
      id_(id),
      remote_(client.remote(*connection)),
      client_(std::move(client)),
      has_moved_(incoming.has_value()),
      connection_(std::move(connection)),
      incoming_(incoming) {
  know_user();
}

Connection::~Connection() = default;

void Connection::start() {
  if (connection_ == nullptr || std::exchange(started_, true)) return;
  connection_->acknowledge_at_once();
  connection_->prefetch_for_reads(bytes_of_object(*this));
  active_us_ = shard_.clock().monotonic_us();
  // A connection that has moved was served before, so it has logged in.
  if (shard_.options().must_log_in(client_.listener) && !has_moved_ && !client_.is_relayed())
    authenticator_ = std::make_unique<Authenticator>(shard_, client_, remote_);
  watch_idle();
  read_next();
}

bool Connection::may_be_stuck() const {
  constexpr std::int64_t kStuckUs = 1'000'000;
  return !client_.is_relayed() && replies_.size() == 0 &&
         shard_.clock().monotonic_us() - active_us_ >= kStuckUs;
}

void Connection::abort() {
  if (connection_ != nullptr) connection_->abort();
  close({});
}

void Connection::close(std::string_view why) {
  if (connection_ == nullptr) return;
  if (!why.empty()) {
    ++shard_.metrics().connections_broken;
    if (shard_.refusals().may_name_client())
      log(LogLevel::kWarning, "Closed the connection of {}: {}.", remote_, why);
  }
  shard_.deadlines().cancel(idle_);
  report_cut();
  shard_.share_sessions().connection_closed(id_, ShareSessions::ClosedBy::kBroker);
  // Before anything is released: that may wake the next who waits for memory, and it must not be us.
  auto dead = std::exchange(connection_, nullptr);
  if (const std::size_t charge = std::exchange(queued_charge_, 0); charge > 0)
    shard_.connections().release(charge);
  if (const auto held = std::exchange(held_, std::nullopt)) shard_.connections().release(held->charge);
  if (incoming_ && std::exchange(incoming_->is_reserved, false))
    shard_.connections().release(incoming_->charge);
  for (const InService& request : replies_.unanswered()) shard_.connections().release(request.charge);
  shard_.connections().owed_changed(std::exchange(owed_, 0), 0);
  // The network's object may be in the middle of a call to us.
  dead->close();
  shard_.executor().post([dead = std::move(dead)] {});
  shard_.connections().forget(id_);
}

// ---- reading --------------------------------------------------------------------------------------------

bool Connection::may_read() const {
  return connection_ != nullptr && !reading_ && !starved_ && !congested_ && !muted_ && queued_charge_ == 0 &&
         has_place();
}

// Batches that come while a slow disk flushes share its next flush, so more of them may wait.
bool Connection::has_place() const {
  if (replies_.size() < limits::kConnectionInflightMax) return true;
  return replies_.size() - produces_ < limits::kConnectionInflightMax &&
         produce_bytes_ < limits::kConnectionProduceBytesMax;
}

bool Connection::end_read(bool has_bytes) {
  if (connection_ == nullptr) return false;
  reading_ = false;
  if (has_bytes) return true;
  report_cut();  // before the end of a session costs its jobs a try
  shard_.share_sessions().connection_closed(id_, ShareSessions::ClosedBy::kClient);
  close({});
  return false;
}

void Connection::read_next() {
  if (!may_read()) return;
  if (authenticator_ != nullptr) return read_login();
  if (incoming_) return read_rest();  // we had to stop between its start and its rest, or came here then
  reading_ = true;
  connection_->read_exactly(kStartBytes, reader<&Connection::start_read>());
}

void Connection::start_read(const Slice& bytes) {
  const auto size = kafka::frame_size(bytes.bytes().first(kafka::kFrameSizeBytes),
                                      shard_.options().limits.request_size_max);
  if (!size) return close(kafka::to_string(size.error()));
  if (*size < kHeaderBytesMin) return close(fmt::format("a request of {} bytes", *size));
  const auto start = kafka::parse_header_start(bytes.sub(kafka::kFrameSizeBytes));
  Incoming incoming{.key = start.api_key,
                    .version = start.api_version,
                    .bytes = *size - kafka::kHeaderStartBytes,
                    .charge = kServiceBytes + *size * memory_per_byte(start.api_key)};
  if (const std::string why = why_refused(incoming); !why.empty()) return close(why);
  if (is_too_late(incoming.key)) return end_login();
  if (!is_quiet()) work_in_a_row_ = 0;
  if (incoming.charge - kServiceBytes > shard_.options().limits.request_memory_max) {
    outline_ = std::make_unique<kafka::ProduceOutline>(incoming.version);
    incoming.charge = kafka::ProduceOutline::kBytesMax * kOutlineMemoryPerByte;
  } else if (should_move(incoming)) {
    return move_to_work(incoming);
  }
  incoming_ = incoming;
  if (!reserve_rest()) return;
  const auto rest = outline_ == nullptr ? connection_->take_received(incoming.bytes) : std::nullopt;
  rest ? rest_read(*rest) : read_rest();
}

std::string Connection::why_refused(const Incoming& incoming) const {
  const bool is_produce = incoming.key == kafka::ApiKey::kProduce;
  const bool has_batches = is_produce || incoming.key == kafka::ApiKey::kCopyRecords;
  if (!has_batches && incoming.bytes > limits::kPlainRequestBytesMax)
    return fmt::format("{} of {} bytes is too large", kafka::to_string(incoming.key), incoming.bytes);
  if (!is_produce && incoming.charge - kServiceBytes > shard_.options().limits.request_memory_max)
    return fmt::format("{} of {} bytes is too large for the memory of this broker",
                       kafka::to_string(incoming.key), incoming.bytes);
  const kafka::ApiInfo* api = kafka::find_api(incoming.key);
  const bool served =
      api != nullptr && find_handler(incoming.key) != nullptr && api->serves(incoming.version);
  // Of that one the answer to an unknown version says which ones are known.
  if (served || incoming.key == kafka::ApiKey::kApiVersions) return {};
  return fmt::format("{} version {} is not supported", kafka::to_string(incoming.key), incoming.version);
}

bool Connection::meets_quotas() const {
  return throttle_ != nullptr || !shard_.cluster().quotas().empty();
}

bool Connection::reserve_rest() {
  if (incoming_->is_reserved) return true;
  if (meets_quotas() && waits_before_reading()) return false;
  if (!shard_.connections().reserve(incoming_->charge, shared_from_this())) {
    starved_ = true;
    return false;
  }
  incoming_->is_reserved = true;
  return true;
}

void Connection::read_rest() {
  if (!reserve_rest()) return;
  if (incoming_->skipped_bytes == 0) reserved_us_ = shard_.clock().monotonic_us();
  reading_ = true;
  if (outline_ == nullptr)
    return connection_->read_exactly(incoming_->bytes, reader<&Connection::rest_read>());
  connection_->read_exactly(std::min(incoming_->bytes - incoming_->skipped_bytes, kSkippedPieceBytes),
                            reader<&Connection::skip_piece>());
}

void Connection::skip_piece(const Slice& piece) {
  shard_.metrics().bytes_in += piece.size();
  incoming_->skipped_bytes += piece.size();
  const bool is_last = incoming_->skipped_bytes == incoming_->bytes;
  if (!outline_->take(piece) || (is_last && !outline_->is_complete()))
    return close(
        fmt::format("Produce of {} bytes is too large, and its partitions cannot be read", incoming_->bytes));
  is_last ? refuse_too_large() : read_rest();
}

void Connection::refuse_too_large() {
  const std::string why = fmt::format(
      "the request has {} bytes, and the memory of this broker allows {}. Send smaller requests "
      "(max.request.size), or give the broker more memory",
      incoming_->bytes, shard_.options().limits.request_memory_max / memory_per_byte(incoming_->key));
  const auto outline = std::move(outline_);
  if (outline->request().acks == 0) return close(why);
  if (shard_.refusals().may_name_client())
    log(LogLevel::kWarning, "Refused the records of {} with MESSAGE_TOO_LARGE: {}.", remote_, why);
  const auto response = refusal_of(shard_, outline->request(), kafka::ErrorCode::kMessageTooLarge, why);
  const Incoming incoming = *std::exchange(incoming_, std::nullopt);
  active_us_ = shard_.clock().monotonic_us();
  answer(begin_service(incoming.key, incoming.charge),
         kafka::encode_response(outline->correlation_id(), response, incoming.version));
}

void Connection::budget_freed() {
  starved_ = false;
  read_next();
}

void Connection::rest_read(const Slice& rest) {
  const Incoming incoming = *std::exchange(incoming_, std::nullopt);
  shard_.metrics().bytes_in += kStartBytes + rest.size();
  active_us_ = shard_.clock().monotonic_us();
  Slice body;
  auto header = kafka::parse_header(incoming.key, incoming.version, rest, body);
  if (!header) {
    shard_.connections().release(incoming.charge);
    return close(fmt::format("a request header that does not parse ({})", kafka::to_string(header.error())));
  }
  client_.traffic.received(*header, body, kStartBytes + rest.size(), active_us_);
  Request request{std::move(*header), std::move(body), rest.size(), incoming.charge};
  meets_quotas() ? admit_within_quota(std::move(request)) : admit(std::move(request));
}

// ---- serving --------------------------------------------------------------------------------------------

void Connection::admit(Request request) {
  const bool waits =
      !skips_the_queue(request.header.api_key) && !shard_.connections().request_queue().is_free();
  // The request queue has no room while clients do not take their answers, and throws them out: that may be us.
  if (connection_ == nullptr) return shard_.connections().release(request.charge);
  if (waits) return enqueue(std::move(request));
  serve(request);
  read_next();
}

void Connection::enqueue(Request request) {
  queued_charge_ = request.charge;
  shard_.connections().request_queue().wait([weak = weak_from_this(), request = std::move(request)] {
    const auto self = weak.lock();
    if (self == nullptr || self->connection_ == nullptr) return;
    self->queued_charge_ = 0;
    self->serve(request);
    self->read_next();
  });
}

std::uint64_t Connection::begin_service(kafka::ApiKey key, std::size_t charge) {
  const std::uint64_t place = replies_.open({key, active_us_, charge});
  if (key == kafka::ApiKey::kProduce) {
    ++produces_;
    produce_bytes_ += charge;
  }
  return place;
}

void Connection::serve(const Request& request) {
  const kafka::RequestHeader& header = request.header;
  const kafka::ApiInfo* api = kafka::find_api(header.api_key);
  const std::uint64_t place = begin_service(header.api_key, request.charge);
  if (throttle_ != nullptr) throttle_->begin_service();
  if (!api->serves(header.api_version))
    return answer(place, kafka::encode_unsupported_api_versions(header.correlation_id));
  if (renews_login(header.api_key)) return renew_login(request, place);
  if (!run_handler(request, place, may_lack_metadata(shard_))) serve_after_check(request, place);
}

bool Connection::run_handler(const Request& request, std::uint64_t place, bool may_put_off) {
  const kafka::RequestHeader& header = request.header;
  const bool is_timed = throttle_ != nullptr || !skips_the_queue(header.api_key);
  const std::int64_t since_us = is_timed ? shard_.clock().monotonic_us() : 0;
  bool is_put_off = false;
  std::size_t work_shard = shard_.number();
  const RequestContext context{
      shard_, header,  remote_,   request.buffer_bytes, work_shard,
      id_,    caller_, throttle_, client_.user,         may_put_off ? &is_put_off : nullptr};
  const auto done = find_handler(header.api_key)(context, request.body, Reply(shared_from_this(), place));
  count_work(header.api_key, work_shard);
  if (throttle_ != nullptr) throttle_->worked(shard_.clock().monotonic_us() - since_us);
  if (!skips_the_queue(header.api_key))
    shard_.connections().request_queue().worked(shard_.clock().monotonic_us() - since_us);
  if (!done)
    close(
        fmt::format("{} version {}: {}", kafka::to_string(header.api_key), header.api_version, done.error()));
  return !is_put_off;
}

// ---- moving to the shard that does the work -------------------------------------------------------------

bool Connection::is_quiet() const {
  return replies_.size() == 0 && !held_ && queued_charge_ == 0 && !watching_ &&
         connection_->unsent_bytes() == 0;
}

// Others, such as Metadata, come now and then from every client and say nothing about where it should be.
void Connection::count_work(kafka::ApiKey key, std::size_t shard) {
  const bool is_of_records = key == kafka::ApiKey::kProduce || key == kafka::ApiKey::kFetch;
  has_records_ |= is_of_records;
  if (!is_of_jobs(key) && (has_records_ ? !is_of_records : key != kafka::ApiKey::kEndTxn)) return;
  if (std::exchange(work_shard_, shard) != shard) work_in_a_row_ = 0;
  ++work_in_a_row_;
}

bool Connection::should_move(const Incoming& incoming) const {
  const kafka::ApiKey usual = has_records_ ? kafka::ApiKey::kProduce : kafka::ApiKey::kEndTxn;
  return !client_.is_guest && renewal_ == nullptr &&
         (is_of_jobs(incoming.key) || (incoming.key == usual && !client_.is_relayed())) &&
         work_shard_ != shard_.number() && work_in_a_row_ >= (kWorkToMove << client_.refused_moves) &&
         !shard_.share_sessions().has_any(id_);
}

void Connection::move_to_work(const Incoming& incoming) {
  shard_.deadlines().cancel(idle_);
  auto left = std::exchange(connection_, nullptr);
  shard_.connections().hand_over(id_, *left, client_, incoming, work_shard_);
  // The network's object is in the middle of a call to us.
  shard_.executor().post([left = std::move(left)] {});
}

// ---- answering ------------------------------------------------------------------------------------------

void Connection::answer(std::uint64_t place, std::vector<Slice> pieces) {
  if (connection_ == nullptr) return;
  held_bytes_ += kafka::total_bytes(pieces);
  const InService request = replies_.fill(place, std::move(pieces));
  const std::int64_t now = shard_.clock().monotonic_us();
  ApiMetrics& api = shard_.metrics().apis[static_cast<std::int16_t>(request.key)];
  ++api.requests;
  api.latency.record(now - request.since_us);
  if (request.key == kafka::ApiKey::kProduce) {
    --produces_;
    produce_bytes_ -= request.charge;
  }
  shard_.connections().release(request.charge);
  if (connection_ == nullptr) return;

  std::vector<Slice> ready = replies_.take_ready();
  if (!ready.empty()) {
    active_us_ = now;
    const std::size_t bytes = kafka::total_bytes(ready);
    held_bytes_ -= bytes;
    shard_.metrics().bytes_out += bytes;
    client_.traffic.sent(bytes, now);
    connection_->send(std::move(ready));
  }
  count_owed();
  read_next();
}

void Connection::when_cut(std::uint64_t place, std::move_only_function<void()> cut) {
  if (connection_ == nullptr) return cut();
  watched_answer_ = std::make_unique<WatchedAnswer>(WatchedAnswer{place, std::move(cut)});
}

void Connection::report_cut() {
  const auto watched = std::exchange(watched_answer_, nullptr);
  if (watched == nullptr) return;
  if (replies_.taken() <= watched->place || connection_->unsent_bytes() > 0 ||
      connection_->has_dropped_bytes())
    watched->cut();
}

void Connection::prefetch(Depth depth) const {
  if (depth == Depth::kSink) return prefetch_object(*this);
  if (connection_ != nullptr) connection_->prefetch();
}

void Connection::count_owed() {
  const std::size_t unsent = connection_->unsent_bytes();
  if (watched_answer_ != nullptr && replies_.taken() > watched_answer_->place &&
      (replies_.taken() > watched_answer_->place + 1 ||
       (unsent <= kSmallAnswerBytes && !connection_->has_dropped_bytes())))
    watched_answer_.reset();
  const std::size_t all = held_bytes_ + unsent;
  // What is small is on its way to the kernel at the end of this turn.
  const std::size_t before = std::exchange(owed_, all > kSmallAnswerBytes ? all : 0);
  shard_.connections().owed_changed(before, owed_);
  const std::size_t bytes_max = shard_.options().limits.connection_unsent_bytes_max;
  congested_ = all > (congested_ ? bytes_max / 2 : bytes_max);
  if (unsent > (congested_ ? 0 : kSmallAnswerBytes)) watch_unsent();
}

void Connection::watch_unsent() {
  if (std::exchange(watching_, true)) return;
  progress_us_ = shard_.clock().monotonic_us();
  const std::size_t unsent = connection_->unsent_bytes();
  const std::size_t progress = std::min((unsent + 1) / 2, kProgressBytes);  // never none
  connection_->when_unsent_at_most(unsent - progress, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr || self->connection_ == nullptr) return;
    self->watching_ = false;
    self->active_us_ = self->shard_.clock().monotonic_us();
    self->count_owed();
    self->read_next();
  });
}

bool Connection::is_stalled() const {
  const std::int64_t now = shard_.clock().monotonic_us();
  if (watching_ && now - progress_us_ > kStalledUs) return true;
  // Nor does it take what stands behind a request that is not answered yet, such as a fetch that waits for
  // records. That may be honest if it is little.
  const InService* first = replies_.first();
  if (!holds_answers() || first == nullptr) return false;
  return now - first->since_us > (held_bytes_ > kProgressBytes ? kStalledUs : kLittleStalledUs);
}

bool Connection::holds_answers() const {
  return held_bytes_ > kSmallAnswerBytes;
}

void Connection::watch_idle() {
  const std::int64_t allowed_us = shard_.options().limits.connection_idle_us;
  const std::int64_t idle_us = authenticator_ == nullptr ? allowed_us : std::min(allowed_us, kLoginUs);
  // A worker is quiet while it does a job, and most clients cannot acknowledge it by a new connection.
  const std::int64_t since_us = std::max(active_us_, shard_.share_sessions().locks_end_us(id_));
  const std::int64_t left_us = since_us + idle_us - shard_.clock().monotonic_us();
  if (left_us <= 0 && replies_.size() == 0) return close({});
  idle_ = shard_.deadlines().after(left_us > 0 ? left_us : idle_us, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->watch_idle();
  });
}

bool Connection::is_slow() const {
  return incoming_ && incoming_->is_reserved && shard_.clock().monotonic_us() - reserved_us_ > kSlowFrameUs;
}

}  // namespace kontiki::broker

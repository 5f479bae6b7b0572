#include "broker/connections/connections.h"

#include "base/check.h"
#include "broker/api/records/fetch_run.h"
#include "broker/api/run_table.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/health/status_board.h"
#include "broker/cluster/placement/metadata_members.h"
#include "broker/connections/connection.h"
#include "broker/connections/connection_quota.h"
#include "broker/connections/turned_away.h"
#include "broker/shard/remote_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::size_t kSmallRequestBytes = 256u << 10;  // in memory
constexpr std::size_t kGrantBytesMin = 2u << 20;        // a batch of the usual size, at least
constexpr std::int64_t kConnectionLookUs = 1'000'000;
constexpr std::size_t kGuestsMax = 16;  // more come only while the shards have about as many connections
constexpr std::int64_t kServeFetchesUs = 10'000;
constexpr std::int64_t kServeFetchesSoonUs = 100;
constexpr std::size_t kBehindLooksMax = 100;  // at a time, since each of them may have to wait for long

bool is_small(std::size_t bytes) {
  return bytes <= kSmallRequestBytes;
}

Bound bound_of_connections(ShardContext& first) {
  if (!first.quota().is_full()) return Bound::kConnectionsOfHost;
  return first.quota().size() >= first.options().connections_possible ? Bound::kOpenFiles
                                                                      : Bound::kConnections;
}

// Clients wait through an ordinary start. A start without a majority may never end.
bool starts_without_majority(ShardContext& first) {
  constexpr std::int64_t kOrdinaryStartMs = 3'000;
  return !first.broker().shards_open() && !first.options().is_alone && first.quorum().leader == kNoNode &&
         first.broker().status_board().own_status().running_ms >= kOrdinaryStartMs;
}

// Takes a place in the quota, or returns the reason for tell_turned_away().
kafka::ErrorCode admit_connection(ShardContext& first, const std::string& host, bool is_relayed) {
  if (!is_relayed && starts_without_majority(first)) return kafka::ErrorCode::kLeaderNotAvailable;
  if (first.quota().enter(host)) return kafka::ErrorCode::kNone;
  first.refusals().note(bound_of_connections(first));
  return kafka::ErrorCode::kThrottlingQuotaExceeded;
}

}  // namespace

Connections::Connections(ShardContext& shard)
    : shard_(shard),
      request_bytes_max_(
          std::max<std::size_t>(1, shard.options().limits.request_bytes_max / shard.shard_count())),
      answer_bytes_max_(
          std::max<std::size_t>(1, shard.options().limits.answer_bytes_max / shard.shard_count())),
      request_queue_(shard.clock(), shard.deadlines(), [this] { return has_room(); }),
      login_queue_(shard.clock(), shard.deadlines(), [] { return true; }) {}

Connections::~Connections() = default;

// ---- coming and going -----------------------------------------------------------------------------------

void Connections::accept(std::unique_ptr<env::Connection> connection, ClientIdentity client) {
  if (closed_) return;
  const std::uint64_t id = next_id_++;
  std::string host = host_of(client.remote(*connection));
  const bool is_relayed = client.is_relayed();
  awaiting_quota_.emplace(id, Newcomer{std::move(connection), std::move(client)});
  shard_.to_shard(0, [home = shard_.number(), id, is_relayed, host = std::move(host)](ShardContext& at) {
    const kafka::ErrorCode refusal = admit_connection(at, host, is_relayed);
    at.to_shard(home,
                [id, host, refusal](ShardContext& back) { back.connections().let_in(id, host, refusal); });
  });
}

void Connections::let_in(std::uint64_t id, const std::string& host, kafka::ErrorCode refusal) {
  auto waiting = awaiting_quota_.extract(id);
  if (refusal != kafka::ErrorCode::kNone) {
    if (refusal == kafka::ErrorCode::kThrottlingQuotaExceeded) ++shard_.metrics().connections_refused;
    if (!waiting.empty() && explanations_.allows(shard_.clock().monotonic_us()))
      tell_turned_away(shard_.deadlines(), std::move(waiting.mapped().stream), refusal);
    return;  // and that closes it
  }
  if (waiting.empty()) return release_quota(host);
  ++shard_.metrics().connections_accepted;
  auto& [stream, client] = waiting.mapped();
  add(id, std::make_shared<Connection>(shard_, id, std::move(stream), std::move(client)));
}

void Connections::add(std::uint64_t id, const std::shared_ptr<Connection>& connection) {
  connections_.emplace(id, connection);
  if (open_) connection->start();
}

void Connections::open() {
  open_ = true;
  const auto all = connections_;  // one may close meanwhile
  for (const auto& [id, connection] : all) connection->start();
}

void Connections::close_all() {
  closed_ = true;
  awaiting_quota_.clear();
  const auto all = connections_;
  for (const auto& [id, connection] : all) connection->close({});
}

void Connections::abort(bool ends_all) {
  const auto all = connections_;
  for (const auto& [id, connection] : all)
    if (ends_all || connection->may_be_stuck()) connection->abort();
}

void Connections::users_changed() {
  const auto all = connections_;
  for (const auto& [id, connection] : all) connection->users_changed();
}

void Connections::forget(std::uint64_t connection) {
  const auto gone = connections_.extract(connection);
  if (gone.empty()) return;
  guests_.erase(connection);
  shard_.rack_consumers().remove(connection);
  release_quota(host_of(gone.mapped()->remote()));
}

void Connections::release_quota(const std::string& host) {
  shard_.to_shard(0, [host](ShardContext& at) { at.quota().leave(host); });
}

void Connections::hand_over(std::uint64_t connection, env::Connection& stream, const ClientIdentity& client,
                            const Incoming& incoming, std::size_t to) {
  connections_.erase(connection);
  shard_.rack_consumers().remove(connection);
  send(stream, client, incoming, to, {shard_.number(), connections_.size()});
}

void Connections::send(env::Connection& stream, const ClientIdentity& client, const Incoming& incoming,
                       std::size_t to, Home home) {
  auto moved = stream.move_to(shard_.broker().shard(to).executor());
  shard_.to_shard(to, [moved = std::move(moved), client, incoming, home](ShardContext& at) mutable {
    at.connections().take_over(std::move(moved), client, incoming, home);
  });
}

void Connections::take_over(std::unique_ptr<env::Connection> stream, ClientIdentity client,
                            const Incoming& incoming, Home home) {
  if (closed_) return release_quota(host_of(client.remote(*stream)));
  const bool is_guest = home.shard != shard_.number();
  // The producers of one busy partition must not all end on its shard.
  const bool is_full =
      guests_.size() >= kGuestsMax && connections_.size() >= home.connections + home.connections / 2;
  if (is_guest && is_full) {
    ++client.refused_moves;
    return send(*stream, client, incoming, home.shard, home);
  }
  client.is_guest = is_guest;
  const std::uint64_t id = next_id_++;
  if (is_guest) guests_.insert(id);
  add(id, std::make_shared<Connection>(shard_, id, std::move(stream), std::move(client), incoming));
}

void Connections::count(Metrics& into) const {
  into.connections = connections_.size();
  into.request_bytes_in_service = request_bytes();
  into.answer_bytes_unsent = owed_bytes_;
  for (const auto& [id, connection] : connections_)
    if (connection->is_throttled()) ++into.connections_throttled;
}

void Connections::list(std::vector<ConnectedClient>& into) const {
  for (const auto& [id, connection] : connections_) connection->list(into);
}

// ---- the budget for requests ----------------------------------------------------------------------------

bool Connections::reserve(std::size_t bytes, const std::shared_ptr<Connection>& connection) {
  // One large request is always let in, so that one larger than the whole budget is served too. Small ones
  // have a share that large ones cannot use up, or frames that are announced and never sent would hold up
  // everybody.
  const bool small = is_small(bytes);
  Waiting& waiting = small ? small_waiting_ : large_waiting_;
  const bool fits = request_bytes() + bytes <= request_bytes_max_;
  const bool has_share = small ? small_bytes_ + bytes <= request_bytes_max_ / 4 : large_bytes_ == 0;
  if ((waiting.empty() || waking_) && (fits || has_share || request_bytes() == 0)) {
    (small ? small_bytes_ : large_bytes_) += bytes;
    return true;
  }
  waiting.push_back(connection);
  watch_slow();
  return false;
}

// As long as somebody waits for memory, ends those that have taken some for a request and do not send it:
// many small ones hold up others as a large one does.
void Connections::watch_slow() {
  if (std::exchange(watching_slow_, true)) return;
  shard_.deadlines().after(kConnectionLookUs, [this] {
    watching_slow_ = false;
    if (!starving()) return;
    std::vector<std::shared_ptr<Connection>> slow;
    for (const auto& [id, connection] : connections_)
      if (connection->is_slow()) slow.push_back(connection);
    for (const auto& connection : slow)
      connection->close("its request arrives too slowly, and other requests wait for the memory");
    if (starving()) watch_slow();
  });
}

void Connections::release(std::size_t bytes) {
  std::size_t& taken = is_small(bytes) ? small_bytes_ : large_bytes_;
  CHECK(bytes <= taken, "only what was reserved is released");
  taken -= bytes;
  if (std::exchange(waking_, true)) return;
  wake(small_waiting_);
  wake(large_waiting_);
  waking_ = false;
}

void Connections::wake(Waiting& waiting) {
  while (!waiting.empty()) {
    const auto next = waiting.front().lock();
    waiting.pop_front();
    const std::size_t others = waiting.size();
    if (next != nullptr) next->budget_freed();
    if (waiting.size() <= others) continue;
    // There is too little for it yet: it keeps its place.
    std::rotate(waiting.begin(), std::prev(waiting.end()), waiting.end());
    return;
  }
}

// ---- the budget for answers -----------------------------------------------------------------------------

void Connections::owed_changed(std::size_t before, std::size_t after) {
  CHECK(before <= owed_bytes_, "only what was counted is taken back");
  owed_bytes_ = owed_bytes_ - before + after;
}

std::size_t Connections::answer_room() const {
  const std::size_t used = owed_bytes_ + granted_bytes_;
  return answer_bytes_max_ - std::min(used, answer_bytes_max_);
}

// Fetches cannot use up what is left for other answers.
bool Connections::has_room() {
  const auto is_room = [this] {
    return owed_bytes_ + granted_bytes_ < answer_bytes_max_ + answer_bytes_max_ / 4;
  };
  if (!is_room()) close_stalled();
  return is_room();
}

std::size_t Connections::grant(std::size_t bytes, bool is_behind) {
  const bool others_wait = !fetches_waiting_.empty() || (is_behind && !fetches_behind_.empty());
  return others_wait ? 0 : take(bytes, is_behind);
}

std::size_t Connections::take(std::size_t bytes, bool is_behind) {
  const std::size_t least = std::min(kGrantBytesMin, answer_bytes_max_ / 2);
  const std::size_t wanted = is_behind ? answer_bytes_max_ / 2 : least;
  if (answer_room() < wanted) close_stalled();
  const std::size_t room = answer_room();
  if (room < wanted) return 0;
  // Not all of it, since few fetches find as much as they ask for.
  const std::size_t granted = std::min(bytes, std::max(room / 4, least));
  granted_bytes_ += granted;
  return granted;
}

void Connections::give_back(std::size_t bytes) {
  granted_bytes_ -= bytes;
  if (bytes > 0 && !fetches_waiting_.empty()) serve_fetches_soon();
}

void Connections::await_grant(std::uint64_t fetch) {
  fetches_waiting_.push_back(fetch);
  serve_fetches_soon();
  serve_fetches_later();
}

// Most grants come back unused after one visit to another shard. The short pause keeps a fetch from spinning while
// that shard has no room.
void Connections::serve_fetches_soon() {
  if (std::exchange(will_serve_fetches_soon_, true)) return;
  shard_.deadlines().after(kServeFetchesSoonUs, [this] {
    will_serve_fetches_soon_ = false;
    serve_fetches();
  });
}

void Connections::serve_fetches_later() {
  if (fetches_waiting_.empty() && fetches_behind_.empty()) return;
  if (std::exchange(will_serve_fetches_, true)) return;
  shard_.deadlines().after(kServeFetchesUs, [this] {
    will_serve_fetches_ = false;
    serve_fetches();
    serve_fetches_later();
  });
}

void Connections::serve_fetches() {
  std::size_t looks = std::min(fetches_behind_.size(), kBehindLooksMax);
  // In turn who has waited longest and who came last: the others may be of clients that will take nothing, each
  // of which holds up the next for seconds.
  for (std::size_t left = fetches_waiting_.size(); left > 0; --left) {
    const bool newest = is_turn_of_newest_;
    const std::uint64_t id = newest ? fetches_waiting_.back() : fetches_waiting_.front();
    newest ? fetches_waiting_.pop_back() : fetches_waiting_.pop_front();
    if (serve_fetch(id)) {
      is_turn_of_newest_ = !newest;
    } else if (shard_.fetches().find(id)->is_behind()) {
      fetches_behind_.push_back(id);
    } else {
      newest ? fetches_waiting_.push_back(id) : fetches_waiting_.push_front(id);
      break;  // there is too little for anybody
    }
  }
  for (; looks > 0; --looks) {
    const std::uint64_t id = fetches_behind_.front();
    fetches_behind_.pop_front();
    if (!serve_fetch(id)) fetches_behind_.push_back(id);
  }
}

// False: there is too little room for it.
bool Connections::serve_fetch(std::uint64_t id) {
  FetchRun* run = shard_.fetches().find(id);
  if (run == nullptr) return true;
  if (!run->is_wanted()) {
    shard_.fetches().end(id);
    return true;
  }
  if (!run->can_wait()) {
    run->finish();
    return true;
  }
  const std::size_t granted = take(run->bytes_max(), run->is_behind());
  if (granted != 0) run->read(granted);
  return granted != 0;
}

void Connections::close_stalled() {
  const std::int64_t now = shard_.clock().monotonic_us();
  if (now - stalled_looked_us_ < kConnectionLookUs) return;
  stalled_looked_us_ = now;
  std::vector<std::shared_ptr<Connection>> stalled;
  for (const auto& [id, connection] : connections_)
    if (connection->is_stalled()) stalled.push_back(connection);
  for (const auto& connection : stalled)
    connection->close("the client does not read its answers, and other clients wait for the memory");
}

}  // namespace kontiki::broker

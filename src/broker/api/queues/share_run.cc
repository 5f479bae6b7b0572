#include "broker/api/queues/share_run.h"

#include "broker/api/records/answer_budget.h"
#include "broker/api/run_table.h"
#include "broker/cluster/gone_topics.h"
#include "broker/log/cursor.h"
#include "broker/queue/late_acknowledgements.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

constexpr std::int64_t kNoRoomRetryUs = 10'000;
constexpr std::size_t kAwaitedBytesMax = 128u << 10;  // they are read to be counted
constexpr std::size_t kVisitsAtOnce = 16;             // of a shard, before others have their turn
// A request without time to wait still gets the records that are there, if they can be loaded in this time.
constexpr std::int64_t kLateLoadsUs = 2'000'000;

// A task of its own: it may be called while the partition's group applies, and the run may go on to ask that.
void answer_home(ShardContext& shard, const SharePass& pass, std::size_t place, ErrorCode error,
                 ShardContext::Leader leader, ShareAnswer answer) {
  shard.post_to_shard(pass.home, [id = pass.run, place, error, leader,
                                  answer = std::move(answer)](ShardContext& home) mutable {
    if (ShareRun* run = home.share_runs().find(id))
      run->answered(place, error, leader.node, leader_epoch_of(leader.term), std::move(answer));
  });
}

// Answers the place when the acknowledgements have reached the partition's leader.
void pass_on(ShardContext& shard, const SharePass& pass, std::size_t place, LateAcknowledgement late) {
  auto done = [&shard, log_id = late.partition, home = pass.home, run = pass.run, place](
                  ErrorCode error, std::string message) {
    SharePass to;
    to.home = home;
    to.run = run;
    answer_home(
        shard, to, place, ErrorCode::kNotLeaderOrFollower, shard.other_leader_of(log_id),
        {.is_passed_on = true, .acknowledge_error = error, .acknowledge_message = std::move(message)});
  };
  pass_on(shard, std::move(late), std::move(done));
}

// Records that come again do not wait for others.
bool has_bytes(PartitionHost& host, const std::string& group, std::size_t bytes_min) {
  const share::Window* window = host.partition().share_groups().find(group);
  if (window == nullptr || window->next_available(window->start()) != window->ranges().end()) return true;
  const std::size_t step = std::min(bytes_min, kAwaitedBytesMax);
  Cursor cursor(host.partition_log(), std::max(window->end(), host.log_start()), Isolation::kReadUncommitted);
  const Stretch read = cursor.next({step});
  return read.more || read.bytes >= step;
}

void serve(ShardContext& shard, SharePass& pass, SharePass::Visit& visit) {
  if (visit.before) std::exchange(visit.before, nullptr)(shard);
  PartitionHost* host = shard.host(visit.log_id);
  ShareHost* share = host == nullptr ? nullptr : host->share();
  if (host != nullptr) visit.changes = host->reader().changes();
  visit.pending.reset();
  visit.lacks_start = false;
  LateAcknowledgement late;  // clients do not repeat acknowledgements that a change of leaders has lost
  if (!visit.acknowledgements.empty())
    late = {visit.log_id, pass.request.group, pass.request.member, pass.request.renews,
            std::exchange(visit.acknowledgements, {})};
  if (share == nullptr && !late.acknowledgements.empty())
    return pass_on(shard, pass, visit.place, std::move(late));
  if (share == nullptr) {
    // Who leads and has not applied its whole log will in a moment, and wakes whoever waits.
    const bool is_loading = host != nullptr && host->leads();
    const auto leader = is_loading ? ShardContext::Leader() : shard.other_leader_of(visit.log_id);
    return answer_home(shard, pass, visit.place,
                       is_loading ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower, leader,
                       {.has_jobs = is_loading && !pass.request.only_looks});
  }
  ShareRequest request = pass.request;
  request.acknowledgements = late.acknowledgements;
  request.is_first = pass.taken == 0;
  if (pass.bytes_min > 1 && request.is_first && !has_bytes(*host, request.group, pass.bytes_min))
    request.records_max = 0;
  auto done = [&shard, group = visit.log_id, home = pass.home, run = pass.run, place = visit.place,
               late = std::move(late)](ErrorCode error, ShareAnswer answer) mutable {
    SharePass to;
    to.home = home;
    to.run = run;
    if (error != ErrorCode::kNone && !late.acknowledgements.empty())
      return pass_on(shard, to, place, std::move(late));
    const auto leader = error == ErrorCode::kNone ? ShardContext::Leader() : shard.other_leader_of(group);
    answer_home(shard, to, place, error, leader, std::move(answer));
  };
  ShareDecision decided = request.session == ShareRequest::kNoSession
                              ? share->take(request, std::move(done))
                              : share->serve(request, std::move(done));
  pass.request.records_max -= decided.records;
  if (decided.ends_prefetch) {
    pass.request.records_max = pass.request.slots();
    pass.request.prefetch = 0;
  }
  pass.request.bytes_max -= std::min(pass.request.bytes_max, decided.bytes);
  pass.taken += decided.records;
  // A download wakes the run as a commit does, so the other partitions do not wait for the bucket.
  if (decided.pending && !decided.pending->is_download()) visit.pending = decided.pending;
  visit.lacks_start = decided.lacks_start;
}

void wait_at(ShardContext& shard, ShareHost& share, const SharePass& pass, const SharePass::Visit& visit) {
  auto done = [&shard, group = visit.log_id, home = pass.home, id = pass.run, place = visit.place](
                  ErrorCode error, ShareAnswer answer) {
    const auto leader = error == ErrorCode::kNone ? ShardContext::Leader() : shard.other_leader_of(group);
    shard.post_to_shard(
        home, [id, place, error, leader, answer = std::move(answer)](ShardContext& at) mutable {
          if (ShareRun* run = at.share_runs().find(id))
            run->handed(place, error, leader.node, leader_epoch_of(leader.term), std::move(answer));
        });
  };
  share.members().wait({pass.home, pass.run}, pass.request, pass.claim, std::move(done));
}

// A worker usually acknowledges with its next fetch, and the next record may come before that is committed.
void wait_at_once(ShardContext& shard, SharePass& pass) {
  const auto is_elsewhere_or_cold = [&](const SharePass::Visit& visit) {
    return visit.shard != shard.number() || visit.must_load();
  };
  if (pass.taken > 0 || pass.request.records_max == 0 ||
      std::ranges::any_of(pass.visits, is_elsewhere_or_cold))
    return;
  pass.claim = std::make_shared<bool>(false);
  for (const SharePass::Visit& visit : pass.visits) {
    PartitionHost* host = shard.host(visit.log_id);
    if (ShareHost* share = host == nullptr ? nullptr : host->share_if_any())
      wait_at(shard, *share, pass, visit);
  }
}

void visit_one(ShardContext& shard, SharePass& pass, SharePass::Visit& visit) {
  if (pass.kind == SharePass::Kind::kServe) return serve(shard, pass, visit);
  PartitionHost* host = shard.host(visit.log_id);
  ShareHost* share = host == nullptr ? nullptr : host->share_if_any();
  const FetchWaiter waiter{pass.home, pass.run};
  if (pass.kind == SharePass::Kind::kUnwatch) {
    if (host != nullptr) host->reader().purgatory().remove(waiter);
    if (share != nullptr) share->members().stop_waiting(waiter);
  } else if (host == nullptr || host->reader().changes() != visit.changes) {
    pass.changes = true;
  } else {
    host->reader().purgatory().add(waiter);
    if (share != nullptr && pass.claim != nullptr && visit.shard == pass.visits.front().shard)
      wait_at(shard, *share, pass, visit);
  }
}

// The pass goes home when the partition has what it misses.
void load(ShardContext& shard, std::unique_ptr<SharePass> pass) {
  const SharePass::Visit visit = pass->visits[pass->next];
  const std::string group = pass->request.group;
  PartitionHost* host = shard.host(visit.log_id);
  ShareHost* share = host == nullptr ? nullptr : host->share();
  pass->next = pass->visits.size();
  env::Task go_home = [&shard, pass = std::move(pass)]() mutable { advance_share(shard, std::move(pass)); };
  if (share == nullptr) return go_home();
  if (visit.lacks_start) return share->starts().await_start(group, std::move(go_home));
  host->partition_log().await(*visit.pending, std::move(go_home));
}

}  // namespace

void advance_share(ShardContext& shard, std::unique_ptr<SharePass> pass) {
  std::size_t visited = 0;
  while (pass->next < pass->visits.size() && pass->visits[pass->next].shard == shard.number()) {
    if (pass->kind == SharePass::Kind::kLoad) return load(shard, std::move(pass));
    if (pass->kind != SharePass::Kind::kWatch && pass->claim != nullptr)
      pass->is_claimed = std::exchange(*std::exchange(pass->claim, nullptr), true);
    if (pass->is_claimed || pass->kind == SharePass::Kind::kWithdraw) {
      pass->next = pass->visits.size();
      break;
    }
    visit_one(shard, *pass, pass->visits[pass->next++]);
    if (++visited < kVisitsAtOnce) continue;
    shard.executor().post(
        [&shard, pass = std::move(pass)]() mutable { advance_share(shard, std::move(pass)); });
    return;
  }
  const bool is_over = pass->next == pass->visits.size();
  if (is_over && pass->kind == SharePass::Kind::kUnwatch) return;
  if (is_over && pass->waits_at_once) wait_at_once(shard, *pass);
  const std::size_t to = is_over ? pass->home : pass->visits[pass->next].shard;
  shard.to_shard(to, [is_over, pass = std::move(pass)](ShardContext& at) mutable {
    if (!is_over) return advance_share(at, std::move(pass));
    if (ShareRun* run = at.share_runs().find(pass->run)) run->returned(std::move(pass));
  });
}

ShareRun::ShareRun(ShardContext& shard, Options options, std::vector<SharePlace> places,
                   std::function<bool()> is_wanted, Done done)
    : shard_(shard),
      options_(std::move(options)),
      places_(std::move(places)),
      is_wanted_(std::move(is_wanted)),
      done_(std::move(done)) {
  look_up();
}

ShareRun::~ShareRun() = default;

void ShareRun::look_up() {
  const metadata::Cluster& cluster = shard_.cluster();
  for (std::size_t i = 0; i < places_.size(); ++i) {
    SharePlace& place = places_[i];
    if (place.error != ErrorCode::kNone) continue;
    const metadata::Topic* topic = cluster.topic(place.partition.topic);
    const auto number = static_cast<std::size_t>(place.partition.partition);
    if (topic == nullptr) {
      place.error = ErrorCode::kUnknownTopicId;
    } else if (place.partition.partition < 0 || number >= topic->partitions.size()) {
      place.error = ErrorCode::kUnknownTopicOrPartition;
    } else {
      const LogId log_id = topic->partitions[number].log_id;
      visits_.push_back({.place = i, .log_id = log_id, .shard = shard_.shard_of(log_id)});
      visits_.back().acknowledgements = std::move(place.acknowledgements);
      visits_.back().before = std::move(place.before);
    }
  }
  // One visit per shard; the partition that comes first stays first.
  std::vector<std::size_t> order;
  for (const auto& visit : visits_)
    if (std::ranges::find(order, visit.shard) == order.end()) order.push_back(visit.shard);
  std::ranges::sort(visits_, {}, [&](const SharePass::Visit& visit) {
    return std::pair(std::ranges::find(order, visit.shard) - order.begin(), visit.place);
  });
  for (std::size_t turn = 0; turn < visits_.size(); ++turn) places_[visits_[turn].place].turn = turn;
}

void ShareRun::start(std::uint64_t id) {
  id_ = id;
  if (options_.wait_us > 0)
    timer_ = shard_.deadlines().after(options_.wait_us, [&shard = shard_, id] {
      if (ShareRun* run = shard.share_runs().find(id)) run->expire();
    });
  std::vector<TopicId> unknown;
  for (const SharePlace& place : places_)
    if (place.error == ErrorCode::kUnknownTopicId) unknown.push_back(place.partition.topic);
  if (unknown.empty()) return serve();
  shard_.gone_topics().check(std::move(unknown), [&shard = shard_, id] {
    if (ShareRun* run = shard.share_runs().find(id)) run->serve();
  });
}

void ShareRun::serve() {
  is_woken_ = false;
  if (options_.request.records_max > 0)
    granted_ = shard_.answer_budget().grant(std::max<std::size_t>(options_.request.bytes_max, 1),
                                            options_.is_behind);
  open_ = visits_.size();
  taken_ = 0;
  if (visits_.empty()) return look_at_answers();
  send(SharePass::Kind::kServe);
}

// A member whose connection has ended must get no records: they would be locked until their time is up.
void ShareRun::serve_again() {
  if (options_.is_allowed && !options_.is_allowed()) options_.request.records_max = 0;
  is_wanted_() ? serve() : abandon();
}

// A partition may have claimed the run. Then `done_` must get the records, so that it can give them back.
void ShareRun::abandon() {
  claim_ == nullptr ? shard_.share_runs().end(id_) : send(SharePass::Kind::kWithdraw);
}

void ShareRun::serve_in(std::int64_t delay_us) {
  shard_.deadlines().after(delay_us, [&shard = shard_, id = id_] {
    if (ShareRun* run = shard.share_runs().find(id)) run->serve_again();
  });
}

void ShareRun::send(SharePass::Kind kind) {
  auto pass = std::make_unique<SharePass>();
  pass->kind = kind;
  pass->home = shard_.number();
  pass->run = id_;
  pass->request = options_.request;
  pass->bytes_min = has_time() ? options_.bytes_min : 0;
  // A partition may then serve it with the first batch that comes.
  const bool may_be_claimed = !options_.is_behind && options_.bytes_min <= 1 && !options_.request.only_looks;
  if (kind == SharePass::Kind::kServe) {
    pass->request.bytes_max = std::min(pass->request.bytes_max, granted_);
    if (granted_ == 0) pass->request.records_max = 0;
    pass->waits_at_once = options_.wait_us > 0 && may_be_claimed && visits_.size() <= kVisitsAtOnce &&
                          std::ranges::any_of(visits_, [](const SharePass::Visit& visit) {
                            return !visit.acknowledgements.empty();
                          });
  }
  if (kind == SharePass::Kind::kServe || kind == SharePass::Kind::kWithdraw)
    pass->claim = std::exchange(claim_, nullptr);
  // Batches that are not committed yet are in memory anyway, so they take nothing of the budget for answers.
  if (kind == SharePass::Kind::kWatch && may_be_claimed) {
    if (claim_ == nullptr) claim_ = std::make_shared<bool>(false);
    pass->claim = claim_;
  }
  pass->visits = std::exchange(visits_, {});
  if (kind == SharePass::Kind::kLoad)
    while (!pass->visits[pass->next].must_load()) ++pass->next;
  is_under_way_ = kind != SharePass::Kind::kUnwatch;
  if (kind == SharePass::Kind::kWatch) is_watching_ = true;
  advance_share(shard_, std::move(pass));
}

void ShareRun::answered(std::size_t place, ErrorCode error, NodeId leader, std::int32_t leader_epoch,
                        ShareAnswer answer) {
  SharePlace& at = places_[place];
  if (at.answer.acknowledge_error != ErrorCode::kNone) {  // told in the first round
    answer.acknowledge_error = at.answer.acknowledge_error;
    answer.acknowledge_message = std::move(at.answer.acknowledge_message);
  }
  at.error = error;
  at.leader = leader;
  at.leader_epoch = leader_epoch;
  at.answer = std::move(answer);
  --open_;
  if (open_ == 0 && !is_under_way_) look_at_answers();
}

void ShareRun::handed(std::size_t place, ErrorCode error, NodeId leader, std::int32_t leader_epoch,
                      ShareAnswer answer) {
  is_handed_ = true;
  if (places_[place].error != ErrorCode::kNone)
    error = places_[place].error;  // its acknowledgements are lost
  ++open_;
  answered(place, error, leader, leader_epoch, std::move(answer));
}

void ShareRun::returned(std::unique_ptr<SharePass> pass) {
  is_under_way_ = false;
  visits_ = std::move(pass->visits);
  if (pass->kind == SharePass::Kind::kServe && !pass->is_claimed) {
    taken_ = pass->taken;
    claim_ = std::move(pass->claim);
    is_watching_ |= claim_ != nullptr;
    return open_ == 0 ? look_at_answers() : void();
  }
  open_ = 0;
  if (pass->is_claimed && !is_handed_) return;  // handed() comes
  if (is_handed_ || pass->kind == SharePass::Kind::kWithdraw) return finish();
  if (!is_wanted_()) return abandon();
  const bool has_news = pass->kind == SharePass::Kind::kLoad || pass->changes || is_woken_ || is_expired_;
  if (has_news) return serve_again();
  is_waiting_ = true;
}

void ShareRun::look_at_answers() {
  if (is_handed_ || !is_wanted_()) return finish();
  if (is_enough()) return claim_ == nullptr ? finish() : send(SharePass::Kind::kWithdraw);
  const bool had_no_room = granted_ == 0;
  shard_.answer_budget().give_back(std::exchange(granted_, 0));
  if (had_no_room) return serve_in(kNoRoomRetryUs);
  if (!has_time() && !late_since_us_) late_since_us_ = shard_.clock().monotonic_us();
  send(must_load() ? SharePass::Kind::kLoad : SharePass::Kind::kWatch);
}

bool ShareRun::must_load() const {
  return std::ranges::any_of(visits_, &SharePass::Visit::must_load);
}

bool ShareRun::is_enough() const {
  if (options_.request.records_max == 0 || taken_ > 0 || visits_.empty()) return true;
  if (!has_time() && !must_load()) return true;
  if (late_since_us_ && shard_.clock().monotonic_us() - *late_since_us_ >= kLateLoadsUs) return true;
  return std::ranges::any_of(places_, [](const SharePlace& place) {
    return place.error != ErrorCode::kNone || place.answer.acknowledge_error != ErrorCode::kNone;
  });
}

void ShareRun::wake() {
  if (std::exchange(is_waiting_, false))
    serve_again();
  else
    is_woken_ = true;
}

void ShareRun::expire() {
  is_expired_ = true;
  // Records may have come with the last moment.
  if (std::exchange(is_waiting_, false)) serve_again();
}

void ShareRun::leave_purgatories() {
  shard_.deadlines().cancel(timer_);
  shard_.answer_budget().give_back(std::exchange(granted_, 0));
  if (std::exchange(is_watching_, false) && !visits_.empty()) send(SharePass::Kind::kUnwatch);
}

void ShareRun::finish() {
  for (SharePlace& place : places_)
    if (place.error == ErrorCode::kUnknownTopicId && !shard_.gone_topics().has(place.partition.topic))
      place.error = ErrorCode::kNotLeaderOrFollower;
  done_(std::move(places_));
  shard_.share_runs().end(id_);
}

}  // namespace kontiki::broker

#include "sim/mirroring/order_run.h"

#include "kafka/all_messages.h"
#include "model/record_headers.h"
#include "model/time_headers.h"
#include "sim/check/job_order.h"
#include "sim/mirroring/loads.h"
#include "sim/mirroring/site.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::sim {
namespace mirroring {
namespace {

class OrderRun {
 public:
  explicit OrderRun(std::uint64_t seed)
      : sim_(seed),
        trace_(sim_.scheduler(), false),
        prng_(sim_.prng().next()),
        source_(sim_, trace_, "s", prng_.next()),
        target_(sim_, trace_, "t", prng_.next()),
        node_(sim_.add_node("clients")),
        at_source_(node_, source_.addresses(), prng_.next(),
                   [this](const std::string& what) { wrong_ = what; }),
        at_target_(node_, target_.addresses(), prng_.next(),
                   [this](const std::string& what) { wrong_ = what; }) {}
  ~OrderRun() { node_.crash(); }
  OrderRun(const OrderRun&) = delete;
  OrderRun& operator=(const OrderRun&) = delete;

  std::string execute() {
    script_ = script();
    sim_.run_until([this] { return script_.is_done(); }, 400 * kSecond);
    return script_.is_done() && script_.outcome() ? wrong_ : "the run does not get past this step: " + step_;
  }

 private:
  using Order = std::map<std::string, std::vector<std::int64_t>>;  // offsets, by key
  using Settings = std::vector<std::pair<std::string, std::string>>;

  template <class Request>
  static SiteClient::Answer<Request> must(SiteClient& client, const Place& place, const Request& request) {
    const auto step = [&]() -> SiteClient::Answer<Request> {
      auto response = co_await client.ask_leader(place, request, 0);
      co_await SiteClient::expect_none(response.error_code);
      co_return response;
    };
    co_return co_await client.insist(step);
  }

  Task<> heal() {
    sim_.network().heal_all();
    source_.heal();
    target_.heal();
    for (int calm = 0; calm < 15; calm = source_.is_ready() && target_.is_ready() ? calm + 1 : 0)
      co_await at_target_.pause(100'000);
  }

  // The batches have a producer's stamp, so each job is stored once, at the offset of its number.
  static Task<> send(SiteClient& client, const Place& place, const Slice& batch) {
    kafka::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = SiteClient::kTimeoutMs;
    request.topic_data.emplace_back().name = place.topic;
    request.topic_data[0].partition_data.push_back({0, batch});
    const auto step = [&]() -> Task<> {
      const auto response = co_await client.ask_leader(place, request, 9);
      co_await SiteClient::expect_none(response.responses.at(0).partition_responses.at(0).error_code);
    };
    co_await client.insist(step);
  }

  void draw_job() {
    const std::int64_t now_ms = at_source_.wall_ms();
    const bool is_delayed = prng_.chance(1, 2);
    keys_.push_back(std::to_string(prng_.below(3)));
    NewRecord job(is_delayed ? now_ms - kSetAsideAgeMs : now_ms, as_bytes(keys_.back()),
                  as_bytes(keys_.back()));
    const std::string due = std::to_string(now_ms + static_cast<std::int64_t>(prng_.below(3000)));
    if (is_delayed) job.add({kDeliveryTimeHeader, as_bytes(due)});
    if (is_delayed) job.add({kKeepsPlaceHeader, as_bytes(std::string_view("false"))});
    batches_.push_back(batch_from({&job, 1}, {ProducerId(7), 0, static_cast<std::int32_t>(batches_.size())}));
  }

  Task<metadata::MirrorPhase> ask_mirror(std::int8_t action) {
    kafka::MirrorsRequest request;
    request.action = action;
    request.name = "old";
    request.id = mirror_id_;
    request.timeout_ms = SiteClient::kTimeoutMs;
    if (action == kafka::MirrorsRequest::kCreate) request.from = source_.addresses().front().text();
    const auto response = co_await must(at_target_, restored_, request);
    co_return response.mirrors.empty() ? metadata::MirrorPhase::kCopying
                                       : static_cast<metadata::MirrorPhase>(response.mirrors.front().phase);
  }

  // This queue gives ranks of its own meanwhile, as a deep one may during a restore.
  Task<> restore() {
    for (const Slice& batch : batches_) co_await send(at_target_, restored_, batch);
    const kafka::ListUnfinishedRequest list{queue_.topic, queue_.topic};
    const auto listed = co_await must(at_source_, queue_, list);
    const kafka::SetUnfinishedRequest set{restored_.topic,   restored_.topic, 0, 0,
                                          listed.end_offset, listed.runs};
    co_await must(at_target_, restored_, set);
  }

  Task<Order> drain(SiteClient& client, const Place& place) {
    const auto find = [&] { return client.leader(place); };
    co_await client.insist(find);
    Order order;
    for (std::set<std::int64_t> seen; seen.size() < keys_.size();) {
      kafka::TakeJobsRequest take{place.topic, client.topic_id(place.topic), std::vector<std::int32_t>(1, 0)};
      take.member_id = std::to_string(prng_.next());
      const auto taken = co_await must(client, place, take);
      if (taken.partitions.empty() || taken.partitions[0].acquired_records.empty()) {
        co_await client.recover();
        continue;
      }
      const auto& job = taken.partitions[0].acquired_records[0];
      if (seen.insert(job.first_offset).second)
        order[keys_.at(static_cast<std::size_t>(job.first_offset))].push_back(job.first_offset);
      kafka::SettleJobsRequest settle{take.group_id, take.topic_id};
      settle.verdicts.push_back({0, job.first_offset, job.delivery_count, take.member_id});
      co_await must(client, place, settle);
    }
    co_return order;
  }

  Task<> script() {
    constexpr std::uint64_t kJobCount = 30;
    const Settings ordered{{"queue.enable", "true"}, {"queue.ordered", "true"}, {"queue.lock.ms", "2000"}};
    co_await heal();
    source_.cluster().is_founded();
    target_.cluster().is_founded();
    co_await create_topic(at_source_, queue_.topic, 1, ordered);
    co_await create_topic(at_target_, restored_.topic, 1, ordered);
    co_await heal();
    step_ = "write under faults";
    const std::uint64_t first_mirrored = prng_.below(kJobCount);
    for (std::uint64_t i = 0; i < kJobCount; ++i) {
      if (i == first_mirrored) co_await ask_mirror(kafka::MirrorsRequest::kCreate);
      if (prng_.chance(1, 10)) prng_.chance(1, 2) ? source_.strike(target_) : target_.strike(source_);
      draw_job();
      co_await send(at_source_, queue_, batches_.back());
      co_await at_source_.pause(150'000);
    }
    co_await heal();
    co_await at_source_.pause(4 * kSecond);  // all jobs are due then
    step_ = "promote";
    for (auto phase = metadata::MirrorPhase::kCopying; phase != metadata::MirrorPhase::kPromoted;) {
      const std::int8_t action = phase == metadata::MirrorPhase::kCopying ? kafka::MirrorsRequest::kPromote
                                                                          : kafka::MirrorsRequest::kList;
      phase = co_await ask_mirror(action);
      co_await at_target_.pause(300'000);
    }
    step_ = "restore";
    co_await restore();
    if (prng_.chance(1, 2)) target_.power_off();
    co_await heal();
    step_ = "drain";
    const Order original = co_await drain(at_source_, queue_);
    const Order promoted = co_await drain(at_target_, queue_);
    const Order restored = co_await drain(at_target_, restored_);
    if (promoted != original || restored != original)
      wrong_ = fmt::format("the source runs {}, its copy {}, and the restored queue {}", original, promoted,
                           restored);
  }

  const Place queue_{"ordered"};
  const Place restored_{"restored"};
  Simulation sim_;
  Trace trace_;
  Prng prng_;
  Site source_;
  Site target_;
  SimNode& node_;
  SiteClient at_source_;
  SiteClient at_target_;
  const Uuid mirror_id_ = Uuid::random(prng_);
  std::vector<std::string> keys_;  // by offset
  std::vector<Slice> batches_;     // likewise
  std::string step_ = "set up";
  std::string wrong_;
  Task<> script_;
};

}  // namespace
}  // namespace mirroring

std::string run_order_seed(std::uint64_t seed) {
  return mirroring::OrderRun(seed).execute();
}

}  // namespace kontiki::sim

#include "mirror/inspector.h"

#include "broker/admin/topic_pattern.h"
#include "mirror/keepers/access_copy.h"
#include "mirror/promotion_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::mirror {
namespace {

using kafka::InspectSourceRequest;
using kafka::InspectSourceResponse;

// One broker may be down. Another cluster or a refused login is the fault of the settings.
Task<> try_brokers(Work& work, const kafka::MetadataResponse& listing) {
  std::vector<Task<std::unique_ptr<kafka_client::Link>>> dialling;
  for (const auto& broker : listing.brokers)
    dialling.push_back(work.source.client().take_link(broker.node_id));
  std::size_t away = 0;
  for (const auto& one : dialling) {
    const auto link = co_await attempt(one);
    if (link) continue;
    const bool is_away = work.source.trouble_of(link.error()).state == states::kSourceAway;
    if (!is_away || ++away == dialling.size()) co_await unexpected(link.error());
  }
}

Task<Checklist> inspect_source(Work& work, const MirrorView& view, const InspectSourceRequest& request) {
  if (request.action == InspectSourceRequest::kCheckPromotion) {
    const auto checking = check_promotion(work, request.only, request.watches_writers);
    co_return co_await checking;
  }
  kafka::MetadataRequest everything;
  everything.topics.reset();
  const auto surveying = work.source.survey(everything, view.mirror.source_cluster_id);
  const kafka::MetadataResponse listing = co_await surveying;
  if (request.action == InspectSourceRequest::kCopyAccess)
    co_return co_await copy_access(work, request.validate_only);
  co_await try_brokers(work, listing);
  Checklist list;
  for (const auto& [name, copy] : view.copies)
    if (!copy.copy.has_ended() && !std::ranges::binary_search(listing.topics, std::optional(name), {},
                                                              &kafka::MetadataResponse::Topic::name))
      list.blocks(
          "topic", name,
          fmt::format("The source does not show the topic '{}' to the user of these settings.", name));
  co_return list;
}

Task<InspectSourceResponse> inspection_of(Home& home, const InspectSourceRequest& request) {
  const ViewRef view = co_await home.view();
  const auto found =
      std::ranges::find(view->mirrors, request.name, [](const auto& one) { return one.second.name; });
  InspectSourceResponse refusal;
  if (found == view->mirrors.end())
    refusal = {ErrorCode::kResourceNotFound, "The mirror does not exist, or is promoted."};
  if (request.action < InspectSourceRequest::kCheckPromotion ||
      request.action > InspectSourceRequest::kCopyAccess)
    refusal = {ErrorCode::kInvalidRequest, fmt::format("There is no action {}.", request.action)};
  if (const auto checked = broker::check_topic_pattern(request.only); !checked)
    refusal = {checked.error().code, checked.error().message};
  if (refusal.error_code != ErrorCode::kNone) co_return refusal;
  MirrorView mirror = found->second;
  if (request.action == InspectSourceRequest::kTrySettings) {
    if (!request.from.empty()) mirror.mirror.from = request.from;
    mirror.mirror.secret = request.secret.text();
  }
  constexpr std::int32_t kTimeoutMsMax = 300'000;
  const std::int32_t timeout_ms = std::clamp(request.timeout_ms, 0, kTimeoutMsMax);
  const std::int64_t until_us = home.loop.now_us() + timeout_ms * kMillisecondUs;
  Work work(home, mirror);
  Signal ended(home.loop);
  Task<Checklist> inspecting = inspect_source(work, mirror, request);
  inspecting.when_done([&ended] { ended.notify(); });
  while (!inspecting.is_done() && home.loop.now_us() < until_us) co_await ended.wait_until(until_us);
  Checklist list;
  if (!inspecting.is_done())
    list.blocks("source", "",
                fmt::format("The source has not answered all questions within {} s.", timeout_ms / 1000));
  else if (auto outcome = inspecting.outcome())
    list = std::move(*outcome);
  else
    list.blocks("source", "", work.source.trouble_of(outcome.error()).reason);
  co_return list.response();
}

}  // namespace

void Inspector::begin(InspectSourceRequest request, Done done) {
  running_.remove_if([](const Task<>& one) { return one.is_done(); });
  if (running_.size() == kRunningMax)
    return reply({ErrorCode::kRequestTimedOut, "The broker runs too many checks of mirrors. Try again."},
                 std::move(done));
  running_.push_back(answer(std::move(request), std::move(done)));
}

Task<> Inspector::answer(InspectSourceRequest request, Done done) {
  const auto inspecting = inspection_of(home_, request);
  auto response = co_await attempt(inspecting);
  if (!response) response = InspectSourceResponse{ErrorCode::kUnknownServerError, response.error().message};
  reply(std::move(*response), std::move(done));
}

void Inspector::reply(InspectSourceResponse response, Done done) {
  home_.broker().post([told = std::move(response), then = std::move(done)](broker::Broker&) mutable {
    then(std::move(told));
  });
}

}  // namespace kontiki::mirror

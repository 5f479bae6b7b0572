#include "kafka_client/mirrors/mirror_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace kontiki::kafka_client {
namespace {

using InspectedLine = Inspection::Line;

Task<MirrorStatus> running_mirror(Client& client, const std::string& name) {
  MirrorStatus status = co_await describe_mirror(client, name);
  if (status.state == kafka::mirror_state::kPromoted)
    co_await refuse(Code::kConflict,
                    fmt::format("The mirror '{}' is promoted, and no longer connects to its source.", name));
  co_return status;
}

// Only the brokers that lead a copy know the troubles of its records.
void add_troubles(const MirrorStatus& status, Inspection& into) {
  std::set<std::string> brought;
  for (const InspectedLine& line : into.lines)
    if (line.kind == "topic" && line.verdict == InspectedLine::kBrings) brought.insert(line.name);
  for (const auto& topic : status.topics) {
    if (!brought.contains(topic.name)) continue;
    const auto add = [&](std::int8_t verdict, const std::string& text) {
      into.lines.push_back({verdict, "topic", topic.name, fmt::format("The copy '{}' {}", topic.name, text)});
    };
    if (is_mirror_trouble(topic.state))
      add(InspectedLine::kBlocks, "does not go on. " + topic.reason);
    else if (topic.may_lack_deletions)
      add(InspectedLine::kBlocks, "may keep keys that the source has deleted.");
    if (topic.lost_offsets > 0)
      add(InspectedLine::kWarns,
          fmt::format("lacks {} offsets, which the source deleted before they were copied.",
                      topic.lost_offsets));
    for (const std::string& setting : topic.left_out)
      add(InspectedLine::kWarns, fmt::format("lacks its setting {}.", setting));
  }
  if (!status.reason.empty() && !is_blocked(into))
    into.lines.push_back({InspectedLine::kWarns, "source", "", status.reason});
  std::ranges::sort(into.lines, {}, [](const InspectedLine& line) {
    return std::tie(line.verdict, line.kind, line.name, line.message);
  });
}

}  // namespace

Task<Inspection> check_promotion(Client& client, const WantedPromotion& wanted, bool watches_writers) {
  const MirrorStatus status = co_await running_mirror(client, wanted.name);
  const kafka::InspectSourceRequest request{
      .name = wanted.name, .only = wanted.only, .watches_writers = watches_writers};
  Inspection found = co_await inspect_source(client, request, "check the mirror");
  add_troubles(status, found);
  co_return found;
}

Task<Inspection> copy_mirror_access(Client& client, const std::string& name, bool is_dry_run) {
  co_await running_mirror(client, name);
  const kafka::InspectSourceRequest request{
      .action = kafka::InspectSourceRequest::kCopyAccess, .name = name, .validate_only = is_dry_run};
  co_return co_await inspect_source(client, request, "copy rules and quotas");
}

}  // namespace kontiki::kafka_client

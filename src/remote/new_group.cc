#include "remote/new_group.h"

#include "remote/offsets.h"
#include "remote/settings.h"

#include <algorithm>

namespace kontiki::remote {
namespace {

// A new group starts at the beginning of its topics, if the user may say so.
Task<> start_at_beginning(Client& client, const std::string& group) {
  const std::string name = "share.auto.offset.reset";
  const auto read = [&](std::int32_t node) -> Task<Setting> {
    const auto all = co_await read_settings(client, node, SettingsOf::kGroup, group);
    const auto found = std::ranges::find(all, name, &Setting::name);
    if (found == all.end()) co_await check(kafka::ErrorCode::kUnsupportedVersion, "use a share group");
    co_return *found;
  };
  const Setting current = co_await read(client.home());
  const SettingChanges changes{{name, "earliest"}};
  if (!is_own(current)) co_await change_settings(client, SettingsOf::kGroup, group, changes);
  // Each leader goes by its own copy of the setting.
  auto step = [&]() -> Task<> {
    const auto brokers = co_await client.running_brokers();
    for (const std::int32_t node : brokers) {
      const Setting known = co_await read(node);
      if (!is_own(known))
        co_await check(kafka::ErrorCode::kRequestTimedOut, "tell all brokers where the group begins");
    }
  };
  co_await client.insist(step);
}

}  // namespace

Task<> prepare_group(Client& client, const QueueName& queue) {
  const std::string& group = queue.group;
  const Task<GroupOffsets> asking = offsets_of_group(client, group, true);
  const auto begun = co_await attempt(asking);
  if (!begun && begun.error().code != Code::kNoGroup) co_await unexpected(begun.error());
  // The coordinator then lists the group, and refuses a name that another kind of group has.
  const GroupOffsets none;
  const Task<> making = set_share_offsets(client, group, none);
  const auto made = co_await attempt(making);
  if (!made && made.error().error != kafka::ErrorCode::kNonEmptyGroup) co_await unexpected(made.error());
  if (!made || (begun && !begun->empty())) co_return;
  const Task<> starting = start_at_beginning(client, group);
  const auto started = co_await attempt(starting);
  if (!started && started.error().code != Code::kForbidden) co_await unexpected(started.error());
}

}  // namespace kontiki::remote

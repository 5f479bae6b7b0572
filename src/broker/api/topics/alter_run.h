// alter: the common part of AlterConfigs and IncrementalAlterConfigs, whose requests differ only in how they
// write a change. Any broker takes them; answered when this broker has the change. Lives for one request, on
// its shard.
#pragma once

#include "broker/admin/config_change.h"
#include "broker/admin/own_settings.h"
#include "broker/api/handlers.h"
#include "broker/api/pending_response.h"
#include "metadata/names.h"

#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

inline constexpr std::int64_t kAlterTimeoutUs = 30'000'000;  // the requests name none

template <class Response>
void fail(Response& response, std::size_t place, const AdminError& error) {
  if (error.code != kafka::ErrorCode::kNone) fail(response.responses[place], error);
}

struct PlannedEdit {
  std::optional<metadata::CommandBody> command = {};  // none: there is nothing to do
  std::string note = {};                              // for the log, once the command is carried out
};
AdminResult<PlannedEdit> plan_resource(const RequestContext& context, std::int8_t type,
                                       const std::string& name, std::vector<ConfigChange> asked,
                                       EditKind kind);
// Makes the checks that need the leaders, and then the change. Requires a command. `done` may run before this returns.
void carry_out(ShardContext& shard, PlannedEdit edit, bool only_checks,
               std::move_only_function<void(AdminError)> done);
// Of an IncrementalAlterConfigs request, by its client.
EditKind kind_of_incremental(const RequestContext& context);

// `changes_of` makes a ConfigChange of each of a resource's entries.
template <class Request, class Response, class ChangesOf>
void alter(const RequestContext& context, const Request& request, Respond<Response> respond, EditKind kind,
           ChangesOf changes_of) {
  const auto run = pending_response(context.shard, std::move(respond));
  std::map<std::pair<std::int8_t, std::string>, int> named;
  for (const auto& resource : request.resources) ++named[{resource.resource_type, resource.resource_name}];
  std::map<std::size_t, PlannedEdit> edits;  // by place in the answer
  for (const auto& resource : request.resources) {
    int& times = named[{resource.resource_type, resource.resource_name}];
    if (times < 0) continue;  // answered
    auto& one = run->response.responses.emplace_back();
    one.resource_type = resource.resource_type;
    one.resource_name = resource.resource_name;
    const std::size_t place = run->response.responses.size() - 1;
    if (std::exchange(times, -1) > 1) {
      fail(run->response, place,
           {kafka::ErrorCode::kInvalidRequest, "The resource stands in the request twice."});
      continue;
    }
    std::vector<ConfigChange> changes;
    for (const auto& config : resource.configs) changes.push_back(changes_of(config));
    auto edit =
        plan_resource(context, resource.resource_type, resource.resource_name, std::move(changes), kind);
    if (!edit)
      fail(run->response, place, edit.error());
    else if (edit->command)
      edits.emplace(place, std::move(*edit));
  }
  for (auto& [place, edit] : edits) {
    run->add_part();
    carry_out(context.shard, std::move(edit), request.validate_only,
              [run, at = place](const AdminError& error) {
                fail(run->response, at, error);
                run->part_done();
              });
  }
  run->part_done();
}

}  // namespace kontiki::broker

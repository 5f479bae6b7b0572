// The routes of the administration under /api, one function for each file of this folder. src/console/openapi.json
// describes their answers.
#pragma once

#include "gateway/calls/routes.h"

#include <cstdint>
#include <vector>

namespace kontiki::gateway {

class History;

void add_cluster_routes(Routes& routes, History& history);
void add_topic_routes(Routes& routes);
void add_group_routes(Routes& routes, History& history);
void add_queue_history_route(Routes& routes, History& history);
void add_subscription_route(Routes& routes);
void add_security_routes(Routes& routes);
void add_client_routes(Routes& routes);
void add_mirror_routes(Routes& routes);
void add_queue_admin_routes(Routes& routes);
void add_schedule_routes(Routes& routes);
void add_letter_routes(Routes& routes);
void add_named_queue_routes(Routes& routes);
void add_ensure_routes(Routes& routes);
void add_job_routes(Routes& routes);
void add_batch_routes(Routes& routes);

// The field "settings" of a body. Durations and sizes may have units, as in `kontiki topic alter`.
SettingChanges settings_in(const JsonFields& fields);

// The messages of a topic that still wait, or its dead letters that are neither put back nor dropped. It asks once.
Task<std::int64_t> count_open(Client& client, bool is_delayed, const std::string& topic,
                              const Offsets& starts, const Offsets& ends);

inline json::array ids_json(const std::vector<std::int32_t>& ids) {
  return json::array(ids.begin(), ids.end());
}

}  // namespace kontiki::gateway

// The routes of Confluent's schema registry, and the parts of a request that they share. See docs/reference/schema-api.md.
#pragma once

#include "gateway/calls/names.h"
#include "gateway/calls/routes.h"
#include "kafka_client/schemas/schema_json.h"

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace kontiki::gateway {

void add_schema_id_routes(Routes& routes);
void add_subject_routes(Routes& routes);
void add_schema_setting_routes(Routes& routes);

// It checks the names and the values of `parameters` before `handler` runs.
void add_registry_route(Routes& routes, std::string_view method, std::string_view path, Effect effect,
                        std::string_view parameters, std::function<Task<Answer>(Call&)> handler);
bool registry_flag(const Call& call, std::string_view name);
// The part of a list of `size` items that `offset` and `limit` ask for: its start and its end.
std::pair<std::size_t, std::size_t> registry_range(const Call& call, std::size_t size);
Answer registry_list(const Call& call, const json::array& all);
json::array subjects_json(std::span<const SchemaVersion> versions);
std::string subject_prefix(const Call& call);

kafka_client::SchemaResolver resolver_for(Call& call);
Task<std::string> served_text(Call& call, const StoredSchema& stored);  // in the `format` that is asked for
Answer bare_schema(std::string text);

}  // namespace kontiki::gateway

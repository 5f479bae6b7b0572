// The questions that a broker asks a mirror's source, for the commands and the HTTP API alike. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/inspect_source.h"
#include "kafka_client/client.h"

#include <boost/json/object.hpp>

#include <string>
#include <string_view>

namespace kontiki::kafka_client {

using Inspection = kafka::InspectSourceResponse;

Task<Inspection> inspect_source(Client& client, const kafka::InspectSourceRequest& request,
                                std::string_view action);

bool is_blocked(const Inspection& inspection);
std::string_view verdict_of(const Inspection::Line& line);  // "ok", "warning" or "problem"
boost::json::object inspection_json(const Inspection& inspection);

}  // namespace kontiki::kafka_client

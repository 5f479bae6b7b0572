// Schemas and their settings in the JSON of Confluent's API, which backups use too. Pure. The functions that read set the error
// of their JsonFields.
#pragma once

#include "kafka_client/schemas/offers.h"
#include "records/json_fields.h"

#include <optional>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

std::optional<Uuid> parse_schema_guid(std::string_view text);

// Old Java clients fail on empty fields, so these leave them out.
boost::json::object schema_json(const StoredSchema& stored, std::string_view text);
boost::json::object schema_json(const FoundSchema& found, std::string_view text);
boost::json::object schema_config_json(const SchemaSettings& settings, std::string_view level_name);

// Without its subject. Rules are refused, since they may ask for encryption.
SchemaOffer schema_offer_in(const records::JsonFields& fields, std::string& error);
SchemaSettings schema_config_in(const records::JsonFields& fields, std::string_view level_name);
std::string schema_word_in(const records::JsonFields& fields,
                           std::string_view name);  // in capitals; empty if it is missing
// Adds a version as schema_json() writes it.
Outcome<> add_schema_json(const boost::json::value& version, SchemaSet& into);

}  // namespace kontiki::kafka_client

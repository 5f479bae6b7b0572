// A schema that a client offers to a subject: it is registered, looked up, or checked. Arguments outlive the Tasks.
#pragma once

#include "kafka_client/schemas/resolver.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

struct SchemaOffer {
  std::string subject = {};
  std::string type = {};
  std::string text = {};
  std::vector<SchemaReference> references = {};
  bool normalizes = false;
  std::int32_t id = StoredSchema::kNoId;
  std::int32_t version = 0;
};

Task<FoundSchema> register_schema(SchemaResolver& resolver, const SchemaOffer& offer);
Task<FoundSchema> look_up_schema(SchemaResolver& resolver, const SchemaOffer& offer, bool with_deleted);
// The reasons why it is incompatible with one version, or kLatest. With kAll, those for which a registration would fail.
Task<std::vector<std::string>> check_schema(SchemaResolver& resolver, const SchemaOffer& offer,
                                            std::int32_t version);

}  // namespace kontiki::kafka_client

// The parts that the dry runs of several routes share. A dry run answers with the effect of a change, and with the offsets
// that it has counted. The change accepts these offsets, and then takes nothing that has come since.
#pragma once

#include "gateway/admin/handlers.h"
#include "kafka_client/jobs/offset_ranges.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::gateway {

// Reads the field "ranges", which must not be empty. `error` is that of `fields`.
kafka_client::OffsetRanges ranges_in(const JsonFields& fields, std::string& error);
json::array ranges_json(const kafka_client::OffsetRanges& ranges);
// Reads a list with one offset for each partition.
std::vector<std::int64_t> offsets_in(const JsonFields& fields, std::string_view name);

// The dry run of a deletion. `sparing` is the check that force skips, and its refusal becomes the field "needs_force".
Task<json::object> deletion_preview(Task<> sparing, std::string warning);
// The effect of a change of a topic's settings. It fails if the change would break the order of keys.
Task<json::object> settings_effect(Client& client, const std::string& topic, const SettingChanges& changes);

}  // namespace kontiki::gateway

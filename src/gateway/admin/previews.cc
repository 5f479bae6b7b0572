#include "gateway/admin/previews.h"

#include "gateway/admin/warned.h"
#include "kafka_client/jobs/key_order.h"
#include "kafka_client/removal.h"

#include <utility>

namespace kontiki::gateway {

kafka_client::OffsetRanges ranges_in(const JsonFields& fields, std::string& error) {
  constexpr std::int64_t kLastMax = kafka_client::OffsetRange::kLastMax;
  kafka_client::OffsetRanges ranges;
  for (const json::value& one : fields.array("ranges")) {
    const JsonFields range(one, error);
    const auto partition = static_cast<std::int32_t>(range.number("partition", 0, INT32_MAX));
    const std::int64_t first = range.number("first", 0, kLastMax);
    ranges.push_back({partition, first, range.number("last", first, kLastMax)});
  }
  if (ranges.empty()) fields.reject("ranges", "at least one range, or left out");
  return ranges;
}

json::array ranges_json(const kafka_client::OffsetRanges& ranges) {
  json::array shown;
  for (const kafka_client::OffsetRange& range : ranges)
    shown.push_back(
        json::object{{"partition", range.partition}, {"first", range.first}, {"last", range.last}});
  return shown;
}

std::vector<std::int64_t> offsets_in(const JsonFields& fields, std::string_view name) {
  std::vector<std::int64_t> offsets;
  for (const json::value& one : fields.array(name)) {
    offsets.push_back(one.is_int64() ? one.get_int64() : -1);
    if (offsets.back() < 0) fields.reject(name, "a list with an offset for each partition");
  }
  return offsets;
}

Task<json::object> deletion_preview(Task<> sparing, std::string warning) {
  const Outcome<> spared = co_await attempt(sparing);
  json::object preview;
  if (!spared) preview["needs_force"] = spared.error().message;
  co_return warned(std::move(preview), warning);
}

Task<json::object> settings_effect(Client& client, const std::string& topic, const SettingChanges& changes) {
  std::string warning = co_await kafka_client::guard_key_order(client, topic, changes);
  const std::string of_delivery = co_await kafka_client::delivery_warning(client, topic, changes);
  kafka_client::append_sentence(warning, of_delivery);
  const std::string of_fifo = co_await kafka_client::fifo_warning(client, topic, changes);
  kafka_client::append_sentence(warning, of_fifo);
  const bool affects_retention = metadata::RemovalPreview::is_needed(changes);
  metadata::Removal removal{-1, -1};
  if (affects_retention) {
    const auto counting = preview_removal(client, topic, changes);
    const auto counted = co_await attempt(counting);
    removal = counted.value_or(removal);  // a partition without a leader stops no change
  }
  json::object effect{{"affects_retention", affects_retention},
                      {"removes_messages", number_json(removal.removed)},
                      {"compacts_messages", number_json(removal.compacted)}};
  co_return warned(std::move(effect), warning);
}

}  // namespace kontiki::gateway

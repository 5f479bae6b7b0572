#include "gateway/admin/queue_changes.h"

#include "kafka_client/jobs/key_order.h"
#include "kafka_client/jobs/queue_json.h"
#include "kafka_client/warnings.h"

#include <utility>

namespace kontiki::gateway {

std::string queue_change_fields() {
  return kafka_client::queue_rule_fields() + " partitions settings";
}

std::string new_queue_fields() {
  return "adopt replication_factor " + queue_change_fields();
}

Outcome<kafka_client::QueueChange> queue_change_in(const json::value& body) {
  std::string error;
  const JsonFields fields(body, error);
  kafka_client::QueueChange change{.rules = kafka_client::queue_rules_in(body.get_object(), fields)};
  if (body.get_object().contains("partitions"))
    change.partitions = static_cast<std::int32_t>(fields.number("partitions", 1, INT32_MAX));
  if (fields.has("settings")) change.settings = settings_in(fields);
  return check_body(error).transform([&] { return std::move(change); });
}

Outcome<kafka_client::NewQueue> new_queue_in(const json::value& body, std::string name) {
  auto change = queue_change_in(body);
  if (!change) return unexpected(std::move(change.error()));
  std::string error;
  const JsonFields fields(body, error);
  kafka_client::NewQueue wanted{.name = std::move(name), .change = std::move(*change)};
  wanted.adopts = fields.flag("adopt");
  if (fields.has("replication_factor"))
    wanted.replication_factor = static_cast<std::int16_t>(fields.number("replication_factor", 1, INT16_MAX));
  return check_body(error).transform([&] { return std::move(wanted); });
}

Task<ChangedQueue> make_queue(kafka_client::Client& client, const kafka_client::NewQueue& wanted) {
  ChangedQueue made;
  made.warning = co_await kafka_client::new_queue_warning(client, wanted);
  made.queue = co_await kafka_client::create_queue(client, wanted);
  co_return made;
}

Task<ChangedQueue> change_queue(kafka_client::Client& client, const std::string& name,
                                const kafka_client::QueueChange& change) {
  const SettingChanges settings = co_await kafka_client::settings_of(change);
  ChangedQueue changed;
  changed.warning = co_await kafka_client::guard_key_order(client, name, settings);
  const std::string of_fifo = co_await kafka_client::fifo_warning(client, name, settings);
  changed.warning += (changed.warning.empty() || of_fifo.empty() ? "" : " ") + of_fifo;
  changed.queue = co_await kafka_client::alter_queue(client, name, change);
  co_return changed;
}

}  // namespace kontiki::gateway

#include "kafka_client/jobs/unfinished_restore.h"

#include "kafka_client/settings.h"
#include "metadata/settings/unfinished_restore.h"

namespace kontiki::kafka_client {

Task<> refuse_unfinished_restore(Client& client, const std::string& topic, Code code) {
  const auto reading = read_settings(client, client.home(), SettingsOf::kTopic, topic);
  const auto settings = co_await attempt(reading);
  if (settings && metadata::has_loading_settings(values_of(*settings)))
    co_await refuse(code, metadata::unfinished_restore_refusal(topic));
}

}  // namespace kontiki::kafka_client

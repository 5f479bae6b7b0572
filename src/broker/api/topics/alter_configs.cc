// AlterConfigs (API key 33): replaces all settings of topics at once. Old tools use it; what a tool does not
// name goes back to its default, but for Kontiki's own settings.

#include "kafka/messages/alter_configs.h"

#include "broker/api/topics/alter_run.h"

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::AlterConfigsRequest request,
            Respond<kafka::AlterConfigsResponse> respond) {
  alter(context, request, std::move(respond), EditKind::kReplacement,
        [](const kafka::AlterConfigsRequest::Config& config) {
          return ConfigChange{config.name, config.value, static_cast<std::int8_t>(ConfigOperation::kSet)};
        });
}

}  // namespace kontiki::broker

// IncrementalAlterConfigs (API key 44): changes single settings of topics, groups and brokers.

#include "kafka/messages/incremental_alter_configs.h"

#include "broker/api/topics/alter_run.h"

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::IncrementalAlterConfigsRequest request,
            Respond<kafka::IncrementalAlterConfigsResponse> respond) {
  alter(context, request, std::move(respond), kind_of_incremental(context),
        [](const kafka::IncrementalAlterConfigsRequest::Config& config) {
          return ConfigChange{config.name, config.value, config.config_operation};
        });
}

}  // namespace kontiki::broker

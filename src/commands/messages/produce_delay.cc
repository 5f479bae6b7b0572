#include "commands/messages/produce_delay.h"

#include "cli/notice.h"
#include "cli/units.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/settings.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/settings/unfinished_restore.h"
#include "model/time_headers.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::commands {

void add_delay_flag(const cli::Syntax& command, ProduceOptions& options) {
  const auto take = [&options](const std::string& text) -> cli::Syntax::Taken {
    const auto ms = cli::parse_duration_ms(text, 1000);
    if (!ms) return unexpected(ms.error());
    if (*ms < 0) return unexpected("must not be negative");
    options.headers.emplace_back(kDeliveryDelayHeader, std::to_string(*ms));
    options.has_delay = true;
    return {};
  };
  command.on_value("--delay TIME", take,
                   "deliver each message so much later, such as 10m; needs a queue or delivery.topic");
  command.on_switch(
      "--no-keep-place",
      [&options](bool is_on) {
        if (is_on) options.headers.emplace_back(kKeepsPlaceHeader, "false");
      },
      "in an ordered queue, let later jobs of the key pass a delayed job");
}

Outcome<void> check_topic_delays(Io& io, const ProduceOptions& options) {
  const auto connected = Session::connect(options.brokers, io.err);
  if (!connected) return unexpected(connected.error());
  Session& session = **connected;
  kafka_client::Client& client = session.client();
  if (session.wait(kafka_client::find_queue(client, options.topic))) return {};
  const auto settings = session.wait(
      kafka_client::read_settings(client, client.home(), kafka_client::SettingsOf::kTopic, options.topic));
  if (!settings && settings.error().code == coro::Code::kForbidden) {
    cli::print_notice(
        io.err, "kontiki: topic '{}' is not a queue, so --delay works only if it has a delivery.topic\n",
        options.topic);
    return {};
  }
  if (!settings) return unexpected(session.failure(settings.error(), "read the settings of the topic"));
  const bool delays = std::ranges::any_of(*settings, [](const kafka_client::Setting& setting) {
    return (setting.name == metadata::kDeliveryTopic && !setting.value.value_or("").empty()) ||
           (setting.name == metadata::kQueueEnable && setting.value == "true");
  });
  if (delays) return {};
  if (metadata::has_loading_settings(kafka_client::values_of(*settings)))
    return failed(ExitCode::kUsage, metadata::unfinished_restore_refusal(options.topic));
  return failed(ExitCode::kUsage,
                fmt::format("--delay needs a queue, or a topic with delivery.topic, and '{0}' is neither; "
                            "`kontiki queue create {0} --adopt` makes it a queue",
                            options.topic));
}

}  // namespace kontiki::commands

#include "gateway/messages/delay.h"

#include "cli/units.h"
#include "gateway/cluster/clients.h"
#include "metadata/settings/unfinished_restore.h"
#include "model/time_headers.h"

#include <fmt/format.h>

namespace kontiki::gateway {

Outcome<Delay> delay_in(const std::string& text) {
  const auto ms = cli::parse_duration_ms(text);
  // A number alone could mean seconds or milliseconds.
  const bool lacks_unit = text.find_first_not_of("0123456789") == std::string::npos && text != "0";
  if (!ms || *ms < 0 || lacks_unit)
    return refuse(Code::kBadRequest,
                  fmt::format("delay must be a time with its unit, such as 500ms or 10m, not '{}'.", text));
  return Delay{std::to_string(*ms)};
}

std::vector<RecordHeader> Delay::headers() const {
  if (ms.empty()) return {};
  return {{kDeliveryDelayHeader, as_bytes(ms)}};
}

void Delay::add_to(NewRecord& record) const {
  for (const RecordHeader& header : headers()) record.add(header);
}

Task<Delay> delay_of(Call& call, const std::string& topic) {
  const auto text = call.parameter("delay");
  if (!text) co_return Delay();
  Delay delay = co_await delay_in(*text);
  const AppliedTopic applied = co_await applied_topic(*call.client, topic);
  const auto& settings = applied.settings;
  if (!settings)
    co_await refuse(Code::kUnavailable,
                    fmt::format("This broker does not know the topic '{}' yet. Try again.", topic));
  if (!settings->queue.rules && metadata::has_loading_settings(applied.configs))
    co_await refuse(Code::kBadRequest, metadata::unfinished_restore_refusal(topic));
  if (!settings->queue.rules && settings->queue.delivery_topic.empty())
    co_await refuse(Code::kBadRequest,
                    fmt::format("delay needs a queue, or a topic with delivery.topic, and '{}' is neither. "
                                "`kontiki queue create --adopt` makes it a queue.",
                                topic));
  co_return delay;
}

}  // namespace kontiki::gateway

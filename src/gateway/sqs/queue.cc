#include "gateway/sqs/queue.h"

#include "base/limits.h"
#include "gateway/sqs/xml.h"
#include "metadata/settings/sqs_configs.h"
#include "metadata/settings/topic_configs.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <utility>

namespace kontiki::gateway::sqs {
namespace {

constexpr std::size_t kTagsMax = 50;

}  // namespace

std::string_view Queue::setting(std::string_view setting_name) const {
  return metadata::readable_topic_config(configs, setting_name);
}

std::int64_t Queue::number(std::string_view setting_name) const {
  return whole_number_of(setting(setting_name)).value_or(0);
}

// ---- names ----------------------------------------------------------------------------------------------

std::string queue_arn(std::string_view region, std::string_view name) {
  return fmt::format("arn:aws:sqs:{}:{}:{}", region, kAccount, name);
}

Outcome<std::string> name_in_arn(std::string_view arn) {
  if (arn.starts_with("arn:") && std::ranges::count(arn, ':') == 5 && !arn.ends_with(':'))
    return std::string(arn.substr(arn.rfind(':') + 1));
  return invalid(fmt::format("{} is not the ARN of a queue, which is arn:aws:sqs:REGION:ACCOUNT:NAME.",
                             quoted_text(arn)));
}

std::string_view name_in_url(std::string_view url) {
  if (url.ends_with('/')) url.remove_suffix(1);
  return url.substr(url.rfind('/') + 1);
}

bool is_plain_name(std::string_view name) {
  return !name.empty() && name.size() <= 80 && std::ranges::all_of(name, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_';
  });
}

// ---- attributes -----------------------------------------------------------------------------------------

unexpected<Problem> wrong_value(std::string_view name, std::string_view value, std::string_view rule) {
  return fault(Fault::kInvalidAttributeValue,
               fmt::format("The attribute {} cannot be {}: {}.", name, quoted_text(value), rule));
}

// ---- tags -----------------------------------------------------------------------------------------------

json::object tags_of(const Queue& queue) {
  // Kafka's tools can give the setting any text.
  const auto stored = records::parse_json(queue.setting(metadata::kSqsTags));
  json::object tags;
  if (stored && stored->is_object())
    for (const auto& tag : stored->get_object())
      if (tag.value().is_string()) tags[tag.key()] = tag.value();
  return tags;
}

Outcome<std::string> tags_setting(const json::object& tags) {
  const auto fits = [](std::string_view text, std::ptrdiff_t characters_max) {
    const auto begins_character = [](char c) { return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U; };
    return is_xml_text(text) && std::ranges::count_if(text, begins_character) <= characters_max;
  };
  for (const auto& tag : tags)
    if (tag.key().empty() || !fits(tag.key(), 128) || !fits(tag.value().get_string(), 256))
      return invalid(
          fmt::format("The tag {} must have a key of 1 to 128 characters and a value of up to 256.",
                      quoted_text(tag.key())));
  std::string text = json::serialize(tags);
  if (tags.size() <= kTagsMax && text.size() <= limits::kMetadataTextBytesMax) return text;
  return invalid(fmt::format("A queue may have {} tags, of {} bytes together.", kTagsMax,
                             limits::kMetadataTextBytesMax));
}

}  // namespace kontiki::gateway::sqs

#include "kafka/dead_letter.h"

#include "base/utf8.h"
#include "kafka/job_headers.h"
#include "model/record_headers.h"
#include "model/topic_name.h"

#include <algorithm>
#include <charconv>
#include <limits>

namespace kontiki::kafka {
namespace {

struct DeadLetterStyle {
  std::string_view origin_prefix;  // before "topic", "partition" and "offset"
  std::string_view reason;
  std::string_view exception;  // used if there is no reason
  bool is_binary;              // numbers are big-endian integers, not text
};

constexpr DeadLetterStyle kDeadLetterStyles[] = {
    {kShareLetterPrefix, "__dlq.errors.message", "__dlq.errors.message", false},
    {"__connect.errors.", "__connect.errors.exception.message", "__connect.errors.exception.class.name",
     false},
    {"kafka_dlt-original-", "kafka_dlt-exception-message", "kafka_dlt-exception-fqcn", true},
    {"kafka_original-", "kafka_exception-message", "kafka_exception-fqcn", true},
};
constexpr std::size_t kReasonBytesMax = 200;
constexpr std::string_view kEarlierPrefix = "__dlq.errors.earlier.";
constexpr std::size_t kEarlierNameBytesMax = 100;  // room for a chain of eight letters

std::string_view header_value(const HeaderTexts& headers, std::string_view name, bool takes_first = false) {
  std::string_view found;
  for (const auto& [one, value] : headers)
    if (one == name && (found.empty() || !takes_first)) found = value.value_or("");
  return found;
}

std::int64_t header_number(std::string_view bytes, bool is_binary) {
  std::int64_t number = 0;
  if (is_binary) {
    for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
    return bytes.size() == 4 || bytes.size() == 8 ? number : -1;
  }
  const auto [end, error] = std::from_chars(bytes.data(), bytes.data() + bytes.size(), number);
  return error == std::errc{} && end == bytes.data() + bytes.size() ? number : -1;
}

std::string short_reason(std::string_view text) {
  const std::string_view reason = utf8_head(text.substr(0, text.find_first_of("\r\n")), kReasonBytesMax);
  return std::string(is_utf8(reason) ? reason : "(not text)");
}

std::string first_topic_in(const HeaderTexts& headers) {
  std::string topic;
  for (auto name = as_earlier_header("__dlq.errors.topic"); name; name = as_earlier_header(*name)) {
    const std::string_view found = header_value(headers, *name);
    if (!is_valid_topic_name(found)) break;
    topic = found;
  }
  return topic;
}

// A letter that was sent back into its dead-letter topic also has the headers of that redrive.
bool is_of_pointer(std::string_view name) {
  return (is_dead_letter_header(name) && !name.starts_with(kEarlierPrefix)) || name == kRedrivesHeader ||
         name == kRedriveGroupHeader;
}

}  // namespace

DeadLetter read_dead_letter(const HeaderTexts& headers, bool has_content) {
  DeadLetter letter;
  for (const DeadLetterStyle& style : kDeadLetterStyles) {
    // Spring appends its headers at each retry topic, so the first ones name the origin.
    const auto origin = [&](const char* field) {
      return header_value(headers, std::string(style.origin_prefix) + field, style.is_binary);
    };
    if (!is_valid_topic_name(origin("topic"))) continue;
    const std::int64_t partition = header_number(origin("partition"), style.is_binary);
    letter.topic = origin("topic");
    if (partition >= 0 && partition <= std::numeric_limits<std::int32_t>::max())
      letter.partition = static_cast<std::int32_t>(partition);
    letter.offset = std::clamp<std::int64_t>(header_number(origin("offset"), style.is_binary), -1,
                                             std::numeric_limits<std::int64_t>::max() - 1);
    if (const std::string_view id = header_value(headers, kLetterTopicIdHeader); !id.empty())
      letter.topic_id = Uuid::parse(id).value_or(Uuid{});
    const std::string_view reason = header_value(headers, style.reason);
    letter.reason = letter.cause =
        short_reason(reason.empty() ? header_value(headers, style.exception) : reason);
    if (style.origin_prefix == kShareLetterPrefix) {
      letter.group = origin("group");
      const std::string own = short_reason(header_value(headers, kLetterReasonHeader));
      if (!own.empty()) letter.reason = own;
      letter.output = header_value(headers, kLetterOutputHeader);
      letter.first_topic = first_topic_in(headers);
    }
    letter.redrives = std::max<std::int64_t>(header_number(header_value(headers, kRedrivesHeader), false), 0);
    letter.is_pointer =
        style.origin_prefix == kShareLetterPrefix && !has_content &&
        std::ranges::all_of(headers, [](const auto& header) { return is_of_pointer(header.first); });
    break;
  }
  return letter;
}

DeadLetter read_dead_letter(const RecordBatchView::Record& record) {
  HeaderTexts headers;
  for_each_header(record, [&](const RecordHeader& header) {
    headers.emplace_back(header.name, header.value.transform(as_text));
  });
  return read_dead_letter(headers, record.key || record.value);
}

bool is_letter_of_other_topic(const RecordBatchView::Record& record, std::string_view topic) {
  const auto header = last_header(record, kLetterTopicHeader);
  return header && as_text(header->value.value_or(Bytes())) != topic;
}

bool is_dead_letter_header(std::string_view name) {
  return name.starts_with("kafka_dlt-") || name.starts_with("kafka_exception-") ||
         std::ranges::any_of(kDeadLetterStyles, [&](const DeadLetterStyle& style) {
           return name.starts_with(style.origin_prefix);
         });
}

std::optional<std::string> as_earlier_header(std::string_view name) {
  if (name.size() > kEarlierNameBytesMax) return std::nullopt;
  return std::string(kEarlierPrefix).append(name.substr(kShareLetterPrefix.size()));
}

std::optional<std::string> from_earlier_header(std::string_view name) {
  if (!name.starts_with(kEarlierPrefix)) return std::nullopt;
  return std::string(kShareLetterPrefix).append(name.substr(kEarlierPrefix.size()));
}

std::string redrive_group(std::string_view topic) {
  return std::string(kRedriveGroupPrefix).append(topic);
}

}  // namespace kontiki::kafka

#include "gateway/sqs/message.h"

#include "gateway/sqs/xml.h"
#include "kafka/dead_letter.h"
#include "kafka/job_headers.h"
#include "metadata/settings/sqs_configs.h"
#include "model/job_batch_headers.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>

namespace kontiki::gateway::sqs {
namespace {

// No attribute's name begins with "AWS.".
constexpr std::string_view kIdHeader = "AWS.MessageId";
constexpr std::string_view kTraceHeader = "AWS.TraceHeader";
constexpr std::string_view kTypePrefix = "AWS.Type.";         // of an attribute that is not a plain String
constexpr std::string_view kEscapePrefix = "AWS.Attribute.";  // before a name that brokers would act on
constexpr std::string_view kDueHeader = "x-opt-delivery-time";
constexpr std::string_view kTraceAttribute = "AWSTraceHeader";
constexpr std::size_t kAttributesMax = 10;
constexpr std::size_t kTraceBytesMax = 4096;
constexpr std::size_t kAttributeNameBytesMax = 256;  // also of its type

bool is_read_by_brokers(std::string_view name) {
  return name == "ttl" || name.starts_with("x-opt-") || name.starts_with("__dlq.") ||
         name == kReturnedHeader || kafka::is_dead_letter_header(name);
}

bool is_message_attribute_name(std::string_view name) {
  std::string small(name.substr(0, 7));
  for (char& c : small) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  const auto is_allowed = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.';
  };
  return !name.empty() && name.size() <= kAttributeNameBytesMax && std::ranges::all_of(name, is_allowed) &&
         !name.starts_with('.') && !name.ends_with('.') && !name.contains("..") &&
         !small.starts_with("aws.") && !small.starts_with("amazon.");
}

std::string_view base_type(std::string_view type) {
  return type.substr(0, type.find('.'));
}

bool is_decimal(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() && std::isfinite(number);
}

bool is_sound(const Attribute& attribute) {
  if (attribute.value.empty() || attribute.type.size() > kAttributeNameBytesMax ||
      !is_xml_text(attribute.type))
    return false;
  const std::string_view type = base_type(attribute.type);
  return type == "Binary" || (type == "String" && is_xml_text(attribute.value)) ||
         (type == "Number" && is_decimal(attribute.value));
}

std::string uuid_text(std::string bytes, unsigned version) {
  bytes[6] = static_cast<char>((static_cast<unsigned char>(bytes[6]) & 0x0FU) | version << 4U);
  bytes[8] = static_cast<char>((static_cast<unsigned char>(bytes[8]) & 0x3FU) | 0x80U);
  std::string text = sasl::to_hex(bytes);
  for (const std::size_t at : {8U, 13U, 18U, 23U}) text.insert(at, 1, '-');
  return text;
}

// None if it is no UUID of version 7.
std::optional<std::int64_t> time_in_uuid(std::string_view id) {
  const auto is_digit = [](char c) { return std::isxdigit(static_cast<unsigned char>(c)) != 0; };
  if (id.size() != 36 || std::ranges::count_if(id, is_digit) != 32 || id[14] != '7') return std::nullopt;
  for (const std::size_t at : {8U, 13U, 18U, 23U})
    if (id[at] != '-') return std::nullopt;
  return std::stoll(fmt::format("{}{}", id.substr(0, 8), id.substr(9, 4)), nullptr, 16);
}

// ---- sending --------------------------------------------------------------------------------------------

Outcome<Attributes> read_attributes(const json::object& given) {
  if (given.size() > kAttributesMax)
    return invalid(fmt::format("A message may have {} attributes, not {}.", kAttributesMax, given.size()));
  Attributes attributes;
  for (const auto& entry : given) {
    if (!is_message_attribute_name(entry.key()))
      return invalid(
          fmt::format("The attribute {} needs a name of up to 256 letters, digits, '-', '_' and single "
                      "inner dots, which begins with neither 'AWS.' nor 'Amazon.'.",
                      quoted_text(entry.key())));
    const json::object& fields = entry.value().get_object();
    Attribute& attribute = attributes[entry.key()];
    attribute.type = text_in(fields, "DataType").value_or("");
    const bool is_binary = base_type(attribute.type) == "Binary";
    const std::string_view text = text_in(fields, is_binary ? "BinaryValue" : "StringValue").value_or("");
    attribute.value = is_binary ? sasl::from_base64(text).value_or("") : std::string(text);
    const bool has_more = !text_in(fields, is_binary ? "StringValue" : "BinaryValue").value_or("").empty() ||
                          !list_in(fields, "StringListValues").empty() ||
                          !list_in(fields, "BinaryListValues").empty();
    if (has_more || !is_sound(attribute))
      return invalid(
          fmt::format("The attribute {} needs the DataType String, Number or Binary, and one value of "
                      "that type which is not empty.",
                      quoted_text(entry.key())));
  }
  return attributes;
}

Outcome<> add_attributes(const json::object& entry, std::string_view trace, NewMessage& message) {
  const auto attributes = read_attributes(map_in(entry, "MessageAttributes"));
  const auto of_system = read_attributes(map_in(entry, "MessageSystemAttributes"));
  if (!attributes || !of_system) return unexpected(attributes ? of_system.error() : attributes.error());
  for (const auto& [name, attribute] : *attributes) {
    message.bytes += name.size() + attribute.type.size() + attribute.value.size();
    message.headers.emplace_back(fmt::format("{}{}", is_read_by_brokers(name) ? kEscapePrefix : "", name),
                                 attribute.value);
    if (attribute.type != "String")
      message.headers.emplace_back(fmt::format("{}{}", kTypePrefix, name), attribute.type);
  }
  for (const auto& [name, attribute] : *of_system) {
    if (name != kTraceAttribute || attribute.type != "String" || attribute.value.size() > kTraceBytesMax)
      return invalid(
          "The only system attribute of a message is AWSTraceHeader, a String of up to 4096 bytes.");
    trace = attribute.value;
  }
  if (trace.size() > kTraceBytesMax)
    return invalid(
        fmt::format("The header X-Amzn-Trace-Id may have {} bytes, not {}.", kTraceBytesMax, trace.size()));
  if (!trace.empty()) message.headers.emplace_back(kTraceHeader, trace);
  if (!attributes->empty()) message.answer["MD5OfMessageAttributes"] = md5_of(*attributes);
  if (!of_system->empty()) message.answer["MD5OfMessageSystemAttributes"] = md5_of(*of_system);
  return {};
}

bool is_token(std::string_view text) {
  return !text.empty() && text.size() <= 128 &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

Outcome<> add_group_and_id(const json::object& entry, const Queue& queue, NewMessage& message) {
  message.group = text_in(entry, "MessageGroupId");
  const auto given = text_in(entry, "MessageDeduplicationId");
  if (Outcome<> checked = check_group_and_id(entry, queue); !checked) return checked;
  if (!given && !queue.is_fifo()) return {};
  std::string id =
      given ? std::string(*given) : sasl::to_hex(sasl::hash(ScramMechanism::kSha256, message.body));
  if (queue.setting(metadata::kSqsScope) == "messageGroup")
    id = fmt::format("{} {}", message.group.value_or(""), id);
  message.headers.emplace_back(kafka::kUniqueIdHeader, std::move(id));
  return {};
}

Outcome<> add_delay(const json::object& entry, const Queue& queue, std::int64_t now_ms, NewMessage& message) {
  const auto given = number_in(entry, "DelaySeconds", 0, 900);
  if (!given) return unexpected(given.error());
  if (queue.is_fifo() && given->value_or(0) > 0)
    return invalid("A message for a FIFO queue has no DelaySeconds of its own. Set the queue's attribute.");
  const std::int64_t delay_s = *given && !queue.is_fifo() ? **given : queue.number(metadata::kSqsDelay);
  if (delay_s > 0) message.headers.emplace_back(kDueHeader, std::to_string(now_ms + 1000 * delay_s));
  return {};
}

// ---- receiving ------------------------------------------------------------------------------------------

using HeaderValues = std::map<std::string_view, std::string_view>;  // the last of each name

std::string_view value_named(const HeaderValues& headers, std::string_view name) {
  const auto found = headers.find(name);
  return found == headers.end() ? std::string_view() : found->second;
}

bool asks_for(const json::array& patterns, std::string_view name) {
  return std::ranges::any_of(patterns, [&](const json::value& value) {
    const std::string_view pattern = value.get_string();
    return pattern == name || pattern == "All" || pattern == "*" ||
           (pattern.ends_with(".*") && name.starts_with(pattern.substr(0, pattern.size() - 2)));
  });
}

Attributes attributes_in(const HeaderValues& headers, const json::array& patterns) {
  Attributes attributes;
  for (const auto& [header, value] : headers) {
    const std::string_view name = header.substr(header.starts_with(kEscapePrefix) ? kEscapePrefix.size() : 0);
    if (value.empty() || is_read_by_brokers(header) || !is_message_attribute_name(name) ||
        !asks_for(patterns, name))
      continue;
    Attribute attribute{std::string(value_named(headers, fmt::format("{}{}", kTypePrefix, name))),
                        std::string(value)};
    if (!is_sound(attribute)) attribute.type = is_xml_text(value) ? "String" : "Binary";
    attributes[std::string(name)] = std::move(attribute);
  }
  return attributes;
}

json::object attributes_json(const Attributes& attributes) {
  json::object all;
  for (const auto& [name, attribute] : attributes) {
    json::object& one = all[name].emplace_object();
    one["DataType"] = attribute.type;
    if (base_type(attribute.type) == "Binary")
      one["BinaryValue"] = sasl::to_base64(attribute.value);
    else
      one["StringValue"] = attribute.value;
  }
  return all;
}

json::object system_attributes(const records::RecordView& record, const HeaderValues& headers,
                               std::string_view message_id, std::int64_t deliveries,
                               const Reception& reception) {
  json::object all;
  const auto add = [&](std::string_view name, std::string_view value) {
    if (asks_for_system_attribute(reception.arguments, name) && !value.empty())
      all[name] = is_xml_text(value) ? std::string(value) : sasl::to_base64(value);
  };
  // A dead letter has a new timestamp, and counts on.
  const std::int64_t sent_ms = time_in_uuid(value_named(headers, kIdHeader)).value_or(record.timestamp_ms);
  const auto before = whole_number_of(value_named(headers, "__dlq.errors.delivery.count"));
  const std::int64_t receives = deliveries + std::clamp<std::int64_t>(before.value_or(0), 0, INT16_MAX);
  add("SenderId", kAccount);
  add("SentTimestamp", std::to_string(sent_ms));
  add("ApproximateReceiveCount", std::to_string(receives));
  // The send is the best estimate of a first receive that no history has any more.
  add(kFirstReceive, std::to_string(receives == 1 ? reception.now_ms : reception.first_ms.value_or(sent_ms)));
  add("MessageGroupId", record.key.value_or(""));
  add(kTraceAttribute, value_named(headers, kTraceHeader));
  const std::string_view origin = value_named(headers, "__dlq.errors.topic");
  std::string_view id = value_named(headers, kafka::kUniqueIdHeader);
  if (reception.queue.setting(metadata::kSqsScope) == "messageGroup") id.remove_prefix(id.find(' ') + 1);
  // The origin may still know the first id, and would drop a letter that a program sends back with it.
  if (!origin.empty() && (!id.empty() || reception.queue.is_fifo())) id = message_id;
  add("MessageDeduplicationId", id);
  if (reception.queue.is_fifo()) add("SequenceNumber", sequence_number(record.offset));
  if (!origin.empty()) add("DeadLetterQueueSourceArn", queue_arn(reception.region, origin));
  return all;
}

}  // namespace

bool asks_for_system_attribute(const json::object& arguments, std::string_view name) {
  return asks_for(list_in(arguments, "AttributeNames"), name) ||
         asks_for(list_in(arguments, "MessageSystemAttributeNames"), name);
}

std::string md5_of(const Attributes& attributes) {
  std::string bytes;
  const auto add = [&](std::string_view text) {
    for (const unsigned shift : {24U, 16U, 8U, 0U}) bytes += static_cast<char>(text.size() >> shift);
    bytes += text;
  };
  for (const auto& [name, attribute] : attributes) {
    add(name);
    add(attribute.type);
    bytes += base_type(attribute.type) == "Binary" ? '\2' : '\1';
    add(attribute.value);
  }
  return sasl::to_hex(sasl::md5(bytes));
}

std::string new_uuid(std::int64_t now_ms) {
  std::string bytes = sasl::random_bytes(16);
  for (std::size_t i = 0; i < 6; ++i) bytes[i] = static_cast<char>(now_ms >> (40 - 8 * i));
  return uuid_text(std::move(bytes), 7);
}

std::string sequence_number(std::int64_t offset) {
  return fmt::format("1{:019}", offset);
}

Outcome<> check_group_and_id(const json::object& entry, const Queue& queue) {
  const auto group = text_in(entry, "MessageGroupId");
  const auto id = text_in(entry, "MessageDeduplicationId");
  if (!is_token(group.value_or("-")) || !is_token(id.value_or("-")))
    return invalid(
        "MessageGroupId and MessageDeduplicationId have 1 to 128 characters of ASCII, without blanks.");
  if (queue.is_fifo() && !group)
    return fault(Fault::kMissingParameter, "A message for a FIFO queue must have a MessageGroupId.");
  if (id && !queue.rules.drops_repeats())
    return invalid("This queue takes repeats, so it takes no MessageDeduplicationId. Use a FIFO queue.");
  if (!id && queue.is_fifo() && queue.setting(metadata::kSqsByContent) != "true")
    return invalid("Give a MessageDeduplicationId, or set the queue's attribute ContentBasedDeduplication.");
  return {};
}

Outcome<NewMessage> read_message(const json::object& entry, const Queue& queue, std::int64_t now_ms,
                                 std::string_view trace) {
  NewMessage message{.body = text_in(entry, "MessageBody").value_or("")};
  if (message.body.empty()) return fault(Fault::kMissingParameter, "The MessageBody must not be empty.");
  if (!is_xml_text(message.body))
    return fault(
        Fault::kInvalidMessageContents,
        "The MessageBody must be UTF-8, without control characters other than tab and line ends. Send "
        "other bytes as base64.");
  message.bytes = message.body.size();
  Outcome<> outcome = add_attributes(entry, trace, message);
  if (outcome) outcome = add_group_and_id(entry, queue, message);
  if (outcome) outcome = add_delay(entry, queue, now_ms, message);
  if (!outcome) return unexpected(outcome.error());
  if (const std::int64_t most = queue.number(metadata::kSqsMessageBytes);
      std::cmp_greater(message.bytes, most))
    return invalid(
        fmt::format("The message has {} bytes with its attributes, and the queue's MaximumMessageSize "
                    "is {}.",
                    message.bytes, most));
  message.answer["MessageId"] = message.headers.emplace_back(kIdHeader, new_uuid(now_ms)).second;
  message.answer["MD5OfMessageBody"] = sasl::to_hex(sasl::md5(message.body));
  return message;
}

json::object message_json(const records::RecordView& record, std::int64_t deliveries,
                          const Reception& reception) {
  HeaderValues headers;
  for (const auto& [name, value] : record.headers) headers[name] = value.value_or("");
  Attributes attributes = attributes_in(headers, list_in(reception.arguments, "MessageAttributeNames"));
  std::string_view body = record.value.value_or("");
  std::string encoded;
  if (!is_xml_text(body)) {
    body = encoded = sasl::to_base64(body);
    attributes["contentTransferEncoding"] = {"String", "base64"};
  }
  std::string id(value_named(headers, kIdHeader));
  if (!time_in_uuid(id))
    id = uuid_text(sasl::md5(fmt::format("{} {} {}", reception.queue.topic->topic_id.text(), record.partition,
                                         record.offset)),
                   3);
  json::object message{{"MessageId", id}, {"MD5OfBody", sasl::to_hex(sasl::md5(body))}};
  message["Body"] = body;
  if (json::object of_system = system_attributes(record, headers, id, deliveries, reception);
      !of_system.empty())
    message["Attributes"] = std::move(of_system);
  if (attributes.empty()) return message;
  message["MD5OfMessageAttributes"] = md5_of(attributes);
  message["MessageAttributes"] = attributes_json(attributes);
  return message;
}

}  // namespace kontiki::gateway::sqs

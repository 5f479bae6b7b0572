#include "gateway/messages/job_json.h"

#include "base/utf8.h"
#include "gateway/calls/json_text.h"
#include "kafka_client/jobs/job_batch_fields.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>

namespace kontiki::gateway {
namespace {

// The vector type gives vector instructions at every level of optimisation. Bytes above 127 are negative.
bool is_plain_ascii(std::string_view bytes) {
  using Block [[gnu::vector_size(16)]] = signed char;
  for (; bytes.size() >= sizeof(Block); bytes.remove_prefix(sizeof(Block))) {
    Block block;
    std::memcpy(&block, bytes.data(), sizeof(block));
    const auto others =
        std::bit_cast<std::array<std::uint64_t, 2>>((block < ' ') | (block == '"') | (block == '\\'));
    if ((others[0] | others[1]) != 0) return false;
  }
  return std::ranges::none_of(bytes, [](char byte) { return byte < ' ' || byte == '"' || byte == '\\'; });
}

// `name` has no quotes yet. Bytes that are no UTF-8 become the field NAME_base64.
void append_bytes_field(std::string& text, std::string_view name,
                        const std::optional<std::string_view>& bytes) {
  text.append(1, '"').append(name);
  if (!bytes)
    text.append("\":null");
  else if (is_plain_ascii(*bytes))
    text.append("\":\"").append(*bytes).append(1, '"');
  else if (is_utf8(*bytes))
    append_json_string(text.append("\":"), *bytes);
  else
    text.append("_base64\":\"").append(sasl::to_base64(*bytes)).append(1, '"');
}

void append_number_field(std::string& text, std::string_view start, std::int64_t number) {
  const fmt::format_int digits(number);
  text.append(start).append(digits.data(), digits.size());
}

}  // namespace

void append_job_json(std::string& text, const kafka_client::Job& job) {
  const records::RecordView& record = job.record;
  append_bytes_field(text.append(1, '{'), "topic", record.topic);
  append_number_field(text, ",\"partition\":", record.partition);
  append_number_field(text, ",\"offset\":", record.offset);
  append_number_field(text, ",\"timestamp_ms\":", record.timestamp_ms);
  append_bytes_field(text.append(1, ','), "key", record.key);
  append_bytes_field(text.append(1, ','), "value", record.value);
  text.append(",\"headers\":[");
  const char* separator = "{";
  for (const auto& [name, value] : record.headers) {
    text.append(std::exchange(separator, ",{"));
    if (!is_utf8(name)) {
      append_bytes_field(text, "name", as_utf8(std::string(name)));
      text += ',';
    }
    append_bytes_field(text, "name", name);
    append_bytes_field(text.append(1, ','), "value", value);
    text += '}';
  }
  append_number_field(text, "],\"delivery_count\":", job.receipt.deliveries);
  if (job.is_last_try) text.append(*job.is_last_try ? R"(,"is_last_try":true)" : R"(,"is_last_try":false)");
  if (job.is_suspect) text.append(*job.is_suspect ? R"(,"is_suspect":true)" : R"(,"is_suspect":false)");
  if (job.has_steps) text.append(R"(,"has_steps":true)");
  if (job.priority) append_bytes_field(text.append(1, ','), "priority", priority_name(*job.priority));
  const JobBatchFields fields = kafka_client::batch_fields_of_job(record.headers, record.topic);
  if (fields.batch) append_bytes_field(text.append(1, ','), "batch", fields.batch);
  if (fields.after) append_bytes_field(text.append(1, ','), "after", fields.after);
  if (fields.when) append_bytes_field(text.append(1, ','), "when", fields.when);
  job.receipt.append_to(text.append(",\"receipt\":\""));
  text.append("\"}");
}

}  // namespace kontiki::gateway

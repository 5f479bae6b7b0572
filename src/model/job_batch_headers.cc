#include "model/job_batch_headers.h"

#include "base/fnv.h"
#include "base/utf8.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <utility>

namespace kontiki {
namespace {

constexpr std::array<std::string_view, 3> kWhenTexts{"accepted", "failed", "ended"};

}  // namespace

std::optional<When> parse_when(std::string_view text) {
  for (const When when : {When::kAccepted, When::kFailed, When::kEnded})
    if (when_text(when) == text) return when;
  return std::nullopt;
}

std::string_view when_text(When when) {
  return kWhenTexts.at(std::to_underlying(when));
}

bool is_batch_name(std::string_view name) {
  return !name.empty() && name.size() <= kBatchNameBytesMax && is_utf8(name);
}

bool is_step_of(std::string_view flow, std::string_view batch) {
  return batch.size() > flow.size() + 1 && batch.starts_with(flow) && batch[flow.size()] == '/' &&
         batch.find_first_not_of("0123456789", flow.size() + 1) == std::string_view::npos;
}

std::string_view flow_of_step(std::string_view batch) {
  const std::string_view flow = batch.substr(0, batch.rfind('/'));
  return is_step_of(flow, batch) ? flow : std::string_view();
}

JobBatchFields JobBatchFields::of(const RecordBatchView::Record& record) {
  JobBatchFields fields;
  for_each_header(record, [&fields](const RecordHeader& header) {
    const std::string_view value = as_text(header.value.value_or(Bytes()));
    if (header.name == kBatchHeader) fields.batch = value;
    if (header.name == kAfterHeader) fields.after = value;
    if (header.name == kWhenHeader) fields.when = value;
    if (header.name == kMayBeEmptyHeader) fields.may_be_empty = value == "true";
  });
  return fields;
}

std::optional<std::string> JobBatchFields::mistake(bool has_delay, std::string_view prefix) const {
  for (const auto& [field, name] : {std::pair("batch", batch), std::pair("after", after)})
    if (name && !is_batch_name(*name))
      return fmt::format("{}{} must be the name of a batch, with 1 to {} bytes of UTF-8", prefix, field,
                         kBatchNameBytesMax);
  if (when && !parse_when(*when)) return fmt::format("{}when must be {}", prefix, kWhenForms);
  if (when && !after) return fmt::format("{0}when needs {0}after, which names the batch to follow", prefix);
  if (after && after == batch)
    return fmt::format("{0}after and {0}batch name the same batch, so the job would wait for itself", prefix);
  if (after && has_delay)
    return fmt::format("a job with {}after cannot have a delay: let it snooze, or add a delayed job", prefix);
  if (batch && when == when_text(When::kFailed))
    return fmt::format(
        "a job with {0}when \"failed\" cannot have {0}batch, because it is cancelled if no member fails",
        prefix);
  return std::nullopt;
}

std::string JobBatchFields::returned_mark(Offset earlier) const {
  const std::string names =
      fmt::format("{} {}{}", batch.value_or("").size(), batch.value_or(""), after.value_or(""));
  return fmt::format("{} {:x}", earlier.value, fnv1a(as_bytes(names)));
}

std::optional<Offset> JobBatchFields::offset_in_mark(std::string_view mark) const {
  std::int64_t number = -1;
  std::from_chars(mark.data(), mark.data() + mark.size(), number);
  if (number < 0 || returned_mark(Offset(number)) != mark) return std::nullopt;
  return Offset(number);
}

}  // namespace kontiki

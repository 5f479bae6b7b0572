#include "kafka_client/steps/parent_link.h"

#include "base/utf8.h"
#include "model/topic_name.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace kontiki::kafka_client {

std::string ParentLink::text() const {
  return fmt::format("{} {} {} {} {}", queue, partition, offset, index, step);
}

std::optional<ParentLink> ParentLink::parse(std::string_view text) {
  std::string_view rest = text;
  const auto next_word = [&rest] {
    const std::string_view word = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(word.size() + 1, rest.size()));
    return word;
  };
  const auto read = [&next_word](auto& number) {
    const std::string_view digits = next_word();
    return std::from_chars(digits.data(), digits.data() + digits.size(), number).ec == std::errc() &&
           number >= 0;
  };
  ParentLink link{.queue = std::string(next_word())};
  if (!read(link.partition) || !read(link.offset) || !read(link.index)) return std::nullopt;
  link.step = rest;
  const bool is_sound =
      is_valid_topic_name(link.queue) && !rest.empty() && is_utf8(rest) && link.text() == text;
  return is_sound ? std::optional(std::move(link)) : std::nullopt;
}

std::optional<ParentLink> parent_of(const kafka::ListJobsResponse::Job& job) {
  for (const auto& header : job.headers)
    if (header.value && header.name.text() == kParentHeader) return ParentLink::parse(header.value->text());
  return std::nullopt;
}

}  // namespace kontiki::kafka_client

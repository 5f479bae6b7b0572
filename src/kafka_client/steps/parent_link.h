// ParentLink: the header by which a child job names its parent, for people. No broker obeys it. A value.
#pragma once

#include "kafka/messages/list_jobs.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

inline constexpr std::string_view kParentHeader = "x-opt-parent";

struct ParentLink {
  std::string queue = {};
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  // The child has this place in the call with the name `step`.
  std::int32_t index = 0;
  std::string step = {};

  // The five fields, with blanks between them.
  std::string text() const;
  static std::optional<ParentLink> parse(std::string_view text);
  friend bool operator==(const ParentLink&, const ParentLink&) = default;
};

std::optional<ParentLink> parent_of(const kafka::ListJobsResponse::Job& job);

}  // namespace kontiki::kafka_client

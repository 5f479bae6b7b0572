// Checklist: the things that a promotion would bring, its warnings, and the reasons to refuse it. A value.
#pragma once

#include "kafka/messages/inspect_source.h"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::mirror {

class Checklist {
 public:
  static constexpr std::size_t kLinesMax = 10'000;  // of each verdict; further ones are only counted

  // `kind` is one word, such as "schedule". `name` may be empty. `sentences` name the thing again, and say what to do.
  void brings(std::string_view kind, std::string_view name, std::string_view sentences);
  void warns(std::string_view kind, std::string_view name, std::string_view sentences);
  // For anything that would lose or skip a message.
  void blocks(std::string_view kind, std::string_view name, std::string_view sentences);

  std::optional<std::string> refusal() const;  // none if nothing blocks
  kafka::InspectSourceResponse response() const;

 private:
  using Line = kafka::InspectSourceResponse::Line;
  void add(std::int8_t verdict, std::string_view kind, std::string_view name, std::string_view sentences);

  std::array<std::vector<Line>, 3> lines_;  // by verdict
  std::int64_t omitted_ = 0;
};

}  // namespace kontiki::mirror

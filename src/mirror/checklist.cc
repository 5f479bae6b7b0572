#include "mirror/checklist.h"

#include "base/utf8.h"

#include <fmt/format.h>

namespace kontiki::mirror {

void Checklist::add(std::int8_t verdict, std::string_view kind, std::string_view name,
                    std::string_view sentences) {
  constexpr std::size_t kLineBytesMax = 1500;
  std::vector<Line>& lines = lines_.at(static_cast<std::size_t>(verdict));
  if (lines.size() == kLinesMax)
    ++omitted_;
  else
    lines.push_back(
        {verdict, std::string(kind), short_text(name, kLineBytesMax), short_text(sentences, kLineBytesMax)});
}

void Checklist::brings(std::string_view kind, std::string_view name, std::string_view sentences) {
  add(Line::kBrings, kind, name, sentences);
}

void Checklist::warns(std::string_view kind, std::string_view name, std::string_view sentences) {
  add(Line::kWarns, kind, name, sentences);
}

void Checklist::blocks(std::string_view kind, std::string_view name, std::string_view sentences) {
  add(Line::kBlocks, kind, name, sentences);
}

std::optional<std::string> Checklist::refusal() const {
  const std::vector<Line>& reasons = lines_[Line::kBlocks];
  if (reasons.empty()) return std::nullopt;
  if (reasons.size() == 1) return reasons.front().message;
  return fmt::format("{} `kontiki mirror check` lists all {} reasons.", reasons.front().message,
                     reasons.size());
}

kafka::InspectSourceResponse Checklist::response() const {
  kafka::InspectSourceResponse all{.omitted_lines = omitted_};
  for (const std::vector<Line>& lines : lines_) all.lines.insert(all.lines.end(), lines.begin(), lines.end());
  return all;
}

}  // namespace kontiki::mirror

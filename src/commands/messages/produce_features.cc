#include "commands/messages/produce_features.h"

#include "kafka/first_place.h"
#include "kafka/job_headers.h"

#include <fmt/format.h>

#include <random>

namespace kontiki::commands {

std::optional<std::string> FirstUses::objection_to(metadata::QueueFeature feature) const {
  return metadata::check_first_use(rules_, partitions_, feature, level_);
}

std::optional<std::string> FirstUses::objection_to(std::string_view header, std::string_view value) const {
  if (header == kTriesHeader) return metadata::check_own_tries(rules_, own_limit_in(value).value_or(0));
  if (header == kPriorityHeader && !parse_priority(value))
    return fmt::format("the header {} must be {}", kPriorityHeader, kPriorityForms);
  const auto feature = metadata::feature_asked_by(header, value);
  return feature ? objection_to(*feature) : std::nullopt;
}

// The queue has one partition, so the later records wait behind these.
void FirstUses::ask(RecordView& record) {
  for (const auto& [name, value] : record.headers)
    if (name == kafka::kFirstPlaceHeader) return;  // the leader takes it for a job that a merge brings back
  bool is_first = false;
  for (const auto& [name, value] : record.headers) {
    const auto feature = metadata::feature_asked_by(name, value.value_or(""));
    if (feature && !metadata::has_feature(rules_, *feature))
      is_first |= ++asked_[*feature] <= kTokensPerFeature;
  }
  if (!is_first) return;
  std::random_device random;
  token_ = fmt::format("produce/{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
  record.headers.emplace_back(kafka::kAddTokenHeader, token_);
}

}  // namespace kontiki::commands

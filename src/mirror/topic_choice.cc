#include "mirror/topic_choice.h"

#include "broker/admin/topic_pattern.h"
#include "kafka_client/mirrors/copied_state.h"

#include <fmt/format.h>

#include <re2/re2.h>

namespace kontiki::mirror {

Scope::Scope(const std::string& only, const std::string& except) {
  if (!only.empty()) only_ = std::make_shared<const re2::RE2>(only, re2::RE2::Quiet);
  if (!except.empty()) except_ = std::make_shared<const re2::RE2>(except, re2::RE2::Quiet);
}

bool Scope::has(const std::string& topic) const {
  return (!only_ || re2::RE2::FullMatch(topic, *only_)) &&
         (!except_ || !re2::RE2::FullMatch(topic, *except_));
}

bool is_users_topic(const kafka::MetadataResponse::Topic& listed) {
  return listed.name && !listed.is_internal && !kafka_client::is_internal_at_any_cluster(*listed.name);
}

bool has_moved(const View& view, const metadata::Mirror& mirror,
               const kafka::MetadataResponse::Topic& listed) {
  const auto found = view.moved.find(listed.name.value_or(""));
  if (found == view.moved.end()) return false;
  const MovedTopic& moved = found->second;
  if (!listed.topic_id.is_zero() && !moved.copy.source_id.is_zero())
    return listed.topic_id == moved.copy.source_id;
  return !moved.source_cluster_id.empty() && moved.source_cluster_id == mirror.source_cluster_id;
}

std::vector<std::string> pattern_warnings(const MirrorView& view, const kafka::MetadataResponse& listing) {
  std::vector<std::string> names;
  for (const auto& listed : listing.topics)
    if (is_users_topic(listed)) names.push_back(*listed.name);
  if (names.empty() && view.copies.empty())
    return {
        "The source shows no topic. If it has some, the mirror's user lacks the right to read them there."};
  std::vector<std::string> warnings;
  for (const auto& one : {broker::unmatched_pattern("--topics", view.mirror.topics, names),
                          broker::unmatched_pattern("--exclude", view.mirror.exclude, names)})
    if (one) warnings.push_back(*one);
  const Scope chosen(view.mirror);
  for (const auto& [name, copy] : view.copies)
    if (!chosen.has(name) && !copy.copy.has_ended())
      warnings.push_back(fmt::format(
          "The topic '{}' is no longer chosen, but its copy goes on until it is promoted or deleted.", name));
  return warnings;
}

std::string excluding_command(const metadata::Mirror& mirror) {
  constexpr std::size_t kRepeatedBytesMax = 200;
  if (mirror.exclude.empty()) return "`kontiki mirror alter <mirror> --exclude '<topic>'`";
  const bool is_quotable = mirror.exclude.size() <= kRepeatedBytesMax && !mirror.exclude.contains('\'');
  return fmt::format("`kontiki mirror alter <mirror> --exclude '{}|<topic>'`",
                     is_quotable ? mirror.exclude : "PRESENT_PATTERN");
}

Trouble taken_name(const metadata::Mirror& mirror) {
  return {states::kNameTaken,
          fmt::format(
              "This cluster has a topic of that name, which the mirror leaves alone. Leave it out with {}. "
              "Or save its messages with `kontiki backup`; the copy begins once the name is free.",
              excluding_command(mirror))};
}

Trouble topic_made_anew() {
  return {states::kMadeAnew, fmt::format("The source has a new topic of this name. {}", kSaveTheCopy)};
}

}  // namespace kontiki::mirror

#include "broker/replicas/topic_directory.h"

#include "broker/shard/live_settings.h"
#include "metadata/names.h"

#include <re2/re2.h>

namespace kontiki::broker {

std::optional<group::TopicDirectory::Topic> ClusterTopics::find(std::string_view name) const {
  const metadata::Topic* topic = cluster_.topic(name);
  if (topic == nullptr) return std::nullopt;
  return Topic{topic->id, static_cast<std::int32_t>(topic->partitions.size())};
}

std::optional<std::vector<std::string>> ClusterTopics::matching(const std::string& regex) const {
  constexpr std::size_t kNamesMax = 100'000;  // kept
  if (matches_version_ != version() || matched_names_ >= kNamesMax) {
    matches_.clear();
    matched_names_ = 0;
  }
  matches_version_ = version();
  const auto known = matches_.find(regex);
  if (known != matches_.end()) return known->second;
  const auto& found = matches_[regex] = look_for(regex);
  matched_names_ += found ? found->size() + 1 : 1;
  return found;
}

group::Rules ClusterTopics::rules(const std::string& group) const {
  using enum metadata::MigrationPolicy;
  using metadata::SessionKind;
  const metadata::GroupDefaults& defaults = options_.group_defaults;
  const auto policy = defaults.migration_policy;
  return {
      .consumer_session_timeout_ms =
          session_times(cluster_, group, SessionKind::kConsumer, options_).timeout_ms,
      .share_session_timeout_ms = session_times(cluster_, group, SessionKind::kShare, options_).timeout_ms,
      .share_size_max = static_cast<std::size_t>(defaults.share_size_max),
      .may_upgrade = policy == kBidirectional || policy == kUpgrade,
      .may_downgrade = policy == kBidirectional || policy == kDowngrade};
}

std::optional<std::vector<std::string>> ClusterTopics::look_for(const std::string& regex) const {
  constexpr std::int64_t kProgramBytesMax = 256 << 10;  // of a hostile one
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kProgramBytesMax);
  const re2::RE2 expression(regex, options);
  if (!expression.ok()) return std::nullopt;
  std::vector<std::string> names;
  // A wildcard alone gives a consumer no internal topic.
  const auto is_offered = [names_offsets = regex.contains("consumer_offsets")](const std::string& name) {
    return !metadata::is_internal_topic(name) || (names_offsets && name == metadata::kGroupsTopic);
  };
  for (const auto& [name, topic] : cluster_.topics())
    if (is_offered(name) && re2::RE2::FullMatch(name, expression)) names.push_back(name);
  return names;
}

}  // namespace kontiki::broker

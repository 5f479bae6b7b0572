// The pure functions of kafka_client/mirrors/mirrors.h.
#include "base/printable.h"
#include "kafka/sourceless_mirror.h"
#include "kafka_client/mirrors/mirrors.h"
#include "metadata/types.h"
#include "records/json_fields.h"

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

namespace kontiki::kafka_client {
namespace {

namespace mirror_state = kafka::mirror_state;

struct JoinedTopic {
  MirrorStatus::Topic shown = {.lag = 0, .lag_ms = 0};
  std::int32_t told_partitions = 0;
  bool is_final = false;  // the metadata has its state
};

void add_progress(const kafka::MirrorProgressResponse::Topic& told, JoinedTopic& into) {
  MirrorStatus::Topic& shown = into.shown;
  if (shown.state.empty() && !mirror_state::is_stored_stop(told.state)) {
    shown.state = told.state;
    shown.reason = told.reason;
  }
  into.told_partitions += told.partitions;
  shown.lag += told.lag;
  shown.lag_ms = std::max(shown.lag_ms, told.lag_ms);
  shown.contact_ms = std::max(shown.contact_ms, told.contact_ms);
  shown.lost_offsets += told.lost_offsets;
  shown.may_lack_deletions = shown.may_lack_deletions || told.may_lack_deletions;
  if (!told.left_out.empty()) shown.left_out = told.left_out;
}

void add_topics(std::map<std::string, JoinedTopic> topics, MirrorStatus& status) {
  bool knows_lag = status.state != mirror_state::kPromoted && status.state != mirror_state::kStarting &&
                   !status.stored.hides_topics;
  bool is_doubtful = is_mirror_trouble(status.state);
  status.lag = status.lag_ms = 0;
  for (auto& [name, topic] : topics) {
    MirrorStatus::Topic& shown = topic.shown;
    if (shown.partitions == 0 && shown.state.empty()) continue;
    shown.name = name;
    const bool follows = shown.partitions > 0 && !topic.is_final;
    const bool is_known = follows && topic.told_partitions >= shown.partitions;
    if (shown.state.empty()) shown.state = is_known ? mirror_state::kCopying : mirror_state::kStarting;
    if (!is_known) shown.lag = shown.lag_ms = -1;
    if (shown.lag == 0 && is_mirror_trouble(shown.state)) shown.lag = -1;  // the source may have more by now
    // Nothing is on its way to these topics, so they do not hide the lag of the others.
    const bool is_apart = shown.state == mirror_state::kPromoted || shown.state == mirror_state::kDeleted ||
                          shown.state == mirror_state::kNameTaken;
    knows_lag = knows_lag && (is_known || is_apart);
    is_doubtful = is_doubtful || (is_known && shown.lag < 0);
    status.lag += std::max<std::int64_t>(shown.lag, 0);
    status.lag_ms = std::max(status.lag_ms, shown.lag_ms);
    if (is_mirror_trouble(shown.state)) ++status.troubled_topics;
    status.topics.push_back(std::move(shown));
  }
  const auto is_taken = [](const auto& one) { return one.state == mirror_state::kNameTaken; };
  const bool copies_nothing = !status.topics.empty() && std::ranges::all_of(status.topics, is_taken);
  if (!knows_lag || copies_nothing) status.lag = status.lag_ms = -1;
  if (is_doubtful && status.lag == 0) status.lag = -1;
  if (is_doubtful && status.lag_ms == 0) status.lag_ms = -1;
}

// Topics with the same trouble get one command, which names up to kNamedMax of them.
void name_advised_topics(MirrorStatus& status) {
  constexpr std::size_t kNamedMax = 50;
  std::map<std::string, std::vector<MirrorStatus::Topic*>> by_reason;
  for (MirrorStatus::Topic& topic : status.topics)
    if (topic.reason.contains("<topic>")) by_reason[topic.reason].push_back(&topic);
  for (const auto& [reason, all] : by_reason)
    for (const auto some : std::views::chunk(all, kNamedMax)) {
      std::vector<std::string> names;
      for (const MirrorStatus::Topic* topic : some) names.push_back(topic->name);
      const std::string advice = with_mirror_names(reason, status.stored.name, names);
      for (MirrorStatus::Topic* topic : some) topic->reason = advice;
    }
}

// The source may send any bytes.
boost::json::value mirror_text(const std::string& text) {
  return text.empty() ? boost::json::value() : boost::json::value(printable(text));
}

boost::json::array mirror_texts(const std::vector<std::string>& texts) {
  boost::json::array all;
  for (const std::string& text : texts) all.emplace_back(printable(text));
  return all;
}

}  // namespace

bool is_mirror_trouble(std::string_view state) {
  return state != mirror_state::kCopying && state != mirror_state::kStarting &&
         state != mirror_state::kPromoting && state != mirror_state::kPromoted;
}

std::string with_mirror_names(std::string advice, std::string_view mirror,
                              std::span<const std::string> topics) {
  std::string pattern = fmt::format("{}", fmt::join(topics, "|"));
  boost::replace_all(pattern, ".", "[.]");
  boost::replace_all(advice, "<mirror>", mirror);
  boost::replace_all(advice, "<topic>", pattern);
  return advice;
}

MirrorStatus joined_status(kafka::MirrorsResponse::Mirror stored,
                           std::span<const kafka::MirrorProgressResponse::Mirror> told) {
  const auto phase = static_cast<metadata::MirrorPhase>(stored.phase);
  const bool is_promoted = phase == metadata::MirrorPhase::kPromoted;
  std::map<std::string, JoinedTopic> topics;
  for (const auto& copy : std::exchange(stored.copies, {})) {
    JoinedTopic& topic = topics[copy.topic];
    topic.shown.partitions = copy.partitions;
    const bool is_writable = is_promoted || copy.is_promoted;
    if (!is_writable) topic.shown.stopped_partitions = copy.stopped_partitions;
    topic.shown.state = is_writable ? mirror_state::kPromoted : copy.stop;
    topic.shown.reason =
        is_writable && !copy.stop.empty() ? "It had stopped before: " + copy.stop + "." : copy.stop_reason;
    topic.is_final = !topic.shown.state.empty();
  }
  MirrorStatus status{.stored = std::move(stored), .state = mirror_state::kStarting};
  for (const auto& one : told) {
    if (is_promoted || one.name != status.stored.name) continue;
    for (const auto& topic : one.topics) add_progress(topic, topics[topic.name]);
    status.stored.hides_topics = status.stored.hides_topics || one.hides_topics;
    // Several brokers may count the same topic.
    status.stored.hidden_trouble = std::max(status.stored.hidden_trouble, one.hidden_trouble);
    if (one.state.empty()) continue;
    status.state = one.state;
    status.reason = one.reason;
    status.contact_ms = one.contact_ms;
    status.notes = one.notes;
  }
  if (status.stored.from == kafka::kNoMirrorSource)
    status.reason = "`kontiki restore --bucket` fills its topic. If that command has ended, run it again.";
  if (phase == metadata::MirrorPhase::kPromoting) status.state = mirror_state::kPromoting;
  if (is_promoted) status.state = mirror_state::kPromoted;
  if (status.stored.hides_topics && !is_promoted)
    status.notes.emplace_back("You may not describe all topics of the mirror, so its lag is not shown.");
  if (status.stored.hidden_trouble > 0 && !is_promoted) {
    status.troubled_topics = static_cast<std::size_t>(status.stored.hidden_trouble);
    status.notes.emplace_back(
        "A topic that you may not describe has trouble. Ask an administrator to run `kontiki mirror status`.");
  }
  add_topics(std::move(topics), status);
  name_advised_topics(status);
  return status;
}

boost::json::object mirror_json(const MirrorStatus& status) {
  const auto& stored = status.stored;
  const bool is_copying = static_cast<metadata::MirrorPhase>(stored.phase) == metadata::MirrorPhase::kCopying;
  return {
      {"name", stored.name},
      {"from", stored.from},
      {"topic_pattern", mirror_text(stored.topics)},
      {"exclude_pattern", mirror_text(stored.exclude)},
      {"has_config", stored.has_secret},
      {"source_cluster_id", mirror_text(stored.source_cluster_id)},
      {"schemas", !stored.omits_schemas},
      {"bytes_per_second", records::number_json(stored.bytes_per_second > 0 ? stored.bytes_per_second : -1)},
      {"created_ms", stored.created_ms},
      {"state", status.state},
      {"reason", mirror_text(status.reason)},
      {"promotion_refused", mirror_text(is_copying ? stored.refusal : "")},
      {"topic_count", status.topics.size()},
      {"troubled_topics", status.troubled_topics},
      {"lag", records::number_json(status.lag)},
      {"lag_ms", records::number_json(status.lag_ms)},
      {"last_contact_ms", records::number_json(status.contact_ms)},
      {"notes", mirror_texts(status.notes)}};
}

boost::json::object mirror_topic_json(const MirrorStatus::Topic& topic) {
  boost::json::array cut;
  for (const std::int64_t offset : topic.cut) cut.push_back(records::number_json(offset));
  return {{"name", printable(topic.name)},
          {"state", topic.state},
          {"reason", mirror_text(topic.reason)},
          {"partitions", topic.partitions},
          {"lag", records::number_json(topic.lag)},
          {"lag_ms", records::number_json(topic.lag_ms)},
          {"last_contact_ms", records::number_json(topic.contact_ms)},
          {"promoted_at_offsets", std::move(cut)},
          {"stopped_partitions",
           boost::json::array(topic.stopped_partitions.begin(), topic.stopped_partitions.end())},
          {"lost_offsets", topic.lost_offsets},
          {"may_lack_deletions", topic.may_lack_deletions},
          {"left_out_settings", mirror_texts(topic.left_out)}};
}

}  // namespace kontiki::kafka_client

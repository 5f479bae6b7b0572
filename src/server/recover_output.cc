#include "server/recover_output.h"

#include "model/offset_text.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::server {
namespace {

using recovery::Forced;
using recovery::Plan;

std::string named_brokers(const std::vector<NodeId>& brokers) {
  std::vector<std::int32_t> ids;
  ids.reserve(brokers.size());
  for (const NodeId broker : brokers) ids.push_back(broker.value);
  return fmt::format("broker{} {}", ids.size() == 1 ? "" : "s", fmt::join(ids, ", "));
}

// The end is known exactly where the skipped offsets are those that the copy once had.
bool knows_end(const Forced& forced) {
  return !forced.is_end_lost ||
         (forced.copy && forced.copy->known_end == forced.copy->last.next_offset + forced.skipped);
}

// From, and behind the last.
std::vector<std::pair<Offset, Offset>> lost_offsets_of(const Forced& forced) {
  std::vector<std::pair<Offset, Offset>> ranges;
  const auto add = [&](Offset from, Offset to) {
    if (!ranges.empty() && ranges.back().first <= from && from <= ranges.back().second)
      ranges.back().second = std::max(ranges.back().second, to);
    else if (to > from)
      ranges.emplace_back(from, to);
  };
  if (!forced.copy) return ranges;
  for (const recovery::Lost& lost : forced.copy->lost) add(lost.from, lost.to);
  if (knows_end(forced)) add(forced.skipped_from, forced.skipped_from + forced.skipped);
  return ranges;
}

Offset end_of_copy(const Forced& forced) {
  return forced.copy ? forced.copy->last.next_offset : Offset(0);
}

std::string losses_of(const Forced& forced) {
  if (!forced.may_lose()) return "nothing is lost";
  std::vector<std::string> parts;
  for (const auto& [from, to] : lost_offsets_of(forced))
    parts.push_back(named_offsets(from, to) + (to - from == 1 ? " is lost" : " are lost"));
  const Offset end = end_of_copy(forced);
  if (!knows_end(forced)) {
    parts.push_back(forced.copy ? fmt::format("messages from offset {} on may be lost", end.value)
                                : "all messages are lost");
    if (forced.skipped_from < end)
      parts.push_back(fmt::format("{} may not have been acknowledged, and {}",
                                  named_offsets(forced.skipped_from, end),
                                  end - forced.skipped_from == 1 ? "its message gets a new offset"
                                                                 : "their messages get new offsets"));
    parts.push_back(fmt::format("it goes on at offset {}", end.value + forced.skipped));
  }
  if (forced.copy && forced.copy->lacks_state)
    parts.emplace_back("its snapshot is lost, so finished jobs and aborted messages may be delivered");
  if (parts.empty()) parts.emplace_back("no message is lost, but finished jobs may be delivered again");
  return fmt::format("{}", fmt::join(parts, "; "));
}

boost::json::array ids_as_json(const std::vector<NodeId>& brokers) {
  boost::json::array ids;
  for (const NodeId broker : brokers) ids.emplace_back(broker.value);
  return ids;
}

boost::json::object forced_as_json(const Forced& forced) {
  boost::json::object one{{"topic", forced.name.topic},
                          {"partition", forced.name.partition},
                          {"broker", forced.keeper.value},
                          {"has_copy", forced.copy.has_value()},
                          {"may_lose", forced.may_lose()}};
  if (forced.kind != recovery::LogKind::kPartition) return one;
  one["is_mirrored"] = forced.is_mirrored;
  boost::json::array lost;
  for (const auto& [from, to] : lost_offsets_of(forced))
    lost.emplace_back(boost::json::object{{"first", from.value}, {"last", to.value - 1}});
  one["lost_offsets"] = std::move(lost);
  one["may_be_lost_from"] = nullptr;
  if (!knows_end(forced)) one["may_be_lost_from"] = end_of_copy(forced).value;
  one["skipped_from"] = forced.skipped_from.value;
  one["skipped_offsets"] = forced.skipped;
  return one;
}

std::string counted(std::int64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

struct TopicLoss {
  std::int64_t messages = 0;   // counted by offsets, so an upper bound
  std::int64_t open_ends = 0;  // partitions that may have had further messages
  std::int64_t without_copy = 0;
};

// Of the topics that may lose messages.
std::map<std::string, TopicLoss> losses_by_topic(const Plan& plan) {
  std::map<std::string, TopicLoss> losses;
  for (const auto& [log_id, forced] : plan.forced) {
    if (forced.kind != recovery::LogKind::kPartition) continue;
    for (const auto& [from, to] : lost_offsets_of(forced)) losses[forced.name.topic].messages += to - from;
    // A start gives a log without files a copy without entries.
    if (!forced.copy || (forced.copy->last.index == Index(0) && !knows_end(forced)))
      ++losses[forced.name.topic].without_copy;
    else if (!knows_end(forced))
      ++losses[forced.name.topic].open_ends;
  }
  return losses;
}

std::string loss_as_text(const TopicLoss& loss) {
  std::vector<std::string> parts;
  if (loss.messages > 0)
    parts.push_back((loss.messages > 1 ? "up to " : "") + counted(loss.messages, "message"));
  if (loss.without_copy > 0) parts.push_back("all messages of " + counted(loss.without_copy, "partition"));
  if (loss.open_ends > 0)
    parts.push_back(fmt::format("perhaps the newest messages of {} (their number is not known)",
                                counted(loss.open_ends, "partition")));
  return fmt::format("{}", fmt::join(parts, "; "));
}

bool may_lose_any(const Plan& plan, recovery::LogKind kind) {
  return std::ranges::any_of(
      plan.forced, [&](const auto& one) { return one.second.kind == kind && one.second.may_lose(); });
}

std::string user_losses_as_text(const Plan& plan) {
  std::string text;
  for (const auto& [topic, loss] : losses_by_topic(plan))
    text += fmt::format("  topic {}: {}\n", topic, loss_as_text(loss));
  if (text.empty()) text = "  no message of a known topic\n";
  for (const LogId log_id : plan.adopted) {
    const Forced& forced = plan.forced.at(log_id);
    text += fmt::format(
        "  the name and the settings of a partition's topic: its messages, which end at offset {}, come back as topic {}\n",
        end_of_copy(forced).value, forced.name.topic);
  }
  if (!plan.adopted.empty() || plan.is_metadata_lost)
    text +=
        "  of a tiered topic among these, the messages that are only in its bucket: `kontiki restore --bucket "
        "s3://NAME/PREFIX` brings the uploaded ones back under the old name\n";
  if (!plan.orphans.empty())
    text += fmt::format("  {} of no known topic (empty, deleted or internal)\n",
                        counted(std::ssize(plan.orphans), "partition"));
  if (plan.is_metadata_lost)
    text +=
        "  the metadata: users, access rules, quotas, schedules, settings and the offsets of groups. Set them again "
        "before clients connect\n";
  else if (plan.may_lose_metadata)
    text += "  perhaps changes of topics, users, rules and settings\n";
  if (may_lose_any(plan, recovery::LogKind::kPartition))
    text +=
        "  perhaps deletions and acknowledgements, so deleted messages and finished jobs may return. Jobs that may have lost steps become dead letters\n";
  if (may_lose_any(plan, recovery::LogKind::kGroups))
    text += "  perhaps offsets that groups have committed\n";
  if (may_lose_any(plan, recovery::LogKind::kTransactions))
    text += "  the transactional ids of running producers\n";
  if (plan.ended_transactions > 0)
    text += fmt::format("  {}, by an abort\n",
                        counted(static_cast<std::int64_t>(plan.ended_transactions), "open transaction"));
  return "What users lose:\n" + text + "\n";
}

std::string partitions_as_text(const Plan& plan) {
  std::string text;
  std::size_t internal = 0;
  for (const auto& [log_id, forced] : plan.forced) {
    if (forced.kind != recovery::LogKind::kPartition)
      ++internal;
    else
      text += fmt::format("{}-{} goes on {} broker {}: {}.\n", forced.name.topic, forced.name.partition,
                          forced.copy ? "from the copy of" : "without a copy on", forced.keeper.value,
                          losses_of(forced));
  }
  if (internal > 0)
    text += fmt::format("Internal partitions of groups and transactions that go on: {}.\n", internal);
  return text;
}

// The mirror goes on at the end of its copy, and the skipped offsets may move that end beyond the source's.
std::string mirrors_as_text(const Plan& plan) {
  std::set<std::string> topics;
  for (const auto& [log_id, forced] : plan.forced)
    if (forced.is_mirrored && forced.may_lose()) topics.insert(forced.name.topic);
  if (topics.empty()) return "";
  return fmt::format(
      "A mirror copies these topics: {}. It does not fetch their lost messages again, and may stop with `cut_back`. "
      "If the source still has all messages, delete these topics here after the start. The mirror then copies them anew.\n",
      fmt::join(topics, ", "));
}

std::string absence_as_text(const Plan& plan) {
  if (plan.absent.empty()) return "";
  if (!plan.is_local) return fmt::format("Lost for good: {}.\n", named_brokers(plan.absent));
  std::string text = fmt::format("Not named: {}.\n", named_brokers(plan.absent));
  std::vector<std::string> waiting;
  if (plan.is_metadata_waiting) waiting.emplace_back("the metadata");
  if (plan.waiting_partitions > 0)
    waiting.push_back(counted(static_cast<std::int64_t>(plan.waiting_partitions), "partition"));
  if (waiting.empty()) return text;
  return text +
         fmt::format(
             "The named brokers alone cannot serve {}. If the others run, `kontiki cluster health` shows "
             "whether they can. Otherwise add the folders or reports of all surviving brokers, and --abandon "
             "if the rest is lost for good.\n",
             fmt::join(waiting, " and "));
}

boost::json::array losses_as_json(const Plan& plan) {
  boost::json::array topics;
  for (const auto& [topic, loss] : losses_by_topic(plan))
    topics.emplace_back(boost::json::object{{"topic", topic},
                                            {"messages", loss.messages},
                                            {"may_lose_more", loss.open_ends + loss.without_copy > 0}});
  return topics;
}

}  // namespace

std::string plan_as_text(const recovery::Recovery& recovery) {
  const Plan& plan = recovery.plan;
  if (recovery.is_done)
    return "This recovery is complete here. Start the broker once it is complete on all survivors.\n";
  const std::string brokers =
      fmt::format("Surviving: {}.\n{}", named_brokers(plan.survivors), absence_as_text(plan));
  if (plan.is_empty())
    return brokers +
           (plan.needs_absent() ? "This run has changed nothing.\n" : "Nothing needs to be recovered.\n");
  std::string text = user_losses_as_text(plan);
  if (recovery.is_resumed) text += "An earlier run was interrupted. This one completes its plan.\n";
  text += brokers + partitions_as_text(plan) + mirrors_as_text(plan);
  if (recovery.could_borrow)
    text +=
        "Other survivors may still have lost entries, but reports carry none. To save them, do not go on: bring all "
        "folders to one machine, and name each with --data and none with --report.\n";
  if (plan.has_new_cluster_id)
    text += fmt::format(
        "The cluster gets the id {}. It refuses every other broker until that one has an empty folder.\n",
        plan.metadata.cluster_id().text());
  return text + "Committed transactions may be incomplete. Restart your producers afterwards.\n";
}

std::string plan_as_json(const recovery::Recovery& recovery, bool is_applied) {
  const Plan& plan = recovery.plan;
  boost::json::array partitions;
  for (const auto& [log_id, forced] : plan.forced) partitions.emplace_back(forced_as_json(forced));
  boost::json::array orphans;
  for (const LogId log_id : plan.orphans) orphans.emplace_back(log_id.value);
  boost::json::object all{{"id", plan.id.text()},
                          {"is_needed", !plan.is_empty()},
                          {"is_applied", is_applied || recovery.is_done},
                          {"survivors", ids_as_json(plan.survivors)},
                          {"absent", ids_as_json(plan.absent)},
                          {"single_replicas_only", plan.is_local},
                          {"new_cluster_id", nullptr},
                          {"metadata_may_lose", plan.may_lose_metadata},
                          {"folders_may_save_more", recovery.could_borrow},
                          {"aborted_transactions", plan.ended_transactions}};
  if (plan.has_new_cluster_id) all["new_cluster_id"] = plan.metadata.cluster_id().text();
  all["needs_absent_brokers"] = plan.needs_absent();
  all["metadata_is_lost"] = plan.is_metadata_lost;
  all["losses"] = losses_as_json(plan);
  boost::json::array& adopted = all["new_topics"].emplace_array();
  for (const LogId log_id : plan.adopted) adopted.emplace_back(plan.forced.at(log_id).name.topic);
  all["partitions"] = std::move(partitions);
  all["unknown_logs"] = std::move(orphans);
  return boost::json::serialize(all) + "\n";
}

}  // namespace kontiki::server

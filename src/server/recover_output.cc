#include "server/recover_output.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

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
  if (forced.kind == recovery::LogKind::kGroups) return "committed offsets of its groups may be lost";
  if (forced.kind == recovery::LogKind::kTransactions) return "it forgets its transactional ids";
  std::vector<std::string> parts;
  for (const auto& [from, to] : lost_offsets_of(forced))
    parts.push_back(fmt::format("offsets {} to {} are lost", from.value, to.value - 1));
  const Offset end = end_of_copy(forced);
  if (!knows_end(forced)) {
    parts.push_back(forced.copy ? fmt::format("messages from offset {} on may be lost", end.value)
                                : "all messages are lost");
    if (forced.skipped_from < end)
      parts.push_back(
          fmt::format("offsets {} to {} may not have been acknowledged, and their messages get new offsets",
                      forced.skipped_from.value, end.value - 1));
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

std::string absence_as_text(const Plan& plan) {
  if (plan.absent.empty()) return "";
  if (!plan.is_local) return fmt::format("Lost for good: {}.\n", named_brokers(plan.absent));
  return fmt::format(
      "Not named: {}. So only partitions with a single replica were looked at. For all others, add the folders or "
      "reports of the surviving brokers, and --abandon if the rest is lost for good.\n",
      named_brokers(plan.absent));
}

}  // namespace

std::string plan_as_text(const recovery::Recovery& recovery) {
  const Plan& plan = recovery.plan;
  if (recovery.is_done)
    return "This recovery is complete here. Start the broker once it is complete on all survivors.\n";
  std::string text =
      recovery.is_resumed ? "An earlier run was interrupted. This one completes its plan.\n" : "";
  text += fmt::format("Surviving: {}.\n{}", named_brokers(plan.survivors), absence_as_text(plan));
  if (plan.is_empty()) return text + "Nothing needs to be recovered.\n";
  if (plan.may_lose_metadata) text += "The metadata may lose changes of topics, users, rules and settings.\n";
  for (const auto& [log_id, forced] : plan.forced)
    text += fmt::format("{}-{} goes on {} broker {}: {}.\n", forced.name.topic, forced.name.partition,
                        forced.copy ? "from the copy of" : "without a copy on", forced.keeper.value,
                        losses_of(forced));
  if (recovery.could_borrow)
    text +=
        "Other survivors may still have lost entries, but reports carry none. To save them, do not go on: bring all "
        "folders to one machine, and name each with --data and none with --report.\n";
  if (!plan.orphans.empty())
    text += fmt::format("Partitions of no known topic are set aside: {}.\n", plan.orphans.size());
  if (plan.ended_transactions > 0)
    text += fmt::format("Open transactions are aborted: {}.\n", plan.ended_transactions);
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
  all["partitions"] = std::move(partitions);
  all["unknown_logs"] = std::move(orphans);
  return boost::json::serialize(all) + "\n";
}

}  // namespace kontiki::server

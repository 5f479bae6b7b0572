#include "commands/groups/group_records.h"

#include <fmt/format.h>

#include <string>

namespace kontiki::commands {
namespace {

const char* share_state_text(std::int8_t state) {
  using Response = kafka::DescribeShareRecordsResponse;
  if (state == Response::kLocked) return "locked";
  if (state == Response::kBackingOff) return "backing off";
  return state == Response::kDeadLetter ? "dead letter pending" : "released";
}

}  // namespace

void print_share_records(std::FILE* out, const kafka_client::ShareRecords& records) {
  Table table({"topic", "partition", "offsets", "state", "deliveries", "ends in", "member"});
  kafka_client::ShareRecords::mapped_type sum;
  bool has_ranges = false;
  for (const auto& [at, one] : records) {
    if (one.error_code != kafka::ErrorCode::kNone)
      fmt::print(out, "the locks of {} [{}] are unknown ({})\n", at.topic, at.partition,
                 kafka::to_string(one.error_code));
    sum.locked += one.locked;
    sum.backing_off += one.backing_off;
    sum.released += one.released;
    sum.dead_letters_pending += one.dead_letters_pending + one.moving_letters;
    sum.has_more |= one.has_more;
    has_ranges |= !one.ranges.empty();
    for (const auto& range : one.ranges)
      table.add({at.topic, std::to_string(at.partition),
                 range.first_offset == range.last_offset
                     ? std::to_string(range.first_offset)
                     : fmt::format("{}-{}", range.first_offset, range.last_offset),
                 share_state_text(range.state), std::to_string(range.delivery_count),
                 range.ends_in_ms < 0 ? "-" : fmt::format("{}s", (range.ends_in_ms + 999) / 1000),
                 or_dash(range.member_id)});
  }
  fmt::print(out, "locked: {}, backing off: {}, released: {}, dead letters pending: {}\n", sum.locked,
             sum.backing_off, sum.released, sum.dead_letters_pending);
  if (has_ranges) table.print(out, "  ");
  if (sum.has_more) fmt::print(out, "  --ranges shows more\n");
}

void add_share_records(json::object& partition, const kafka_client::ShareRecords::mapped_type& records) {
  const bool is_known = records.error_code == kafka::ErrorCode::kNone;
  partition["locked"] = number_json(is_known ? records.locked : -1);
  partition["backing_off"] = number_json(is_known ? records.backing_off : -1);
  partition["released"] = number_json(is_known ? records.released : -1);
  partition["dead_letters_pending"] =
      number_json(is_known ? records.dead_letters_pending + records.moving_letters : -1);
  json::array ranges;
  for (const auto& range : records.ranges)
    ranges.push_back(
        {{"first", range.first_offset},
         {"last", range.last_offset},
         {"state", share_state_text(range.state)},
         {"deliveries", range.delivery_count},
         {"ends_in_ms", number_json(range.ends_in_ms)},
         {"member", range.member_id.empty() ? json::value(nullptr) : json::value(range.member_id)}});
  partition["ranges"] = std::move(ranges);
}

}  // namespace kontiki::commands

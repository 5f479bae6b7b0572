#include "kafka_client/taking/receipt.h"

#include "base/fnv.h"
#include "kafka/messages/take_jobs.h"
#include "kafka_client/topic_mark.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <span>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kTakerPrefixBytes = 5;  // "http-", "work-"

std::string group_mark(const std::string& group) {
  return fmt::format("{:06x}", fnv1a(std::as_bytes(std::span(group))) % 0xfffffd);
}

bool is_member_of_take(std::string_view member) {
  const auto is_allowed = [](unsigned char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '~';
  };
  return (member.starts_with("http-") || member.starts_with("work-")) &&
         member.size() <= kafka::TakeJobsRequest::kMemberBytesMax && std::ranges::all_of(member, is_allowed);
}

}  // namespace

void Receipt::append_to(std::string& text) const {
  const auto add = [&](std::int64_t number) {
    const fmt::format_int digits(number);
    text.append(1, '.').append(digits.data(), digits.size());
  };
  text += member;
  add(partition);
  add(offset);
  add(deliveries);
}

std::string Receipt::text() const {
  constexpr std::size_t kUsualNumbersBytes = 24;
  std::string all;
  all.reserve(member.size() + kUsualNumbersBytes);
  append_to(all);
  return all;
}

std::optional<Receipt> Receipt::parse(std::string_view text) {
  const std::size_t dot = text.find('.');
  if (dot == text.npos || !is_member_of_take(text.substr(0, dot))) return std::nullopt;
  Receipt receipt{std::string(text.substr(0, dot))};
  const char* end = text.data() + text.size();
  const char* at = std::from_chars(text.data() + dot + 1, end, receipt.partition).ptr;
  if (at < end) at = std::from_chars(at + 1, end, receipt.offset).ptr;
  if (at < end) std::from_chars(at + 1, end, receipt.deliveries);
  return receipt.deliveries > 0 && receipt.offset >= 0 && receipt.text() == text ? std::optional(receipt)
                                                                                 : std::nullopt;
}

std::string new_taker(std::string_view prefix) {
  return std::string(prefix) + sasl::to_hex(sasl::random_bytes(6));
}

// Older brokers read the topic's mark behind the second dash, and take 36 characters at most.
std::string marked(std::string_view taker, const std::string& group, const Uuid& topic_id) {
  return fmt::format("{}{}-{:012x}", taker, group_mark(group), mark_of(topic_id));
}

Task<> require_own(Client& client, const QueueName& queue, const Receipt& receipt) {
  const std::string_view member = receipt.member;
  const std::size_t dash = member.find('-', kTakerPrefixBytes);
  if (dash == member.npos && receipt.is_of_session) co_return;
  std::int64_t mark = -1;
  if (dash != member.npos) std::from_chars(member.data() + dash + 1, member.data() + member.size(), mark, 16);
  co_await require_mark(client, queue.topic, mark, "The receipt");
  if (!receipt.is_of_session && !member.substr(0, dash).ends_with(group_mark(queue.group)))
    co_await refuse(Code::kConflict, fmt::format("The receipt is not of the group '{}'.", queue.group));
}

}  // namespace kontiki::kafka_client

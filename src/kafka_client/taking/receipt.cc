#include "kafka_client/taking/receipt.h"

#include "base/fnv.h"
#include "kafka/messages/take_jobs.h"
#include "kafka_client/topic_mark.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <span>
#include <utility>

namespace kontiki::kafka_client {
namespace {

std::uint32_t group_mark(const std::string& group) {
  return static_cast<std::uint32_t>(fnv1a(std::as_bytes(std::span(group))) % 0xfffffd);
}

bool is_member_of_take(std::string_view member) {
  const auto is_allowed = [](unsigned char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '~';
  };
  return (member.starts_with(kHttpIdPrefix) || member.starts_with(kTetherIdPrefix)) &&
         member.size() <= kafka::TakeJobsRequest::kMemberBytesMax && std::ranges::all_of(member, is_allowed);
}

}  // namespace

std::optional<QueueMarks> Receipt::marks() const {
  return stated_fields ? stated_fields->marks : decode_member_id(member).marks;
}

kafka::SentTaker Receipt::sent_taker() const {
  if (!stated_fields) return {};
  const Taker& taker = stated_fields->taker;
  return {static_cast<std::int8_t>(taker.kind), taker.has_spare_try, taker.expects_no_results, taker.name};
}

Receipt Receipt::for_job(std::int32_t its_partition, std::int64_t its_offset,
                         std::int16_t its_deliveries) const {
  return {member, its_partition, its_offset, its_deliveries, is_of_session, stated_fields};
}

// A worker returns only this text. So stated fields follow as a fifth part, in the encoding of an id without digits.
void Receipt::append_to(std::string& text) const {
  const auto add = [&](std::int64_t number) {
    const fmt::format_int digits(number);
    text.append(1, '.').append(digits.data(), digits.size());
  };
  text += member;
  add(partition);
  add(offset);
  add(deliveries);
  if (stated_fields) text.append(1, '.').append(encode_member_id({}, *stated_fields));
}

std::string Receipt::text() const {
  constexpr std::size_t kUsualRestBytes = 96;  // of the numbers and the stated fields
  std::string all;
  all.reserve(member.size() + kUsualRestBytes);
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
  if (at < end) at = std::from_chars(at + 1, end, receipt.deliveries).ptr;
  if (at < end && is_member_of_take({at + 1, end})) receipt.stated_fields = decode_member_id({at + 1, end});
  return receipt.deliveries > 0 && receipt.offset >= 0 && receipt.text() == text
             ? std::optional(std::move(receipt))
             : std::nullopt;
}

std::string random_take_digits() {
  return sasl::to_hex(sasl::random_bytes(6));
}

QueueMarks marks_of(const std::string& group, const Uuid& topic_id) {
  return {group_mark(group), mark_of(topic_id)};
}

Receipt new_take(std::string_view digits, TakeFields fields, bool states_fields) {
  if (!states_fields) return {.member = encode_member_id(digits, fields)};
  return {.member = plain_member_id(digits, fields.taker), .stated_fields = std::move(fields)};
}

Task<> require_own(Client& client, const QueueName& queue, const Receipt& receipt) {
  if (receipt.is_of_session) co_return;
  const std::optional<QueueMarks> marks = receipt.marks();
  co_await require_mark(client, queue.topic, marks ? marks->topic : -1, "The receipt");
  if (!marks || marks->group != group_mark(queue.group))
    co_await refuse(Code::kConflict, fmt::format("The receipt is not of the group '{}'.", queue.group));
}

}  // namespace kontiki::kafka_client

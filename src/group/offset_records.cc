#include "group/offset_records.h"

#include "base/utf8.h"
#include "group/subscription.h"
#include "group/topic_names.h"

#include <concepts>
#include <limits>
#include <utility>

namespace kontiki::group {
namespace {

// The newest versions without tagged fields. More tools read them than the later ones.
constexpr std::int16_t kOffsetKeyVersion = 1;
constexpr std::int16_t kGroupKeyVersion = 2;
constexpr std::int16_t kExpiringOffsetVersion = 1;
constexpr std::int16_t kOffsetValueVersion = 3;
constexpr std::int16_t kGroupValueVersion = 3;

// Writes the big-endian types of Kafka's protocol.
class KafkaFields {
 public:
  explicit KafkaFields(std::int16_t version) { number(version); }

  template <std::signed_integral T>
  KafkaFields& number(T value) {
    for (int shift = 8 * (static_cast<int>(sizeof(T)) - 1); shift >= 0; shift -= 8)
      out_.push_back(static_cast<char>(value >> shift));
    return *this;
  }
  KafkaFields& count(std::size_t count) { return number(static_cast<std::int32_t>(count)); }
  // Only a member id that the coordinator has made of a very long client id can be too long.
  KafkaFields& text(std::string_view text) {
    constexpr std::size_t kBytesMax = std::numeric_limits<std::int16_t>::max();
    if (text.size() > kBytesMax) text = utf8_head(text, kBytesMax);
    number(static_cast<std::int16_t>(text.size())).out_ += text;
    return *this;
  }
  KafkaFields& text_or_null(std::string_view text) {
    return text.empty() ? number<std::int16_t>(-1) : this->text(text);
  }
  KafkaFields& bytes(Bytes bytes) {
    count(bytes.size()).out_ += as_text(bytes);
    return *this;
  }
  std::string take() { return std::move(out_); }

 private:
  std::string out_;
};

void write_member(KafkaFields& out, const auto& member, std::int32_t session_timeout_ms) {
  out.text(member.id).text_or_null(member.instance_id.value_or(""));
  out.text(member.client_id).text(member.client_host);
  out.number(member.rebalance_timeout_ms).number(session_timeout_ms);
}

void write_consumer(KafkaFields& out, const Consumer& consumer, const TopicDirectory& topics) {
  Topics subscribed = consumer.topics;
  if (const auto matches = consumer.regex.empty() ? std::nullopt : topics.matching(consumer.regex))
    subscribed.insert(matches->begin(), matches->end());
  KafkaFields subscription(0);
  subscription.count(subscribed.size());
  for (const std::string& topic : subscribed) subscription.text(topic);
  subscription.number<std::int32_t>(-1);  // no user data
  write_member(out, consumer, consumer.classic ? consumer.classic->session_timeout_ms : -1);
  out.bytes(as_bytes(subscription.take()));
  out.bytes(write_assignment(by_name(consumer.assigned, subscribed, topics)).bytes());
}

}  // namespace

std::string key_bytes(const RecordKey& key) {
  if (key.topic.empty()) return KafkaFields(kGroupKeyVersion).text(key.group).take();
  return KafkaFields(kOffsetKeyVersion).text(key.group).text(key.topic).number(key.partition).take();
}

std::string offset_value(const Committed& committed) {
  const bool expires = committed.expire_ms != kNoTime;
  KafkaFields out(expires ? kExpiringOffsetVersion : kOffsetValueVersion);
  out.number<std::int64_t>(committed.offset.value);
  if (!expires) out.number(committed.leader_epoch == kCopiedEpoch ? -1 : committed.leader_epoch);
  out.text(committed.metadata).number(committed.commit_ms);
  if (expires) out.number(committed.expire_ms);
  return out.take();
}

std::string group_value(const Group& group, const TopicDirectory& topics) {
  KafkaFields out(kGroupValueVersion);
  out.text(group.protocol_type).number(group.generation);
  out.text_or_null(group.protocol_name).text_or_null(group.leader).number(group.empty_ms);
  out.count(group.members.size() + group.consumers.size());
  for (const auto& [id, member] : group.members) {
    write_member(out, member, member.session_timeout_ms);
    const Protocol* chosen = member.protocol(group.protocol_name);
    out.bytes(chosen == nullptr ? Bytes() : chosen->metadata.bytes()).bytes(member.assignment.bytes());
  }
  for (const auto& [id, consumer] : group.consumers) write_consumer(out, consumer, topics);
  return out.take();
}

}  // namespace kontiki::group

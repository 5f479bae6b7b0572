#include "group/subscription.h"

#include "base/bytes_io.h"

#include <type_traits>
#include <utility>

namespace kontiki::group {
namespace {

// Kafka's integers are big-endian.
template <typename T>
T big_endian(ByteReader& in) {
  T value = 0;
  for (const std::byte byte : in.raw(sizeof(T)))
    value =
        static_cast<T>(static_cast<std::make_unsigned_t<T>>(value) << 8 | std::to_integer<unsigned>(byte));
  return value;
}

template <typename T>
void put_big_endian(ByteWriter& out, T value) {
  for (int shift = 8 * (static_cast<int>(sizeof(T)) - 1); shift >= 0; shift -= 8)
    out.fixed(static_cast<std::uint8_t>(value >> shift));
}

// None: null, or cut.
std::optional<std::string> read_kafka_string(ByteReader& in) {
  const auto size = big_endian<std::int16_t>(in);
  if (size < 0) return std::nullopt;
  std::string text(as_text(in.raw(static_cast<std::size_t>(size))));
  return in.ok() ? std::optional(std::move(text)) : std::nullopt;
}

bool read_topic_names(ByteReader& in, Topics& topics) {
  const auto count = big_endian<std::int32_t>(in);
  for (std::int32_t i = 0; i < count; ++i) {
    auto name = read_kafka_string(in);
    if (!name) return false;
    topics.insert(std::move(*name));
  }
  return in.ok() && count >= 0;
}

bool read_named_partitions(ByteReader& in, NamedPartitions& partitions) {
  const auto topics = big_endian<std::int32_t>(in);
  for (std::int32_t i = 0; i < topics; ++i) {
    const auto name = read_kafka_string(in);
    if (!name) return false;
    auto& numbers = partitions[*name];
    const auto count = big_endian<std::int32_t>(in);
    for (std::int32_t j = 0; j < count && in.ok(); ++j) numbers.push_back(big_endian<std::int32_t>(in));
  }
  tidy(partitions);
  return in.ok();
}

// Returns whether there was any.
bool skip_user_data(ByteReader& in) {
  const std::int32_t size = in.at_end() ? 0 : big_endian<std::int32_t>(in);
  return size > 0 && !in.raw(static_cast<std::size_t>(size)).empty();
}

}  // namespace

// Some clients name a version and end before its last fields.
std::optional<Subscription> read_subscription(Bytes metadata) {
  ByteReader in(metadata);
  Subscription read;
  const auto version = big_endian<std::int16_t>(in);
  if (version < 0 || !read_topic_names(in, read.topics)) return std::nullopt;
  read.has_user_data = skip_user_data(in);
  if (version >= 1 && !in.at_end() && !read_named_partitions(in, read.owned)) return std::nullopt;
  if (version >= 2 && !in.at_end()) big_endian<std::int32_t>(in);  // the generation
  if (version >= 3 && !in.at_end()) read.rack_id = read_kafka_string(in).value_or("");
  return in.ok() ? std::optional(std::move(read)) : std::nullopt;
}

std::optional<Assignment> read_assignment(Bytes bytes) {
  Assignment read;
  if (bytes.empty()) return read;
  ByteReader in(bytes);
  if (big_endian<std::int16_t>(in) < 0 || !read_named_partitions(in, read.partitions)) return std::nullopt;
  read.has_user_data = skip_user_data(in);
  return in.ok() ? std::optional(std::move(read)) : std::nullopt;
}

// Version 0: the later ones have the same fields.
Slice write_assignment(const NamedPartitions& partitions) {
  ByteWriter out;
  put_big_endian<std::int16_t>(out, 0);
  put_big_endian(out, static_cast<std::int32_t>(partitions.size()));
  for (const auto& [topic, numbers] : partitions) {
    put_big_endian(out, static_cast<std::int16_t>(topic.size()));
    for (const char letter : topic) out.fixed(static_cast<std::uint8_t>(letter));
    put_big_endian(out, static_cast<std::int32_t>(numbers.size()));
    for (const std::int32_t number : numbers) put_big_endian(out, number);
  }
  put_big_endian<std::int32_t>(out, 0);  // no user data
  return out.take();
}

bool is_standard_assignor(std::string_view protocol_name) {
  return protocol_name == "range" || protocol_name == "roundrobin" || protocol_name == "sticky" ||
         protocol_name == "cooperative-sticky";
}

std::optional<Topics> subscribed_topics(Bytes metadata) {
  ByteReader in(metadata);
  Topics topics;
  if (big_endian<std::int16_t>(in) < 0 || !read_topic_names(in, topics)) return std::nullopt;
  return topics;  // user data and what later versions add follow
}

std::optional<Topics> subscribed_topics(const Members& members, std::string_view protocol_name) {
  Topics all;
  for (const auto& [id, member] : members) {
    const Protocol* protocol = member.protocol(protocol_name);
    if (protocol == nullptr) return std::nullopt;
    auto topics = subscribed_topics(protocol->metadata.bytes());
    if (!topics) return std::nullopt;
    all.merge(*topics);
  }
  return all;
}

std::optional<Topics> subscribed_topics(const Group& group) {
  if (group.consumers.empty()) return subscribed_topics(group.members, group.protocol_name);
  Topics all;
  for (const auto& [id, consumer] : group.consumers) {
    if (!consumer.regex.empty()) return std::nullopt;
    all.insert(consumer.topics.begin(), consumer.topics.end());
  }
  return all;
}

}  // namespace kontiki::group

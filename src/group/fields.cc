#include "group/fields.h"

#include <algorithm>
#include <functional>

namespace kontiki::group {
namespace {

constexpr std::size_t kProtocolBytesMin = 4 + 4;
constexpr std::size_t kMemberBytesMin = 4 + 1 + 4 + 4 + 4 + 4 + 4 + 4;
constexpr std::size_t kConsumerBytesMin = 4 + 1 + 4 + 4 + 4 + 4 + 4 + 4 + 4 + 4 + 4 + 3 * 4;
constexpr std::size_t kOffsetBytesMin = kPartitionBytesMin + 8 + 4 + 4 + 8 + 8 + 16;

Committed read_committed(ByteReader& in) {
  Committed committed;
  committed.offset = Offset(in.fixed<std::int64_t>());
  committed.leader_epoch = in.fixed<std::int32_t>();
  committed.metadata = in.text();
  committed.commit_ms = in.fixed<std::int64_t>();
  committed.expire_ms = in.fixed<std::int64_t>();
  committed.topic_id = in.uuid();
  return committed;
}

void write_partitions(ByteWriter& out, const Partitions& partitions) {
  out.fixed(static_cast<std::uint32_t>(partitions.size()));
  for (const auto& [topic, numbers] : partitions) {
    out.uuid(topic);
    out.fixed(static_cast<std::uint32_t>(numbers.size()));
    for (const std::int32_t number : numbers) out.fixed(number);
  }
}

bool read_partitions(ByteReader& in, Partitions& partitions) {
  const std::size_t topics = in.count(16 + 4);
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    const TopicId topic = in.uuid();
    std::vector<std::int32_t> numbers(in.count(4));
    for (std::int32_t& number : numbers) number = in.fixed<std::int32_t>();
    const bool is_sorted = std::ranges::is_sorted(numbers, std::ranges::less_equal());
    if (numbers.empty() || !is_sorted || !partitions.emplace(topic, std::move(numbers)).second) return false;
  }
  return in.ok();
}

void write_protocols(ByteWriter& out, const std::vector<Protocol>& protocols) {
  out.fixed(static_cast<std::uint32_t>(protocols.size()));
  for (const Protocol& protocol : protocols) {
    out.text(protocol.name);
    write_bytes(out, protocol.metadata);
  }
}

std::vector<Protocol> read_protocols(ByteReader& in) {
  std::vector<Protocol> protocols;
  const std::size_t count = in.count(kProtocolBytesMin);
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    Protocol& protocol = protocols.emplace_back();
    protocol.name = in.text();
    protocol.metadata = read_bytes(in);
  }
  return protocols;
}

void write_classic(ByteWriter& out, const std::optional<ClassicJoin>& classic) {
  out.fixed(static_cast<std::uint8_t>(classic.has_value()));
  if (!classic) return;
  out.fixed(classic->session_timeout_ms);
  write_protocols(out, classic->protocols);
}

bool read_classic(ByteReader& in, std::optional<ClassicJoin>& classic) {
  if (in.fixed<std::uint8_t>() == 0) return in.ok();
  const auto session_timeout_ms = in.fixed<std::int32_t>();
  classic = ClassicJoin{session_timeout_ms, read_protocols(in)};
  return in.ok() && !classic->protocols.empty();
}

void write_consumer(ByteWriter& out, const Consumer& consumer) {
  out.text(consumer.id);
  out.fixed(static_cast<std::uint8_t>(consumer.instance_id.has_value()));
  if (consumer.instance_id) out.text(*consumer.instance_id);
  out.text(consumer.rack_id);
  out.text(consumer.client_id);
  out.text(consumer.client_host);
  out.fixed(consumer.rebalance_timeout_ms);
  out.fixed(static_cast<std::uint32_t>(consumer.topics.size()));
  for (const std::string& topic : consumer.topics) out.text(topic);
  out.text(consumer.regex);
  out.text(consumer.assignor);
  out.fixed(consumer.epoch);
  out.fixed(consumer.previous_epoch);
  write_partitions(out, consumer.target);
  write_partitions(out, consumer.assigned);
  write_partitions(out, consumer.revoking);
}

bool read_consumer(ByteReader& in, Consumer& consumer) {
  consumer.id = in.text();
  if (in.fixed<std::uint8_t>() != 0) consumer.instance_id = in.text();
  consumer.rack_id = in.text();
  consumer.client_id = in.text();
  consumer.client_host = in.text();
  consumer.rebalance_timeout_ms = in.fixed<std::int32_t>();
  const std::size_t topics = in.count(4);
  for (std::size_t i = 0; i < topics && in.ok(); ++i)
    if (!consumer.topics.insert(in.text()).second) return false;
  consumer.regex = in.text();
  consumer.assignor = in.text();
  consumer.epoch = in.fixed<std::int32_t>();
  consumer.previous_epoch = in.fixed<std::int32_t>();
  return read_partitions(in, consumer.target) && read_partitions(in, consumer.assigned) &&
         read_partitions(in, consumer.revoking);
}

}  // namespace

void write_bytes(ByteWriter& out, const Slice& bytes) {
  out.sized(bytes.bytes());
}
Slice read_bytes(ByteReader& in) {
  return Slice::copy_of(in.sized());
}

void write_partition(ByteWriter& out, const TopicPartition& partition) {
  out.text(partition.topic);
  out.fixed(partition.partition);
}
TopicPartition read_partition(ByteReader& in) {
  TopicPartition partition;
  partition.topic = in.text();
  partition.partition = in.fixed<std::int32_t>();
  return partition;
}

void write_member(ByteWriter& out, const Member& member) {
  out.text(member.id);
  out.fixed(static_cast<std::uint8_t>(member.instance_id.has_value()));
  if (member.instance_id) out.text(*member.instance_id);
  out.text(member.client_id);
  out.text(member.client_host);
  out.fixed(member.session_timeout_ms);
  out.fixed(member.rebalance_timeout_ms);
  write_protocols(out, member.protocols);
  write_bytes(out, member.assignment);
}

Member read_member(ByteReader& in) {
  Member member;
  member.id = in.text();
  if (in.fixed<std::uint8_t>() != 0) member.instance_id = in.text();
  member.client_id = in.text();
  member.client_host = in.text();
  member.session_timeout_ms = in.fixed<std::int32_t>();
  member.rebalance_timeout_ms = in.fixed<std::int32_t>();
  member.protocols = read_protocols(in);
  member.assignment = read_bytes(in);
  return member;
}

void write_members(ByteWriter& out, const Members& members) {
  out.fixed(static_cast<std::uint32_t>(members.size()));
  for (const auto& [id, member] : members) write_member(out, member);
}

bool read_members(ByteReader& in, Members& members) {
  const std::size_t count = in.count(kMemberBytesMin);
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    Member member = read_member(in);
    std::string id = member.id;
    if (!members.emplace(std::move(id), std::move(member)).second) return false;
  }
  return in.ok();
}

void write_consumers(ByteWriter& out, const Consumers& consumers, bool with_classic) {
  out.fixed(static_cast<std::uint32_t>(consumers.size()));
  for (const auto& [id, consumer] : consumers) {
    write_consumer(out, consumer);
    if (with_classic) write_classic(out, consumer.classic);
  }
}

bool read_consumers(ByteReader& in, Consumers& consumers, bool with_classic) {
  const std::size_t count = in.count(kConsumerBytesMin);
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    Consumer consumer;
    if (!read_consumer(in, consumer) || (with_classic && !read_classic(in, consumer.classic))) return false;
    std::string id = consumer.id;
    if (!consumers.emplace(std::move(id), std::move(consumer)).second) return false;
  }
  return in.ok();
}

void write_offsets(ByteWriter& out, const Offsets& offsets, std::optional<Index> sent_after) {
  out.fixed(static_cast<std::uint32_t>(offsets.size()));
  for (const auto& [partition, committed] : offsets) {
    write_partition(out, partition);
    out.fixed(committed.offset.value);
    out.fixed(committed.leader_epoch);
    out.text(committed.metadata);
    out.fixed(committed.commit_ms);
    out.fixed(committed.expire_ms);
    out.uuid(committed.topic_id);
    if (sent_after) out.fixed(committed.sent > *sent_after ? committed.sent.value : 0);
  }
}

bool read_offsets(ByteReader& in, Offsets& offsets, bool with_sent) {
  const std::size_t count = in.count(kOffsetBytesMin);
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    TopicPartition partition = read_partition(in);
    Committed committed = read_committed(in);
    if (with_sent) committed.sent = Index(in.fixed<std::uint64_t>());
    if (!offsets.emplace(std::move(partition), std::move(committed)).second) return false;
  }
  return in.ok();
}

}  // namespace kontiki::group

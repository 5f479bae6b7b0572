#include "model/object_name.h"

#include "model/topic_name.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <tuple>

namespace kontiki {
namespace {

constexpr std::string_view kNoObjectTime = "none";
constexpr unsigned kObjectEpochShift = 32;

// Takes the text up to the next separator, and the separator.
std::string_view take_name_part(std::string_view& rest, char separator) {
  const std::string_view part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(rest.size(), part.size() + 1));
  return part;
}

// The callers print the value again and compare, so they notice any text that is no number.
template <class Number>
Number number_in_name(std::string_view text, int base = 10) {
  Number number = 0;
  return std::from_chars(text.data(), text.data() + text.size(), number, base).ec == std::errc() ? number : 0;
}

auto rank_in_chain(const ObjectName& name) {
  return std::tuple(name.id.value >> kObjectEpochShift, name.end, name.id);
}

}  // namespace

ObjectId make_object_id(Term term, std::uint64_t random) {
  const auto epoch = static_cast<std::uint64_t>(leader_epoch_of(term));
  return ObjectId(epoch << kObjectEpochShift |
                  std::max(static_cast<std::uint32_t>(random), std::uint32_t{1}));
}

std::string ObjectName::text() const {
  return fmt::format("{:020}-{:020}-{}-{:016x}-{:016x}", first.value, end.value,
                     newest_ms < 0 ? std::string(kNoObjectTime) : std::to_string(newest_ms), id.value,
                     previous.value);
}

bool ObjectName::is_valid() const {
  return first >= Offset(0) && end > first && newest_ms >= -1 && id != kNoObject;
}

std::optional<ObjectName> ObjectName::parse(std::string_view text) {
  std::string_view rest = text;
  ObjectName name;
  name.first = Offset(number_in_name<std::int64_t>(take_name_part(rest, '-')));
  name.end = Offset(number_in_name<std::int64_t>(take_name_part(rest, '-')));
  const std::string_view time = take_name_part(rest, '-');
  name.newest_ms = time == kNoObjectTime ? -1 : number_in_name<std::int64_t>(time);
  name.id = ObjectId(number_in_name<std::uint64_t>(take_name_part(rest, '-'), 16));
  name.previous = ObjectId(number_in_name<std::uint64_t>(rest, 16));
  if (!name.is_valid() || name.text() != text) return std::nullopt;
  return name;
}

std::string topic_folder(std::string_view topic, const TopicId& id) {
  return fmt::format("{}.{}/", topic, id.text());
}

std::string partition_folder(std::string_view topic, const TopicId& id, std::int32_t partition) {
  return fmt::format("{}{}/", topic_folder(topic, id), partition);
}

std::optional<ObjectPath> ObjectPath::parse(std::string_view text) {
  std::string_view rest = text;
  const std::string_view folder = take_name_part(rest, '/');
  const std::size_t dot = folder.rfind('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const auto id = Uuid::parse(folder.substr(dot + 1));
  const auto partition = number_in_name<std::int32_t>(take_name_part(rest, '/'));
  const auto name = ObjectName::parse(rest);
  if (!id || !name || partition < 0) return std::nullopt;
  ObjectPath path{std::string(folder.substr(0, dot)), *id, partition, *name};
  if (!is_valid_topic_name(path.topic) || path.text() != text) return std::nullopt;
  return path;
}

std::vector<ObjectName> chain_of(std::span<const ObjectName> listed, Offset below) {
  std::map<std::pair<ObjectId, Offset>, const ObjectName*> by_id;
  const ObjectName* last = nullptr;
  for (const ObjectName& name : listed) {
    if (name.first >= below) continue;
    by_id.emplace(std::pair(name.id, name.first), &name);
    if (last == nullptr || rank_in_chain(name) > rank_in_chain(*last)) last = &name;
  }
  std::vector<ObjectName> chain;
  while (last != nullptr) {
    chain.push_back(*last);
    // Two objects of one leader may share an id by chance, so the nearest earlier one counts.
    auto before = by_id.lower_bound({last->previous, last->first});
    const bool is_listed = before != by_id.begin() && (--before)->first.first == last->previous;
    last = is_listed ? before->second : nullptr;
  }
  std::ranges::reverse(chain);
  return chain;
}

}  // namespace kontiki

#include "gateway/messages/child_hasher.h"

#include "base/fnv.h"
#include "cli/times.h"
#include "model/child_jobs.h"

#include <boost/json/monotonic_resource.hpp>

#include <algorithm>
#include <array>
#include <cmath>
#include <ranges>
#include <span>
#include <utility>

namespace kontiki::gateway {
namespace {

using ContentKind = CallContents::Kind;

// A larger or deeper part of the data counts as one field.
constexpr std::size_t kDividedMembersMax = 32;
constexpr int kDividedDepthMax = 6;
// The further leaves of a child, and the further fields of a call, share one field.
constexpr std::size_t kLeavesOfChildMax = 64;
constexpr std::size_t kContentFieldsMax = 128;
constexpr std::size_t kContentHashesMax = 4 * kCallChildrenMax;
constexpr std::uint64_t kPathOfRest = 0;
// Smaller numbers and shorter texts are no random ids.
constexpr double kRandomNumberMin = 1e9;
constexpr std::size_t kRandomTextBytesMin = 8;
constexpr double kPresentWithinMs = 2 * 86'400'000.0;

std::uint64_t hash_of_number(auto number, std::uint64_t so_far) {
  return fnv1a(std::as_bytes(std::span(&number, 1)), so_far);
}

// It does not depend on the order of an object's members. The parser bounds the depth.
std::uint64_t hash_of_json(const json::value& value) {
  std::uint64_t hash = hash_of_number(std::to_underlying(value.kind()), fnv1a({}));
  if (const json::string* text = value.if_string()) return fnv1a(as_bytes(std::string_view(*text)), hash);
  if (const bool* flag = value.if_bool()) return hash_of_number(*flag, hash);
  if (const std::int64_t* number = value.if_int64()) return hash_of_number(*number, hash);
  if (const std::uint64_t* number = value.if_uint64()) return hash_of_number(*number, hash);
  if (const double* number = value.if_double()) return hash_of_number(*number, hash);
  if (const json::array* items = value.if_array())
    for (const json::value& item : *items) hash = hash_of_number(hash_of_json(item), hash);
  if (const json::object* members = value.if_object())
    for (const auto& member : *members)
      hash += hash_of_number(hash_of_json(member.value()), fnv1a(as_bytes(std::string_view(member.key()))));
  return hash;
}

// The result is never 0, which stands for a missing field.
std::uint64_t stored_hash(std::uint64_t hash) {
  return std::max<std::uint64_t>((hash ^ (hash >> 32)) & CallContents::kHashMask, 1);
}

void shorten_if_constant(CallContents::Field& field) {
  if (std::ranges::adjacent_find(field.hashes, std::ranges::not_equal_to()) == field.hashes.end())
    field.hashes.resize(1);
}

}  // namespace

ChildHasher::Path ChildHasher::Path::then(Bytes name) const {
  return {depth + 1, fnv1a(name, hash_of_number(hash, fnv1a({}))) | 1U};
}

// The number may count seconds, milliseconds, microseconds or nanoseconds.
bool ChildHasher::is_present_time(double number) const {
  return std::ranges::any_of(std::array{1e3, 1.0, 1e-3, 1e-6}, [&](double ms_in_unit) {
    return std::abs(number * ms_in_unit - static_cast<double>(now_ms_)) < kPresentWithinMs;
  });
}

bool ChildHasher::is_present_time(std::string_view text) const {
  constexpr std::string_view kForm = "2026-11-22T18:30:00";
  if (text.size() < kForm.size() || text[kForm.find('-')] != '-' || text[kForm.find(':')] != ':')
    return false;
  const auto day_ms = cli::parse_time(text.substr(0, kForm.find('T')), now_ms_);
  return day_ms && is_present_time(static_cast<double>(*day_ms));
}

void ChildHasher::add_leaf(Path path, std::uint64_t hash, ContentKind kind) {
  if (leaves_.size() - first_leaf_ < kLeavesOfChildMax)
    return leaves_.push_back({path, hash, children_, kind});
  if (leaves_.back().path.hash != kPathOfRest)
    leaves_.push_back({{kDividedDepthMax + 1, kPathOfRest}, 0, children_, ContentKind::kMayBeRandom});
  leaves_.back().hash += hash_of_number(hash, path.hash);
}

void ChildHasher::add_text(Path path, std::string_view text) {
  add_leaf(path, fnv1a(as_bytes(text)),
           text.size() < kRandomTextBytesMin ? ContentKind::kPlain
           : is_present_time(text)           ? ContentKind::kIncidental
                                             : ContentKind::kMayBeRandom);
}

void ChildHasher::add_json(Path path, const json::value& value) {
  const auto is_divided = [&](const auto* all) {
    return all != nullptr && !all->empty() && all->size() <= kDividedMembersMax &&
           path.depth < kDividedDepthMax;
  };
  if (const json::object* members = value.if_object(); is_divided(members)) {
    for (const auto& member : *members)
      add_json(path.then(as_bytes(std::string_view(member.key()))), member.value());
  } else if (const json::array* items = value.if_array(); is_divided(items)) {
    for (std::size_t i = 0; i < items->size(); ++i)
      add_json(path.then(std::as_bytes(std::span(&i, 1))), (*items)[i]);
  } else if (const json::string* text = value.if_string()) {
    add_text(path, *text);
  } else if (value.is_number()) {
    const auto number = value.to_number<double>();
    const bool is_plain = !value.is_double() && std::abs(number) < kRandomNumberMin;
    add_leaf(path, hash_of_json(value),
             is_plain                  ? ContentKind::kPlain
             : is_present_time(number) ? ContentKind::kIncidental
                                       : ContentKind::kMayBeRandom);
  } else {
    add_leaf(path, hash_of_json(value),
             value.is_structured() ? ContentKind::kMayBeRandom : ContentKind::kPlain);
  }
}

void ChildHasher::add(std::string_view queue, const JobToAdd& job) {
  const auto path_of = [](std::string_view name) { return Path().then(as_bytes(name)); };
  first_leaf_ = leaves_.size();
  add_leaf(path_of("queue"), fnv1a(as_bytes(queue)), ContentKind::kPlain);
  if (job.key) add_text(path_of("key"), *job.key);
  // A library draws the id, unless the handler has given one.
  if (!job.id.empty()) add_leaf(path_of("id"), fnv1a(as_bytes(job.id)), ContentKind::kIncidental);
  json::monotonic_resource memory;
  if (const auto data = records::parse_json(job.value, &memory))
    add_json(path_of("value"), *data);
  else
    add_text(path_of("value"), job.value);
  // Hooks add headers that change, such as the id of a span.
  for (const RecordHeader& header : job.headers)
    add_leaf(path_of("headers").then(as_bytes(header.name)), fnv1a(header.value.value_or(Bytes())),
             ContentKind::kIncidental);
  ++children_;
}

// The fields near the top come first, so those of the rest are the deepest.
CallContents ChildHasher::finish() {
  std::ranges::sort(leaves_, {}, &Leaf::path);
  CallContents contents{.children = children_};
  CallContents::Field rest{kPathOfRest, ContentKind::kMayBeRandom};
  std::size_t hashes_left = kContentHashesMax - children_;
  for (const auto leaves :
       leaves_ | std::views::chunk_by([](const Leaf& a, const Leaf& b) { return a.path == b.path; })) {
    const Path path = leaves.front().path;
    const auto is_as_first = [&](const Leaf& leaf) { return leaf.hash == leaves.front().hash; };
    const bool is_constant = leaves.size() == children_ && std::ranges::all_of(leaves, is_as_first);
    if (path.hash == kPathOfRest || contents.fields.size() == kContentFieldsMax ||
        (!is_constant && hashes_left < children_)) {
      rest.hashes.resize(children_);
      for (const Leaf& leaf : leaves) rest.hashes[leaf.child] += hash_of_number(leaf.hash, path.hash);
      continue;
    }
    CallContents::Field& field =
        contents.fields.emplace_back(path.hash, std::ranges::min(leaves, {}, &Leaf::kind).kind);
    field.hashes.resize(is_constant ? 1 : children_);
    for (const Leaf& leaf : leaves) field.hashes[is_constant ? 0 : leaf.child] = stored_hash(leaf.hash);
    if (!is_constant) hashes_left -= children_;
  }
  if (!rest.hashes.empty()) {
    for (std::uint64_t& hash : rest.hashes) hash = stored_hash(hash);
    shorten_if_constant(rest);
    contents.fields.push_back(std::move(rest));
  }
  std::ranges::sort(contents.fields, {}, &CallContents::Field::path);
  return contents;
}

}  // namespace kontiki::gateway

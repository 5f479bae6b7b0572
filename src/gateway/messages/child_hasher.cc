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

// A larger or deeper part of the data has one field for each form of its values.
constexpr std::size_t kDividedMembersMax = 32;
constexpr int kDividedDepthMax = 6;
// The further leaves of a child, and the further fields of a call, are the rest. It has one field for each form too.
constexpr std::size_t kLeavesOfChildMax = 64;
constexpr std::size_t kContentFieldsMax = 128;
constexpr std::size_t kContentHashesMax = 4 * kCallChildrenMax;
constexpr std::size_t kValueForms = 3;
constexpr int kDepthOfRest = kDividedDepthMax + 2;
// Smaller numbers and shorter texts are no random ids.
constexpr double kRandomNumberMin = 1e9;
constexpr std::size_t kRandomTextBytesMin = 8;
constexpr double kPresentWithinMs = 2 * 86'400'000.0;

std::uint64_t hash_of_number(auto number, std::uint64_t so_far) {
  return fnv1a(std::as_bytes(std::span(&number, 1)), so_far);
}

std::uint64_t hash_of_scalar(const json::value& value) {
  const std::uint64_t hash = hash_of_number(std::to_underlying(value.kind()), fnv1a({}));
  if (const bool* flag = value.if_bool()) return hash_of_number(*flag, hash);
  if (const std::int64_t* number = value.if_int64()) return hash_of_number(*number, hash);
  if (const std::uint64_t* number = value.if_uint64()) return hash_of_number(*number, hash);
  if (const double* number = value.if_double()) return hash_of_number(*number, hash);
  return hash;
}

constexpr std::string_view kFormOfTime = "2026-11-22T18:30:00";

bool is_like_time(std::string_view text) {
  return text.size() >= kFormOfTime.size() && text[kFormOfTime.find('-')] == '-' &&
         text[kFormOfTime.find(':')] == ':';
}

// The hashes of all other paths are odd.
std::uint64_t path_of_rest(std::size_t form) {
  return 2 * form;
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
  const auto day_ms = cli::parse_time(text.substr(0, kFormOfTime.find('T')), now_ms_);
  return day_ms && is_present_time(static_cast<double>(*day_ms));
}

ChildHasher::Leaf ChildHasher::leaf_of_text(Path path, std::string_view text) const {
  const std::uint64_t hash = fnv1a(as_bytes(text));
  if (text.size() < kRandomTextBytesMin) return {path, hash};
  if (!is_like_time(text)) return {path, hash, ContentKind::kMayBeRandom, Form::kOther};
  return {path, hash, is_present_time(text) ? ContentKind::kIncidental : ContentKind::kMayBeRandom,
          Form::kLikeTime};
}

ChildHasher::Leaf ChildHasher::leaf_of_json(Path path, const json::value& value) const {
  if (const json::string* text = value.if_string()) return leaf_of_text(path, *text);
  const std::uint64_t hash = hash_of_scalar(value);
  if (value.is_structured()) return {path, hash, ContentKind::kMayBeRandom};
  if (!value.is_number()) return {path, hash};
  const auto number = value.to_number<double>();
  if (std::abs(number) >= kRandomNumberMin)
    return {path, hash, is_present_time(number) ? ContentKind::kIncidental : ContentKind::kMayBeRandom,
            Form::kLikeTime};
  if (value.is_double()) return {path, hash, ContentKind::kMayBeRandom, Form::kOther};
  return {path, hash};
}

void ChildHasher::add_leaf(Leaf leaf, std::optional<Path> whole) {
  leaf.child = children_;
  const bool is_full = leaves_.size() - first_leaf_ >= kLeavesOfChildMax;
  if (!is_full && !whole) return leaves_.push_back(leaf);
  // A sum does not depend on the order of an object's members.
  leaf.hash = hash_of_number(leaf.hash, leaf.path.hash);
  leaf.kind = std::max(leaf.kind, ContentKind::kMayBeRandom);
  leaf.path = is_full ? Path{kDepthOfRest, path_of_rest(std::to_underlying(leaf.form))}
                      : whole->then(std::as_bytes(std::span(&leaf.form, 1)));
  const auto newest = std::span(leaves_).last(std::min(kValueForms, leaves_.size() - first_leaf_));
  const auto shared = std::ranges::find(newest, leaf.path, &Leaf::path);
  if (shared == newest.end()) return leaves_.push_back(leaf);
  shared->hash += leaf.hash;
  shared->kind = std::min(shared->kind, leaf.kind);
}

// The parser bounds the depth.
void ChildHasher::add_json(Path path, const json::value& value, std::optional<Path> whole) {
  const json::object* members = value.if_object();
  const json::array* items = value.if_array();
  const std::size_t size = members != nullptr ? members->size() : items != nullptr ? items->size() : 0;
  if (size == 0) return add_leaf(leaf_of_json(path, value), whole);
  if (!whole && (size > kDividedMembersMax || path.depth >= kDividedDepthMax)) whole = path;
  if (members != nullptr)
    for (const auto& member : *members)
      add_json(path.then(as_bytes(std::string_view(member.key()))), member.value(), whole);
  if (items != nullptr)
    for (std::size_t i = 0; i < size; ++i)
      add_json(path.then(std::as_bytes(std::span(&i, 1))), (*items)[i], whole);
}

void ChildHasher::add(std::string_view queue, const JobToAdd& job) {
  const auto path_of = [](std::string_view name) { return Path().then(as_bytes(name)); };
  first_leaf_ = leaves_.size();
  add_leaf({path_of("queue"), fnv1a(as_bytes(queue))});
  if (job.key) add_leaf(leaf_of_text(path_of("key"), *job.key));
  // An id that equals the token is not the handler's. A library draws it anew in each delivery.
  if (!job.id.empty() && job.id != job.token) add_leaf(leaf_of_text(path_of("id"), job.id));
  json::monotonic_resource memory;
  if (const auto data = records::parse_json(job.value, &memory))
    add_json(path_of("value"), *data);
  else
    add_leaf(leaf_of_text(path_of("value"), job.value));
  // Hooks add headers that change, such as the id of a span.
  for (const RecordHeader& header : job.headers)
    add_leaf({path_of("headers").then(as_bytes(header.name)), fnv1a(header.value.value_or(Bytes())),
              ContentKind::kIncidental, Form::kLikeTime});
  ++children_;
}

// The fields near the top come first, so those of the rest are the deepest.
CallContents ChildHasher::finish() {
  std::ranges::sort(leaves_, {}, &Leaf::path);
  auto columns =
      leaves_ | std::views::chunk_by([](const Leaf& a, const Leaf& b) { return a.path == b.path; });
  const auto varies = [this](const auto& leaves) {
    return leaves.size() != children_ ||
           std::ranges::adjacent_find(leaves, std::ranges::not_equal_to(), &Leaf::hash) != leaves.end();
  };
  const bool fits =
      std::cmp_less_equal(std::ranges::distance(columns), kContentFieldsMax) &&
      static_cast<std::size_t>(std::ranges::count_if(columns, varies)) * children_ <= kContentHashesMax;
  std::size_t hashes_left = kContentHashesMax - (fits ? 0 : kValueForms * children_);
  CallContents contents{.children = children_};
  std::array<CallContents::Field, kValueForms> rests;
  for (std::size_t form = 0; form < kValueForms; ++form)
    rests[form] = {path_of_rest(form), ContentKind::kIncidental};
  for (const auto leaves : columns) {
    const Path path = leaves.front().path;
    const bool is_constant = !varies(leaves);
    if (path.depth == kDepthOfRest || contents.fields.size() == kContentFieldsMax ||
        (!is_constant && hashes_left < children_)) {
      for (const Leaf& leaf : leaves) {
        CallContents::Field& rest = rests[std::to_underlying(leaf.form)];
        rest.hashes.resize(children_);
        rest.hashes[leaf.child] += hash_of_number(leaf.hash, path.hash);
        rest.kind = std::min(rest.kind, std::max(leaf.kind, ContentKind::kMayBeRandom));
      }
      continue;
    }
    CallContents::Field& field =
        contents.fields.emplace_back(path.hash, std::ranges::min(leaves, {}, &Leaf::kind).kind);
    field.hashes.resize(is_constant ? 1 : children_);
    for (const Leaf& leaf : leaves) field.hashes[is_constant ? 0 : leaf.child] = stored_hash(leaf.hash);
    if (!is_constant) hashes_left -= children_;
  }
  for (CallContents::Field& rest : rests) {
    if (rest.hashes.empty()) continue;
    for (std::uint64_t& hash : rest.hashes)
      if (hash != 0) hash = stored_hash(hash);
    shorten_if_constant(rest);
    contents.fields.push_back(std::move(rest));
  }
  std::ranges::sort(contents.fields, {}, &CallContents::Field::path);
  return contents;
}

}  // namespace kontiki::gateway

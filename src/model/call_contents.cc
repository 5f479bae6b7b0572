#include "model/call_contents.h"

#include "base/bytes_io.h"
#include "base/fnv.h"
#include "model/child_jobs.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <span>
#include <utility>

namespace kontiki {
namespace {

using ContentField = CallContents::Field;
using ContentHashes = std::vector<std::uint64_t>;

constexpr std::size_t kContentHashBytes = 6, kContentFieldBytesMin = 19;

// One of the two lists, while they are compared. Each vector has a hash for each child.
struct ComparedChildren {
  // These hashes cover the fields that must stay the same.
  ContentHashes lasting;
  // These cover the new values that may be random.
  ContentHashes renewed;

  // The indexes of the children, by their lasting hashes.
  std::vector<std::int32_t> sorted() const {
    std::vector<std::int32_t> indexes(lasting.size());
    std::iota(indexes.begin(), indexes.end(), 0);
    std::ranges::stable_sort(indexes, {},
                             [this](std::int32_t at) { return lasting[static_cast<std::size_t>(at)]; });
    return indexes;
  }
};

ContentHashes hashes_of_children(const ContentField* field, std::size_t children) {
  if (field != nullptr && field->hashes.size() == children) return field->hashes;
  return ContentHashes(children, field == nullptr ? 0 : field->hashes.front());
}

void mix_hashes(ContentHashes& into, const ContentHashes& hashes) {
  for (std::size_t i = 0; i < into.size(); ++i)
    into[i] = fnv1a(std::as_bytes(std::span(&hashes[i], 1)), into[i] + 1);
}

// A new version of the handler may also add a field to all children, or drop one.
bool has_only_new_values(ContentHashes before, ContentHashes now) {
  const std::size_t children = before.size();
  std::erase(before, 0);
  std::erase(now, 0);
  if (before.size() != now.size())
    return before.size() + now.size() == children && (before.empty() || now.empty());
  std::ranges::sort(before);
  return std::ranges::none_of(now,
                              [&](std::uint64_t hash) { return std::ranges::binary_search(before, hash); });
}

void compare_field(const ContentField* saved, const ContentField* asked, ComparedChildren& before,
                   ComparedChildren& now) {
  using enum CallContents::Kind;
  const std::size_t children = before.lasting.size();
  const ContentHashes old_hashes = hashes_of_children(saved, children),
                      new_hashes = hashes_of_children(asked, children);
  auto kind = kIncidental;
  for (const ContentField* field : {saved, asked})
    if (field != nullptr && field->hashes.size() > 1) kind = std::min(kind, field->kind);
  const bool is_on_both_sides = saved != nullptr && asked != nullptr;
  if ((kind == kPlain && is_on_both_sides) || !has_only_new_values(old_hashes, new_hashes)) {
    mix_hashes(before.lasting, old_hashes);
    mix_hashes(now.lasting, new_hashes);
  } else if (kind != kIncidental) {
    mix_hashes(before.renewed, old_hashes);
    mix_hashes(now.renewed, new_hashes);
  }
}

}  // namespace

Slice encode_call_contents(const CallContents& contents) {
  ByteWriter out;
  out.fixed(static_cast<std::uint32_t>(contents.children));
  out.fixed(static_cast<std::uint32_t>(contents.fields.size()));
  for (const ContentField& field : contents.fields) {
    out.fixed(field.path);
    out.fixed(std::to_underlying(field.kind));
    out.fixed(static_cast<std::uint32_t>(field.hashes.size()));
    for (const std::uint64_t hash : field.hashes) {
      out.fixed(static_cast<std::uint32_t>(hash));
      out.fixed(static_cast<std::uint16_t>(hash >> 32));
    }
  }
  return out.take();
}

std::optional<CallContents> decode_call_contents(Bytes bytes) {
  constexpr std::size_t kFieldsMax = 256;
  ByteReader in(bytes);
  CallContents contents{.children = in.fixed<std::uint32_t>()};
  const std::size_t count = in.count(kContentFieldBytesMin);
  if (contents.children > kCallChildrenMax || count > kFieldsMax) return std::nullopt;
  contents.fields.resize(count);
  for (ContentField& field : contents.fields) {
    field.path = in.fixed<std::uint64_t>();
    field.kind = static_cast<CallContents::Kind>(in.fixed<std::uint8_t>());
    field.hashes.resize(in.count(kContentHashBytes));
    for (std::uint64_t& hash : field.hashes) {
      hash = in.fixed<std::uint32_t>();
      hash |= std::uint64_t{in.fixed<std::uint16_t>()} << 32;
    }
    if (field.kind > CallContents::Kind::kIncidental ||
        (field.hashes.size() != 1 && field.hashes.size() != contents.children))
      return std::nullopt;
  }
  const bool rises = std::ranges::adjacent_find(contents.fields, std::ranges::greater_equal(),
                                                &ContentField::path) == contents.fields.end();
  return in.at_end() && rises ? std::optional(std::move(contents)) : std::nullopt;
}

Result<std::vector<std::int32_t>, CallMismatch> match_children(const CallContents& saved,
                                                               const CallContents& asked) {
  if (saved.children != asked.children) return unexpected(CallMismatch::kOtherCount);
  std::map<std::uint64_t, std::pair<const ContentField*, const ContentField*>> by_path;
  for (const ContentField& field : saved.fields) by_path[field.path].first = &field;
  for (const ContentField& field : asked.fields) by_path[field.path].second = &field;
  const ContentHashes none(saved.children);
  ComparedChildren before{none, none}, now{none, none};
  for (const auto& [path, both] : by_path) compare_field(both.first, both.second, before, now);

  const std::vector<std::int32_t> old_order = before.sorted(), new_order = now.sorted();
  std::vector<std::int32_t> indexes(saved.children);
  bool is_ambiguous = false;
  for (std::size_t rank = 0; rank < indexes.size(); ++rank) {
    const auto old_at = static_cast<std::size_t>(old_order[rank]),
               new_at = static_cast<std::size_t>(new_order[rank]);
    if (before.lasting[old_at] != now.lasting[new_at]) return unexpected(CallMismatch::kOtherChildren);
    indexes[old_at] = new_order[rank];
    if (rank == 0) continue;
    const auto old_left = static_cast<std::size_t>(old_order[rank - 1]),
               new_left = static_cast<std::size_t>(new_order[rank - 1]);
    is_ambiguous |=
        before.lasting[old_left] == before.lasting[old_at] &&
        (before.renewed[old_left] != before.renewed[old_at] || now.renewed[new_left] != now.renewed[new_at]);
  }
  if (is_ambiguous) return unexpected(CallMismatch::kAmbiguous);
  return indexes;
}

}  // namespace kontiki

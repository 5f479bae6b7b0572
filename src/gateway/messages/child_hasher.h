// ChildHasher: makes the CallContents of one call. It divides JSON data into its fields. Pure; it lives for one request.
// See docs/design/steps.md.
#pragma once

#include "gateway/messages/job_to_add.h"
#include "model/call_contents.h"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace kontiki::gateway {

class ChildHasher {
 public:
  // A time counts as the present one if it is within two days of `now_ms`.
  explicit ChildHasher(std::int64_t now_ms) : now_ms_(now_ms) {}

  void add(std::string_view queue, const JobToAdd& job);
  // The encoded result has at most kCallContentsBytesMax bytes.
  CallContents finish();

 private:
  struct Path {
    int depth = 0;
    std::uint64_t hash = 0;

    Path then(Bytes name) const;
    friend auto operator<=>(const Path&, const Path&) = default;
  };
  // Only values of one form share a field, so a new time cannot hide a page's number. Unlike the kind of a value, its
  // form does not change as time passes.
  enum class Form : std::uint8_t { kSmall, kLikeTime, kOther };
  // This is the value of one field in one child.
  struct Leaf {
    Path path;
    std::uint64_t hash = 0;
    CallContents::Kind kind = CallContents::Kind::kPlain;
    Form form = Form::kSmall;
    std::uint32_t child = 0;
  };

  Leaf leaf_of_text(Path path, std::string_view text) const;
  // The value has no members.
  Leaf leaf_of_json(Path path, const json::value& value) const;
  // `whole` is the path of the large part of the data that the value belongs to, if any.
  void add_json(Path path, const json::value& value, std::optional<Path> whole = std::nullopt);
  void add_leaf(Leaf leaf, std::optional<Path> whole = std::nullopt);
  bool is_present_time(double number) const;
  bool is_present_time(std::string_view text) const;

  const std::int64_t now_ms_;
  std::uint32_t children_ = 0;
  // Each child has a bounded number of these.
  std::vector<Leaf> leaves_;
  // The leaves of the newest child begin at this index.
  std::size_t first_leaf_ = 0;
};

}  // namespace kontiki::gateway

// RecordView: one message as a consumer sees it. It points into memory that must outlive it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::records {

struct RecordView {
  std::string_view topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = -1;
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
  std::vector<std::pair<std::string_view, std::optional<std::string_view>>> headers;
  // A broker or a restore has written its batch. Some headers count only then, because clients pass headers on.
  bool is_moved_or_restored = false;
};

}  // namespace kontiki::records

// Bucket: the objects below one prefix of an S3-compatible bucket (docs/design/backup.md). Its functions block, and try again
// after a failure that may pass. One thread uses it at a time.
//
// A name is relative to the prefix, and passes is_plain_name().
#pragma once

#include "bucket/address.h"
#include "bucket/key_sources.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::bucket {

struct SizedObject {
  std::string name;
  std::uint64_t bytes = 0;
};

// The bucket exists, but lacks the object or the bytes that were asked for.
bool lacks_object(const Failure& failure);
// It is empty unless `place` is a bucket whose endpoint ends in its name. It has whole sentences.
std::string endpoint_warning(const std::string& place, const Access& access);

class Bucket {
 public:
  // It checks the flags and the variables, and sends nothing. Requires that check_place() has accepted `access`.
  static Outcome<Bucket> open(Address address, const Access& access);

  std::string address_of(const std::string& name) const;
  const std::string& url() const { return url_; }
  const std::string& key_source() const { return keys_.source_name(); }

  Outcome<void> put(const std::string& name, std::string_view bytes);
  // kNotFound if the object or the bucket does not exist.
  Outcome<std::string> get(const std::string& name);
  // Fills `into` with the bytes from `at` on. kNotFound also if the object is shorter.
  Outcome<void> get_range(const std::string& name, std::uint64_t at, std::span<std::byte> into);
  // It is no failure if the object does not exist.
  Outcome<void> remove(const std::string& name);
  // All objects whose names begin with `start`.
  Outcome<std::vector<std::string>> objects(const std::string& start) { return list(start, false); }
  // The first `count_max` of them, with their sizes. Unless `before` is empty, the listing ends before that name.
  Outcome<std::vector<SizedObject>> sized_objects(const std::string& start, const std::string& before = {},
                                                  std::size_t count_max = SIZE_MAX) {
    return list_sized(start, false, before, count_max);
  }
  // The folders directly below the prefix, without a slash.
  Outcome<std::vector<std::string>> folders() { return list("", true); }

 private:
  Bucket(Address address, std::string url, std::string region, KeySource source)
      : address_(std::move(address)),
        url_(std::move(url)),
        region_(std::move(region)),
        keys_(std::move(source)) {}

  Outcome<std::vector<std::string>> list(const std::string& start, bool only_folders);
  Outcome<std::vector<SizedObject>> list_sized(const std::string& start, bool only_folders,
                                               const std::string& before_name, std::size_t count_max);
  Outcome<std::vector<SizedObject>> list_at(bool at_endpoint, const std::string& start, bool only_folders,
                                            const std::string& before_name, std::size_t count_max);
  // `action` follows "cannot" in a failure.
  Outcome<std::string> send(const std::string& action, posix::WebRequest request);
  Outcome<std::string> send_once(posix::WebRequest request, const Keys& keys);

  Address address_;
  // It is that of the whole bucket, and ends with a slash.
  std::string url_;
  std::string region_;
  KeyCache keys_;
  posix::WebClient web_;
  bool has_answered_ = false;
  // It has no value until a listing has succeeded.
  std::optional<bool> lists_at_endpoint_;
};

}  // namespace kontiki::bucket

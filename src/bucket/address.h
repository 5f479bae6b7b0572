// Where a bucket is, and how it is reached. Values, and pure functions. An error is the end of a sentence that begins with
// the flag.
#pragma once

#include "base/result.h"

#include <string>
#include <string_view>

namespace kontiki::bucket {

struct Address {
  std::string name;
  // It is empty, or ends with a slash.
  std::string prefix;

  // Reads s3://NAME/PREFIX.
  static Result<Address, std::string> parse(std::string_view text);
};

// Whether it has only letters, digits and "/._-", and no part of its path is empty, "." or "..". It may end with a slash.
bool is_plain_name(std::string_view name);
// Whether the text is plainly meant as an address, and so names no folder. That includes one in quotes, one with a single slash,
// and an ARN. A path that begins with "/" or "./" is always a folder.
bool is_url(std::string_view text);

// The flags --bucket-*.
struct Access {
  // Empty means the one of the variables, or else AWS.
  std::string endpoint = {};
  std::string keys_file = {};
  bool uses_instance_role = false;

  friend bool operator==(const Access&, const Access&) = default;
};

Result<void, std::string> check_endpoint(const std::string& url);
// `place` is a folder or a bucket. The error is a whole sentence.
Result<void, std::string> check_place(const std::string& place, const Access& access);

}  // namespace kontiki::bucket

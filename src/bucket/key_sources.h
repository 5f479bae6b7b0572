// The sources of a bucket's keys (docs/reference/backups.md). Fetching blocks the calling thread.
#pragma once

#include "bucket/address.h"
#include "bucket/answers.h"

#include <cstdint>
#include <functional>
#include <string>

namespace kontiki::bucket {

struct Keys {
  std::string id = {};
  std::string secret = {};
  std::string token = {};
  // By the wall clock.
  std::int64_t expires_ms = INT64_MAX;

  friend bool operator==(const Keys&, const Keys&) = default;
};

struct KeySource {
  // It follows "the keys of", and holds no secret.
  std::string name;
  // It reads files and asks servers anew each time.
  std::function<Outcome<Keys>()> fetch;
};

// The first source that the flags or the variables name. It sends nothing, and never falls back to another source.
Outcome<KeySource> choose_key_source(const Access& access, const std::string& region);

// The keys of one source, renewed before they expire. Owned by a Bucket.
class KeyCache {
 public:
  explicit KeyCache(KeySource source) : source_(std::move(source)) {}

  const std::string& source_name() const { return source_.name; }
  Outcome<Keys> current();
  // After a refusal. The next call of current() asks the source.
  void forget() { keys_.expires_ms = renewal_ms_ = 0; }

 private:
  KeySource source_;
  Keys keys_{.expires_ms = 0};
  // Invariant: it is not later than the end of the keys.
  std::int64_t renewal_ms_ = 0;
};

}  // namespace kontiki::bucket

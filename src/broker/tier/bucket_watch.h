// BucketWatch: probes the broker's bucket, names it in the metadata, and raises the findings about it. Tiers owns it, and
// uses it only on shard 0.
#pragma once

#include "broker/shard/lifetime.h"
#include "env/object_store.h"

#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::broker {

class ShardContext;

class BucketWatch {
 public:
  explicit BucketWatch(ShardContext& shard) : shard_(shard) {}

  // Runs once a second while the broker has a bucket, or the cluster may need one. False if neither is so.
  bool tend();
  // A request of any shard has failed.
  void failed(const std::string& message);

 private:
  bool judge_address();
  void name_bucket();
  void probe();
  void read_probe(const std::string& name);
  void list_probe(const std::string& name);
  void remove_probe(const std::string& name);
  void probed(const Result<void, env::ObjectError>& result);
  env::ObjectStore& store() const;

  ShardContext& shard_;
  // A probe has succeeded since the last failure.
  bool works_ = false;
  std::int64_t next_probe_us_ = 0;
  std::optional<std::int64_t> probing_since_us_;
  bool is_naming_ = false;
  // The metadata had no tiered topic at this index.
  std::optional<std::uint64_t> searched_at_;
  Lifetime lifetime_;
};

}  // namespace kontiki::broker

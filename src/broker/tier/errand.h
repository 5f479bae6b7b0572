// Errand: a piece of work with the bucket that takes several steps. Tiers owns it, and it lives on that shard. Destroying it
// ends it, though a request that is under way may still be carried out.
#pragma once

#include "broker/shard/lifetime.h"
#include "env/object_store.h"
#include "model/ids.h"
#include "partition/command.h"

#include <functional>
#include <span>
#include <string>
#include <utility>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

class Errand {
 public:
  // It runs once, in a task of its own, and may destroy the errand.
  using Done = std::function<void(bool has_succeeded)>;

  virtual ~Errand() = default;
  Errand(const Errand&) = delete;
  Errand& operator=(const Errand&) = delete;

 protected:
  Errand(ShardContext& shard, Done done) : shard_(shard), done_(std::move(done)) {}

  env::ObjectStore& store() const;
  void finish(bool has_succeeded);
  // Reports the failure of the bucket, and finishes.
  void fail(const env::ObjectError& error);
  // Lists a partition's folder, up to the name `before` unless that is empty. A failure finishes the errand.
  void list_folder(const std::string& folder, std::string before,
                   std::function<void(std::span<const env::ListedObject>)> listed);
  // Null unless this broker serves the partition in this term.
  PartitionHost* leader_in(LogId log_id, Term term) const;
  // Proposes the command, and finishes when its place in the log is applied, or when the lead ends.
  void commit(LogId log_id, Term term, const partition::Command& command);

  ShardContext& shard_;
  Lifetime lifetime_;

 private:
  void try_commit(LogId log_id, Term term, const Slice& command, Index proposed);

  Done done_;
};

// Tells the BucketWatch on shard 0.
void report_bucket_failure(ShardContext& shard, const std::string& message);
// The cluster has named this broker's bucket.
bool has_bucket_of_cluster(const ShardContext& shard);
// Whether the broker may upload and delete there. A copy of a data folder has the topic ids of its original, which may still
// run. So it only reads until a start without --accept-old-copy confirms it.
bool may_change_bucket(const ShardContext& shard);

}  // namespace kontiki::broker

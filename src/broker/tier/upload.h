// Upload: the leader reads the next committed records of a partition, puts them into the bucket as one object, and then
// commits the object's row.
#pragma once

#include "broker/log/wake_up.h"
#include "broker/tier/errand.h"
#include "model/object_bytes.h"
#include "partition/partition.h"

#include <cstddef>
#include <cstdint>
#include <string>

namespace kontiki::broker {

// The objects of earlier eras have lower ids.
ObjectId first_object_id_of_era(Term term);

// The first offset that the next object of this replica would have.
Offset next_upload_of(const PartitionHost& host);
// Retention has taken the records behind the newest object from this replica, before the topic became tiered. An earlier
// leader still had them. The next object covers their offsets, so that readers pass them.
bool has_expired_behind_objects(const PartitionHost& host);

class Upload final : public Errand {
 public:
  // Requires that the host serves, and has decided records or expired ones behind its newest object.
  Upload(PartitionHost& host, std::string folder, Done done);

  Term term() const { return term_; }
  // With the batches that were left out.
  std::size_t read_bytes() const { return read_bytes_; }
  bool is_full() const { return is_full_; }
  // The bucket has had the object for this long, and has not answered. It is 0 at other times.
  std::int64_t unanswered_us() const;

 private:
  void read();
  void put();

  const LogId log_id_;
  const Term term_;
  const std::string folder_;
  // Its end is the position of the read.
  ObjectName name_;
  ObjectWriter writer_;
  std::size_t read_bytes_ = 0;
  bool is_full_ = false;
  std::optional<std::int64_t> put_us_;
  WakeUp wake_up_{[this] { read(); }};
};

}  // namespace kontiki::broker

// Sweep: lists a folder of the bucket, and deletes the objects that end at or below an offset. Nothing else ever deletes an
// object. It never asks whether the log knows an object, because the log may have gone back in time.
#pragma once

#include "broker/tier/errand.h"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

class Sweep final : public Errand {
 public:
  // The folder is that of a partition, whose committed start is `start`. Or it is that of a deleted topic, without a start.
  Sweep(ShardContext& shard, std::string folder, std::optional<Offset> start, Done done);

 private:
  void list();
  void listed(const std::vector<env::ListedObject>& objects);
  void remove_next();

  const std::string folder_;
  const std::optional<Offset> start_;
  // The oldest is at the back.
  std::vector<std::string> doomed_;
  std::size_t removing_ = 0;
  bool lists_again_ = false;
  std::optional<env::ObjectError> error_;
};

// It is larger than the names of the folder's objects that begin below the offset, and smaller than the others.
std::string name_bound_at(const std::string& folder, Offset offset);

}  // namespace kontiki::broker

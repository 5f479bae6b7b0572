// Inventory: the result of comparing a listing of a partition's folder with its rows. So a loss is found without a reader,
// and by every new leader. A value of the leader, with the errand that makes it. See docs/design/storage.md.
#pragma once

#include "broker/tier/errand.h"
#include "model/finding.h"
#include "partition/tier.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace kontiki::broker {

struct Inventory {
  // The log needs these offsets, and the bucket lacks them.
  struct Missing {
    Offset from;
    Offset end;
  };
  // These objects have messages that the log lacks: it has gone back in time, or a copy of it has uploaded them.
  struct LeftOut {
    std::size_t objects = 0;
    // These are the lowest and the highest of their ends.
    Offset first_end;
    Offset last_end;
    std::int64_t newest_ms = -1;
    // No object of the log ends in that range, now or later.
    bool is_apart = false;
  };

  // Requires that the host serves. Only the rows below `listed_below` are older than the listing.
  static Inventory of(const PartitionHost& host, const std::string& folder,
                      std::span<const env::ListedObject> listed, Offset listed_below);

  // Null if the start has passed all missing offsets.
  const Missing* first_missing(Offset start) const;
  // A local record goes after its upload, so a bucket that is not the partition's must get none.
  // `is_doubted`: most brokers may have another endpoint.
  bool allows_uploads(Offset start, bool is_doubted) const;
  std::optional<Finding> finding_of_missing(PartitionHost& host, const std::string& folder) const;
  std::optional<Finding> finding_of_left_out(PartitionHost& host, const std::string& folder) const;

  // Invariant: in both lists, the offsets rise. The rows and the gaps bound them.
  std::vector<Missing> missing;
  std::vector<LeftOut> left_out;
  std::size_t listed_objects = 0;
  bool has_any_row = false;
  bool has_newest_row = false;
  // The bucket has objects that end at or below the start.
  bool has_deleted = false;
};

class Stocktaking final : public Errand {
 public:
  // Requires that the host serves. `take` runs before a success.
  Stocktaking(PartitionHost& host, const std::string& folder, std::function<void(Inventory)> take, Done done);
};

}  // namespace kontiki::broker

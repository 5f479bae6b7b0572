// QuotaTable: the quotas of users and client ids. A value; part of the Cluster.
#pragma once

#include "base/bytes_io.h"
#include "metadata/changes.h"
#include "metadata/command.h"

#include <cstdint>

namespace kontiki::metadata {

class QuotaTable {
 public:
  const Quotas& all() const { return quotas_; }

  // `level` is the cluster's feature level.
  Error check(const SetQuotas& command, std::uint32_t level) const;
  void execute(const SetQuotas& command, ApplyResult& result);

  bool read(ByteReader& in);
  friend bool operator==(const QuotaTable&, const QuotaTable&) = default;

 private:
  // Invariant: each has a value. Bounded by kQuotasMax.
  Quotas quotas_;
};

}  // namespace kontiki::metadata

// Folder: the data folder of a stopped broker, read into memory as far as its write-ahead logs go. Changes nothing.
// Blocking.
#pragma once

#include "broker/cluster/identity.h"
#include "env/disk.h"
#include "recovery/log_source.h"
#include "recovery/report.h"
#include "recovery/states.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::recovery {

enum class LogKind : std::uint8_t { kPartition, kGroups, kTransactions };
LogKind kind_of_topic(const std::string& name);

Outcome<broker::Identity> identity_of(env::Disk& disk, const std::string& dir);

struct Folder {
  static Outcome<Folder> open(env::Disk& disk, const std::string& dir);
  Outcome<LogSource> source(LogId log_id) const;
  // Reads every entry of every log.
  Outcome<Report> report() const;
  Outcome<Copy> report(LogId log_id) const;

  env::Disk* disk = nullptr;
  std::string dir = {};
  broker::Identity identity = {};
  std::vector<Shard> shards = {};
  bool is_alone = false;  // the cluster has no other broker
  MetadataState metadata = {};
  std::map<LogId, std::vector<Entry>> borrowed = {};  // source() adds these
};

}  // namespace kontiki::recovery

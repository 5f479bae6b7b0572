#include "broker/cluster/mixed_copies.h"

#include "base/log.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/small_file.h"
#include "broker/shard/shard_context.h"
#include "model/finding.h"

#include <fmt/format.h>

#include <optional>
#include <string>

namespace kontiki::broker {
namespace {

constexpr const char* kMixedCopiesName = "mixed-copies";

Finding mixed_copies_finding(NodeId broker) {
  return {
      FindingKind::kMixedCopies,
      broker,
      {},
      fmt::format(
          "broker {} has found that the data folders are copies of different moments, or that one is missing",
          broker.value),
      "Each partition has gone on from the newest copy that it found. Messages from after the oldest copy may be "
      "missing. So may older jobs that moved between the copies' moments: dead letters, redriven jobs and delayed "
      "messages. A transaction may be there in part. Check your data, or restore a backup instead. To confirm this "
      "state, restart the brokers one by one without --accept-old-copy."};
}

}  // namespace

void report_mixed_copies(ShardContext& first) {
  if (first.findings().all().contains({FindingKind::kMixedCopies, first.self(), std::nullopt})) return;
  const Finding finding = mixed_copies_finding(first.self());
  first.findings().raise(finding);
  const Slice text = Slice::copy_of(finding.text);
  const std::string& dir = first.options().data_dir;
  if (const auto written = replace_small_file(first.broker().disk(), dir, kMixedCopiesName, text); !written)
    log(LogLevel::kWarning, "Cannot write {}/{}: {}. This finding ends at the next start.", dir,
        kMixedCopiesName, env::to_string(written.error()));
}

void recall_mixed_copies(ShardContext& first) {
  env::Disk& disk = first.broker().disk();
  const std::string& dir = first.options().data_dir;
  const auto file = read_small_file(disk, dir, kMixedCopiesName, 1);
  if (!file && file.error() == env::DiskError::kNotFound) return;
  if (first.options().accept_old_copy) return first.findings().raise(mixed_copies_finding(first.self()));
  const std::string path = fmt::format("{}/{}", dir, kMixedCopiesName);
  if (const auto removed = disk.remove(path); !removed)
    return log(LogLevel::kWarning, "Cannot remove {}: {}. The next start tries again.", path,
               env::to_string(removed.error()));
  log(LogLevel::kWarning, "This start without --accept-old-copy confirms the copies of different moments.");
}

}  // namespace kontiki::broker

#include "multiraft/loss/contradicted_copy.h"

#include <fmt/format.h>

namespace kontiki::multiraft {

Finding contradicted_copy(NodeId broker, LogId id, const std::string& dir) {
  return {
      .kind = FindingKind::kDamagedCopy,
      .broker = broker,
      .log = id,
      .text = fmt::format(
          "broker {} has committed entries that the leader has lost, and keeps its copy aside", broker.value),
      .advice = fmt::format(
          "Acknowledged messages may exist only in this copy. Stop broker {}, and copy {} to save them. Then start "
          "it once with --accept-old-copy true, which gives them up and refills the replica. Check the disks of "
          "the other brokers.",
          broker.value, dir),
      .traits = {.advises_a_stop = true}};
}

}  // namespace kontiki::multiraft

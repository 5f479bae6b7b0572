// The ends of children, as their leader reads them for a report, and the command that follows the parent's answer.
// See docs/design/steps.md.
#pragma once

#include "broker/queue/steps/steps_reader.h"
#include "partition/children/child_commands.h"
#include "partition/children/children.h"
#include "share/window.h"

#include <optional>
#include <span>
#include <string>

namespace kontiki::broker {

class PartitionHost;

// The child has ended. None: its steps cannot be read yet. If a load from the disk helps, `wake_up` follows it.
std::optional<partition::ChildEnds::End> read_child_end(const PartitionHost& host,
                                                        const partition::Children::Row& child,
                                                        StepsReader& reader, WakeUp& wake_up);

// What a queue keeps of a settled child.
struct KeptEnds {
  bool results = false;
  bool null_results = false;
  bool letters = false;
};
// The change finishes the jobs that wait in the window with an end that the queue does not keep. The offsets rise.
share::Change finishing_of_children(const std::string& group, const share::Window& window,
                                    std::span<const Offset> settled, KeptEnds kept);

}  // namespace kontiki::broker

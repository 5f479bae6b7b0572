// The children's leader uses these functions to read ends for a report, and to finish children after the parent's answer.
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

// The child must have ended. The result is none if its steps cannot be read yet.
// If the read waits for the disk, `wake_up` runs after that load.
std::optional<partition::ChildEnds::End> read_child_end(const PartitionHost& host,
                                                        const partition::Children::Row& child,
                                                        StepsReader& reader, WakeUp& wake_up);

// These flags say which ends of settled children the queue stores.
struct KeptEnds {
  bool results = false;
  bool null_results = false;
  bool letters = false;
};
// The returned change finishes the settled children whose ends the queue does not store. The offsets must rise.
share::Change finishing_of_children(const std::string& group, const share::Window& window,
                                    std::span<const Offset> settled, KeptEnds kept);

}  // namespace kontiki::broker

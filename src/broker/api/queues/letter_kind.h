// Which records of a topic a redrive or a drop may take for dead letters. Pure.
#pragma once

#include "base/result.h"
#include "metadata/cluster.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::broker {

enum class LetterKind : std::uint8_t {
  kAnyRecord,    // the topic has no jobs, and a program may write letters without headers
  kInQueue,      // the queue takes letters, and may have jobs of its own
  kAmongOthers,  // share groups read the topic, or its records wait for their time
};

// The error is a sentence for the user: the topic is a queue that takes no letters.
Result<LetterKind, std::string> letter_kind(const metadata::Cluster& cluster, const metadata::Topic& topic);

// Whether the topic takes dead letters and is no queue. A letter that is sent there stays a letter.
bool only_keeps_letters(const metadata::Cluster& cluster, std::string_view name);
// The group is the only record of which letters of an existing topic were sent back or dropped.
bool remembers_letters(const metadata::Cluster& cluster, std::string_view group);

}  // namespace kontiki::broker

// Notes: facts that the brokers store among the settings of a topic or a broker. Clients neither see nor change them.
// See docs/format/metadata-snapshot.md.
#pragma once

#include <string_view>

namespace kontiki::metadata {

inline constexpr std::string_view kNotePrefix = "noted.";
// Of a topic: a client has asked for fewer than three replicas.
inline constexpr std::string_view kChosenReplicasNote = "noted.chosen.replicas";

inline bool is_note(std::string_view name) {
  return name.starts_with(kNotePrefix);
}

}  // namespace kontiki::metadata

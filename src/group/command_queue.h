// CommandQueue: the commands that a coordinator has decided and that are not applied yet, and the answers that wait for
// them. An answer about a group leaves only after all earlier commands about that group are applied. Owned by the
// Coordinator; empty while that does not serve. Callers ask is_full() before they add a command for a client.
#pragma once

#include "base/slice.h"
#include "base/strong_id.h"
#include "group/command.h"
#include "group/requests.h"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::group {

// Counts the commands of a queue in the order of the log.
using CommandNumber = StrongId<struct CommandNumberTag, std::uint64_t>;

class CommandQueue {
 public:
  using Body = decltype(Answer::body);
  struct Applied {
    CommandNumber number;
    std::optional<std::string> group;
  };

  // `group`: none if the command is about all groups. The answers leave when it is applied.
  CommandNumber propose(const std::optional<std::string>& group, const Command& command,
                        std::vector<Answer> answers = {});
  // The answer leaves behind the newest command about the group, or about any of the groups.
  void answer(const std::string& group, RequestToken token, Body body);
  void answer_behind(std::span<const std::string> groups, RequestToken token, Body body);
  void answer_now(RequestToken token, Body body) { answers_.push_back({token, std::move(body)}); }
  // Requires the payload of the oldest command.
  Applied applied(const Slice& payload);
  // Forgets all commands. Their answers leave as refusals with this error.
  void refuse_all(Error error);

  bool is_empty() const { return in_flight_.empty(); }
  bool is_full() const;
  std::size_t bytes() const { return bytes_; }
  bool has_command_about(std::string_view group) const { return newest_.contains(group); }
  auto groups() const { return std::views::keys(newest_); }  // that have a command here

  std::vector<Slice> take_proposals() { return std::exchange(proposals_, {}); }
  std::vector<Answer> take_answers() { return std::exchange(answers_, {}); }

 private:
  struct InFlight {
    std::optional<std::string> group;
    Slice payload;
    std::vector<Answer> answers;
  };

  std::deque<InFlight> in_flight_;  // proposed or to be, in the order of the log
  std::uint64_t first_ = 0;         // the number of its front
  std::vector<Slice> proposals_;    // the payloads that the host has not taken yet
  std::vector<Answer> answers_;     // that wait for nothing

  std::size_t bytes_ = 0;  // Invariant: the sum of the payloads in in_flight_.
  // Invariant: it has exactly the groups of in_flight_, each with the number of its newest command.
  std::map<std::string, std::uint64_t, std::less<>> newest_;
};

}  // namespace kontiki::group

// The flags that several commands share, and the steps before a command runs. One thread.
#pragma once

#include "commands/terminal/shared.h"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::commands {

// Adds --brokers, --client-config and --profile. They become the ClientConfig before `run` is called.
void runs_with_cluster_flags(Syntax command, Command run);

// The same for a command with options, which the caller binds to flags. They live as long as the command line.
template <class Options>
Options& runs_on_cluster(Syntax command, int (*run)(Io&, const Options&)) {
  const auto options = std::make_shared<Options>();
  runs_with_cluster_flags(command, [options, run](Io& io) { return run(io, *options); });
  return *options;
}

// Prints a failure. Returns the exit code.
int exit_with(Io& io, const Outcome<void>& outcome);

// Connects, runs, and prints a failure. Returns the exit code. `brokers` is as for Session::open().
int run_in_session(Io& io, const std::function<Outcome<void>(Session&)>& run,
                   const std::string& brokers = "");

// Like runs_on_cluster(), and it connects first.
template <class Options>
Options& runs_connected(Syntax command, Outcome<void> (*run)(Io&, Session&, const Options&)) {
  const auto options = std::make_shared<Options>();
  runs_with_cluster_flags(command, [options, run](Io& io) {
    return run_in_session(io, [&](Session& session) { return run(io, session, *options); });
  });
  return *options;
}

// If a profile chose the cluster, this names the profile and its brokers on standard error. On a terminal it also asks,
// unless the flag of add_yes_flag() was given. `action`: "delete topic orders".
Outcome<void> confirm(Io& io, const std::string& action);
// For a step that cannot be undone. It asks also without a profile, and fails without a terminal and the flag.
Outcome<void> require_yes(Io& io, const std::string& action);
void add_yes_flag(Syntax command);
// The parts of confirm(): whether there is a terminal and no --yes, and the reading of the answer.
bool may_ask(Io& io);
Outcome<void> await_yes(Io& io);

// The name of a user, required. "User:bob", as Kafka's tools write it, is bob.
void add_user_argument(Syntax command, std::string& user, std::string_view help);

// Appends each NAME=VALUE of a flag.
Syntax::Take take_pair(NamedValues& into);
// --set NAME=VALUE for settings, with units. --config is the same.
void add_set_flag(Syntax command, NamedValues& into);
// Adds a suggestion if the failure names one of `settings` and that looks mistyped.
Failure with_setting_hint(Failure failure, const NamedValues& settings);

}  // namespace kontiki::commands

// Runs a user's shell command as a child process. It blocks the command's thread.
#pragma once

#include "commands/terminal/shared.h"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::commands {

// This process's environment and `variables` ("NAME=value"), for exec(). It points into `variables`.
std::vector<char*> environment_with(std::vector<std::string>& variables);

// Runs `command` with /bin/sh, with `input` as its standard input and `variables` ("NAME=value") added to its environment.
// Calls `meanwhile` about every 50 ms until it ends. Returns its exit code, or 128 plus the signal that ended it.
Outcome<int> run_shell_command(std::string command, std::string_view input,
                               std::vector<std::string> variables, const std::function<void()>& meanwhile);

}  // namespace kontiki::commands

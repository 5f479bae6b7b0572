#include "commands/terminal/shell_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

namespace kontiki::commands {
namespace {

unexpected<Failure> shell_failed(int error) {
  return failed(ExitCode::kInputOutput, fmt::format("cannot run the command: {}", std::strerror(error)));
}

Outcome<pid_t> spawn_shell(std::string& command, int input, std::vector<std::string>& variables) {
  const std::vector<char*> environment = environment_with(variables);
  char shell[] = "/bin/sh", flag[] = "-c";
  char* const words[] = {shell, flag, command.data(), nullptr};

  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
  // This process ignores SIGPIPE. A pipeline in the command needs it.
  sigset_t restored;
  sigemptyset(&restored);
  sigaddset(&restored, SIGPIPE);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigdefault(&attributes, &restored);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
  pid_t child = 0;
  const int error = posix_spawn(&child, shell, &files, &attributes, words, environment.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) return shell_failed(error);
  return child;
}

}  // namespace

std::vector<char*> environment_with(std::vector<std::string>& variables) {
  std::vector<char*> environment;
  for (char** one = environ; *one != nullptr; ++one) {
    const std::string_view inherited = *one, name = inherited.substr(0, inherited.find('=') + 1);
    if (std::ranges::none_of(variables, [&](const std::string& own) { return own.starts_with(name); }))
      environment.push_back(*one);
  }
  for (std::string& variable : variables) environment.push_back(variable.data());
  environment.push_back(nullptr);
  return environment;
}

Outcome<int> run_shell_command(std::string command, std::string_view input,
                               std::vector<std::string> variables, const std::function<void()>& meanwhile) {
  // A file in memory, because a pipe would block this thread if the command does not read.
  const OpenFile file(::fdopen(::memfd_create("message", MFD_CLOEXEC), "w+"));
  if (!file || std::fwrite(input.data(), 1, input.size(), file.get()) != input.size() ||
      std::fflush(file.get()) != 0 || ::lseek(fileno(file.get()), 0, SEEK_SET) != 0)
    return shell_failed(errno);
  const auto child = spawn_shell(command, fileno(file.get()), variables);
  if (!child) return unexpected(child.error());
  constexpr std::chrono::microseconds kPauseMax{50'000};
  for (std::chrono::microseconds pause{200};; pause = std::min(pause * 5 / 4, kPauseMax)) {
    int status = 0;
    const pid_t ended = ::waitpid(*child, &status, WNOHANG);
    if (ended < 0) return shell_failed(errno);
    if (ended > 0) return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    meanwhile();
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace kontiki::commands

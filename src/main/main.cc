// The `kontiki` binary: parses the command line and runs the one command that it names.
#include "cli/suggestion.h"
#include "cli/version.h"
#include "commands/common/client_commands.h"
#include "main/commit.h"
#include "posix/crash_report.h"
#include "server/server_commands.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <map>
#include <string>
#include <system_error>
#include <unistd.h>
#include <vector>

namespace kontiki {
namespace {

using cli::Command;
using cli::ExitCode;
using cli::Io;

// A script that reads an exit code of 0 relies on what was written: it may be lost as late as at the end.
int run_client(const Command& command) {
  // Whoever stops reading ends the command, but not the process at once: it may have a group to leave.
  std::signal(SIGPIPE, SIG_IGN);
  Io io;
  // `kontiki topic list | head` has what it wants when nobody reads on.
  const auto lost = [&](int error) {
    return fail(io,
                {ExitCode::kInputOutput, error == EPIPE ? "" : "cannot write all of it to standard output"});
  };
  try {
    const int code = command(io);
    return code == 0 && (std::fflush(io.out) != 0 || std::ferror(io.out) != 0) ? lost(errno) : code;
  } catch (const std::system_error& error) {
    if (std::ferror(io.out) == 0) throw;
    return lost(error.code().value());  // fmt::print throws when the buffer is full
  }
}

// The client library may have threads that do not end, so nothing is taken apart behind them.
[[noreturn]] void end_client(int code) {
  std::fflush(nullptr);
  std::_Exit(code);
}

// Some commands stand in another place than people expect.
std::string suggest_command(const std::string& name, const std::string& word,
                            const std::vector<std::string>& commands) {
  const std::map<std::string, std::string> elsewhere{{"kontiki job", "kontiki queue job"},
                                                     {"kontiki queue add", "kontiki produce"},
                                                     {"kontiki queue redrive", "kontiki dlq redrive"}};
  const auto meant = elsewhere.find(name + " " + word);
  return meant == elsewhere.end() ? cli::did_you_mean(word, commands)
                                  : fmt::format(" (did you mean `{}`?)", meant->second);
}

// What is wrong with the words after `command`, with those that it knows.
std::string explain(const CLI::App& command, const std::string& name, const CLI::ParseError& error) {
  const std::vector<std::string> words = command.remaining();
  const bool lacks_something = dynamic_cast<const CLI::RequiredError*>(&error) != nullptr;
  if (!lacks_something && dynamic_cast<const CLI::ExtrasError*>(&error) == nullptr) return error.what();
  std::vector<std::string> commands, flags;
  const auto add_flags = [&](const CLI::App& from) {
    for (const CLI::Option* option : from.get_options())
      for (const std::string& flag : option->get_lnames()) flags.push_back("--" + flag);
  };
  add_flags(command);
  for (const CLI::App* one : command.get_subcommands(nullptr)) {
    if (one->get_name().empty())
      add_flags(*one);  // a group of options
    else
      commands.push_back(one->get_name());
  }
  if (!words.empty() && words.front().starts_with('-')) {
    const std::string flag = words.front().substr(0, words.front().find('='));
    return fmt::format("`{}` has no option {}{}", name, flag, cli::did_you_mean(flag, flags));
  }
  if (commands.empty() || (words.empty() && !lacks_something)) return error.what();
  if (words.empty()) return fmt::format("`{}` needs a command: {}", name, fmt::join(commands, ", "));
  return fmt::format("`{}` has no command '{}'{}; it has {}", name, words.front(),
                     suggest_command(name, words.front(), commands), fmt::join(commands, ", "));
}

std::string version() {
  const std::string commit = kCommit;
  return cli::kVersion + (commit.empty() ? "" : " (" + commit + ")");
}

void add_all_commands(CLI::App& app, Command& selected) {
  server::add_server_command(app, selected);
  commands::add_client_commands({app, selected});
  server::add_log_commands(app, selected);
  server::add_recover_command(app, selected);
  server::add_metrics_commands(app, selected);
  commands::add_version_command({app, selected}, version());
}

// Whoever closes one of the three standard files would hand its number to the next file that is opened, and what is
// printed with it. In its place stands one that cannot be used either.
void hold_standard_files() {
  for (const int number : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    if (::fcntl(number, F_GETFD) < 0) ::open("/dev/null", number == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}

}  // namespace
}  // namespace kontiki

int main(int argc, char** argv) {
  using namespace kontiki;
  hold_standard_files();
  posix::report_crashes(version());
  CLI::App app("Kontiki: a durable, distributed message queue that every Kafka client can talk to.",
               "kontiki");
  app.require_subcommand(1);
  app.set_version_flag("--version", "kontiki " + version());
  Command selected;
  // Declaring the flags of all commands takes longer than most commands do.
  if (argc < 2 || !commands::add_client_command({app, selected}, argv[1])) add_all_commands(app, selected);
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    end_client(run_client([&](Io& io) {
      fmt::print(io.out, "{}", app.help());
      return 0;
    }));
  } catch (const CLI::Success& done) {
    return app.exit(done);
  } catch (const CLI::ParseError& error) {
    const CLI::App* at = &app;
    std::string words = "kontiki";
    while (!at->get_subcommands().empty()) {
      at = at->get_subcommands().front();
      words += " " + at->get_name();
    }
    end_client(run_client([&](Io& io) {
      return fail(io,
                  {ExitCode::kUsage, fmt::format("{} (see `{} --help`)", explain(*at, words, error), words)});
    }));
  }
  if (app.get_subcommands().front()->get_name() != "server") end_client(run_client(selected));
  Io io;  // what a broker writes is no result
  return selected(io);
}

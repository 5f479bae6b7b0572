#include "cli/command.h"

#include "cli/colour.h"
#include "cli/notice.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <csignal>

namespace kontiki::cli {
namespace {

volatile std::sig_atomic_t g_interrupted = 0;

void remember_interrupt(int) {
  g_interrupted = 1;
}

}  // namespace

void add_json_option(CLI::App& app, bool& json) {
  app.add_flag("--json", json, "write JSON, for scripts");
}

int fail(Io& io, const Failure& failure) {
  std::fflush(io.out);
  if (failure.message.empty()) return static_cast<int>(failure.code);
  write_notice(io.err, fmt::format("{} {}\n", coloured(io.err, Colour::kRed, "kontiki:"),
                                   without_controls(failure.message, kLinesAndTabs)));
  return static_cast<int>(failure.code);
}

void catch_interrupts() {
  struct sigaction action{};
  action.sa_handler = remember_interrupt;  // without SA_RESTART, so that a blocking read returns
  action.sa_flags = SA_RESETHAND;          // who asks twice does not want to wait for brokers
  sigemptyset(&action.sa_mask);
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
}

bool interrupted() {
  return g_interrupted != 0;
}

}  // namespace kontiki::cli

#include "commands/terminal/stop_signals.h"

#include <atomic>
#include <csignal>

namespace kontiki::commands {
namespace {

std::atomic<int> g_stop_signals = 0;
std::atomic<int> g_stop_signals_max = 0;
std::atomic<int> g_last_stop_signal = SIGTERM;

void set_signal_handler(int number, void (*handler)(int)) {
  struct sigaction action{};
  action.sa_handler = handler;
  sigemptyset(&action.sa_mask);
  sigaction(number, &action, nullptr);
}

void count_stop_signal(int number) {
  g_last_stop_signal = number;
  if (++g_stop_signals >= g_stop_signals_max) set_signal_handler(number, SIG_DFL);
}

}  // namespace

void catch_stop_signals(int count) {
  g_stop_signals_max = count;
  set_signal_handler(SIGINT, count_stop_signal);
  set_signal_handler(SIGTERM, count_stop_signal);
}

int stop_signals() {
  return g_stop_signals;
}

void end_by_stop_signal() {
  const int number = g_last_stop_signal;
  set_signal_handler(number, SIG_DFL);
  std::raise(number);
}

}  // namespace kontiki::commands

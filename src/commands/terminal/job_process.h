// JobProcess: the shell command of one job, in a session and process group of its own. The terminal's Ctrl-C does not reach
// that group, and the kernel kills it when this process ends in any way. Used on one thread; a thread of its own passes the
// command's standard error on, so that a slow reader of it stops no renewal of a lock.
#pragma once

#include "commands/terminal/shared.h"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::commands {

class JobProcess {
 public:
  static constexpr std::size_t kLineBytesMax = 1000;
  static constexpr std::size_t kTailBytesMax = 16u << 10;

  struct Launch {
    std::string command = {};                 // for /bin/sh
    std::string_view input = {};              // its standard input
    std::vector<std::string> variables = {};  // "NAME=value", added to its environment
    int error_output = 2;                     // gets a copy of its standard error
    std::size_t output_bytes_max =
        0;  // End keeps so much of its standard output; 0: it inherits this process's
  };
  struct End {
    int code = 0;                // the exit code, or 128 plus the signal that ended the shell
    std::string last_line = {};  // of its standard error, not blank; its first kLineBytesMax bytes
    std::string tail =
        {};  // of its standard error, as UTF-8 without the last line feeds; at most kTailBytesMax bytes
    int crash = 0;  // the signal that has killed the shell, or by which its last program has crashed
    std::string output = {};  // see output_bytes_max
  };
  using Ended = std::function<void(End)>;

  // `ended` runs once on another thread, and never after the destructor has begun.
  static Outcome<std::unique_ptr<JobProcess>> start(Launch launch, Ended ended);
  // Kills the session, unless the command has exited by itself without a crash: then its background processes go on.
  ~JobProcess();
  JobProcess(const JobProcess&) = delete;
  JobProcess& operator=(const JobProcess&) = delete;

  // Sends SIGTERM to the session. The command has then ended when no process holds its standard error any more.
  void terminate();
  void kill();
  bool is_alive() const;  // the shell

  // A line feed if the last text that a command has written to standard error lacks one. The caller must print it.
  static std::string_view end_open_line();

 private:
  struct Running;
  explicit JobProcess(std::shared_ptr<Running> running) : running_(std::move(running)) {}

  std::shared_ptr<Running> running_;  // shared with the thread
};

}  // namespace kontiki::commands

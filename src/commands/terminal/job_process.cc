#include "commands/terminal/job_process.h"

#include "base/utf8.h"
#include "commands/terminal/shell_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <mutex>
#include <poll.h>
#include <set>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>

namespace kontiki::commands {
namespace {

constexpr int kExitCheckMs = 50;  // only while another process holds the standard error of the shell
constexpr int kExitOfFailedStart = 126;

std::atomic<bool>& has_open_error_line() {
  static std::atomic<bool> is_open = false;
  return is_open;
}

unexpected<Failure> start_failed(int error) {
  return failed(ExitCode::kInputOutput, fmt::format("cannot run the command: {}", std::strerror(error)));
}

struct JobPipe {
  JobPipe() { is_open = ::pipe2(ends.data(), O_CLOEXEC) == 0; }
  ~JobPipe() {
    close(0);
    close(1);
  }
  JobPipe(const JobPipe&) = delete;
  JobPipe& operator=(const JobPipe&) = delete;
  void close(std::size_t end) {
    if (ends[end] >= 0) ::close(std::exchange(ends[end], -1));
  }

  std::array<int, 2> ends{-1, -1};
  bool is_open = false;
};

class LastLine {
 public:
  void add(std::string_view bytes) {
    for (const char one : bytes) {
      if (one == '\n' || one == '\r')
        finish();
      else if (open_.size() < JobProcess::kLineBytesMax)
        open_ += one;
    }
  }
  const std::string& finish() {
    if (open_.find_first_not_of(" \t") != std::string::npos) last_ = open_;
    open_.clear();
    return last_;
  }

 private:
  std::string open_;
  std::string last_;
};

class OutputTail {
 public:
  void add(std::string_view bytes) {
    bytes_ += bytes;
    cut();
  }
  std::string finish() {
    bytes_ = as_utf8(std::move(bytes_));
    cut();
    bytes_.erase(bytes_.find_last_not_of(" \t\r\n") + 1);
    return std::exchange(bytes_, {});
  }

 private:
  void cut() { bytes_.erase(0, bytes_.size() - utf8_tail(bytes_, JobProcess::kTailBytesMax).size()); }

  std::string bytes_;
};

// A shell exits with 128 plus the signal that has killed its last program.
int crash_of(const siginfo_t& exit) {
  if (exit.si_code != CLD_EXITED) return exit.si_status;
  for (const int number : {SIGKILL, SIGSEGV, SIGABRT, SIGBUS, SIGILL, SIGFPE})
    if (exit.si_status == 128 + number) return number;
  return 0;
}

// A program such as `timeout` makes a process group of its own, but stays in the shell's session. The shell must not
// have been reaped, since another process could get the session's number then.
std::set<pid_t> groups_of_session(pid_t shell) {
  std::set<pid_t> groups{shell};
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc", error), end; !error && at != end;
       at.increment(error)) {
    const std::string name = at->path().filename();
    pid_t process = 0;
    std::from_chars(name.data(), name.data() + name.size(), process);
    const pid_t group = process > 0 && ::getsid(process) == shell ? ::getpgid(process) : 0;
    if (group > 0) groups.insert(group);
  }
  return groups;
}

// It looks again, because a process may make a new group just before it is killed.
std::set<pid_t> kill_session(pid_t shell) {
  constexpr int kLooksMax = 10;
  std::set<pid_t> killed;
  for (int look = 0; look < kLooksMax; ++look) {
    const std::size_t before = killed.size();
    for (const pid_t group : groups_of_session(shell))
      if (killed.insert(group).second) ::kill(-group, SIGKILL);
    if (killed.size() == before) break;
  }
  return killed;
}

// Killed processes keep their files and locks for a moment. The wait has a limit, because zombies count for the group.
void await_end_of_group(pid_t group) {
  for (int round = 0; round < 100 && ::kill(-group, 0) == 0; ++round) {
    while (::waitpid(-group, nullptr, WNOHANG) > 0) continue;  // process 1 of a container inherits them
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

// Runs between fork() and exec(), so it makes only system calls.
//
// When one end of a pipe is closed, Linux sends a signal to the owner of the other end. Only the worker keeps the two ends of
// `lifeline`, so its end sends SIGKILL to this group. PR_SET_PDEATHSIG would reach the shell, and not its children.
[[noreturn]] void become_shell(char* const* words, char* const* environment, int input, int output,
                               int errors, const JobPipe& lifeline) {
  bool is_ready = ::setsid() >= 0 && ::dup2(input, STDIN_FILENO) >= 0 && ::dup2(errors, STDERR_FILENO) >= 0;
  is_ready = is_ready && (output < 0 || ::dup2(output, STDOUT_FILENO) >= 0);
  for (const int end : lifeline.ends)
    is_ready = is_ready && ::fcntl(end, F_SETOWN, -::getpid()) == 0 && ::fcntl(end, F_SETSIG, SIGKILL) == 0 &&
               ::fcntl(end, F_SETFL, O_ASYNC) == 0;
  // The worker ignores SIGPIPE. A pipeline in the command needs it.
  if (is_ready && std::signal(SIGPIPE, SIG_DFL) != SIG_ERR) ::execve(words[0], words, environment);
  ::_exit(kExitOfFailedStart);
}

}  // namespace

struct JobProcess::Running {
  // Reads one piece of the command's standard error or output, and returns its size. It closes the pipe at the end.
  std::size_t read_piece(JobPipe& pipe) {
    std::array<char, 16384> buffer{};
    ssize_t size = 0;
    while ((size = ::read(pipe.ends[0], buffer.data(), buffer.size())) < 0 && errno == EINTR) continue;
    const std::string_view piece(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    if (piece.empty())
      pipe.close(0);
    else if (&pipe == &errors)
      pass_on(piece);
    else
      kept_output += piece.substr(0, output_bytes_max - kept_output.size());
    return piece.size();
  }

  // False if both pipes have ended.
  bool read_some(int wait_ms) {
    if (errors.ends[0] < 0 && output.ends[0] < 0) return false;
    std::array<pollfd, 2> readable{{{errors.ends[0], POLLIN, 0}, {output.ends[0], POLLIN, 0}}};
    if (::poll(readable.data(), readable.size(), wait_ms) <= 0) return true;
    if (readable[0].revents != 0) read_piece(errors);
    if (readable[1].revents != 0) read_piece(output);
    return true;
  }

  void pass_on(std::string_view rest) {
    has_open_error_line() = !rest.ends_with('\n');
    line.add(rest);
    tail.add(rest);
    while (!rest.empty()) {
      const ssize_t written = ::write(error_output, rest.data(), rest.size());
      if (written < 0 && errno != EINTR) break;  // nobody reads it, which is no failure of the job
      rest.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(written, 0)));
    }
  }

  // The shell stays a zombie, so that no other process gets the number of its group.
  bool has_exited(int flags) {
    while (::waitid(P_PID, static_cast<id_t>(pid), &exit, WEXITED | WNOWAIT | flags) != 0)
      if (errno != EINTR) return true;
    return exit.si_pid != 0;
  }

  void watch() {
    while ((signal == SIGTERM || !has_exited(WNOHANG)) && read_some(kExitCheckMs)) continue;
    has_exited(0);
    for (JobPipe* pipe : {&errors, &output}) {
      int unread = 0;
      if (pipe->ends[0] >= 0) ::ioctl(pipe->ends[0], FIONREAD, &unread);
      while (unread > 0) unread -= static_cast<int>(std::max<std::size_t>(read_piece(*pipe), 1));
    }
    report({exit.si_code == CLD_EXITED ? exit.si_status : 128 + exit.si_status, line.finish(), tail.finish(),
            crash_of(exit), std::exchange(kept_output, {})});
    while (read_some(-1)) continue;
  }

  void report(End end) {
    std::unique_lock lock(mutex);
    const bool leaves_group = signal == 0 && end.crash == 0;
    std::set<pid_t> killed;
    if (leaves_group)
      for (const int one : lifeline.ends) ::fcntl(one, F_SETFL, 0);
    else
      killed = kill_session(pid);
    lifeline.close(0);
    lifeline.close(1);
    ::waitpid(std::exchange(pid, 0), nullptr, 0);
    lock.unlock();
    for (const pid_t group : killed) await_end_of_group(group);
    lock.lock();
    if (ended) ended(std::move(end));
  }

  void send(int number) {
    const std::scoped_lock lock(mutex);
    if (pid == 0 || signal == SIGKILL) return;
    signal = number;
    if (::kill(-pid, number) != 0) ::kill(pid, SIGKILL);  // it has not made its group yet
    for (const pid_t group : groups_of_session(pid))
      if (group != pid) ::kill(-group, number);
  }

  JobPipe lifeline;
  JobPipe errors;
  JobPipe output;  // closed unless the output is kept
  std::size_t output_bytes_max = 0;
  std::string kept_output;
  int error_output = STDERR_FILENO;
  LastLine line;
  OutputTail tail;
  siginfo_t exit{};
  std::atomic<int> signal = 0;  // the last one that was sent

  std::mutex mutex;  // guards `ended`, and changes of `pid`
  pid_t pid = 0;     // 0: it has ended
  Ended ended;
};

Outcome<std::unique_ptr<JobProcess>> JobProcess::start(Launch launch, Ended ended) {
  // A file in memory, because a pipe would block this thread if the command does not read.
  const OpenFile file(::fdopen(::memfd_create("job", MFD_CLOEXEC), "w+"));
  if (!file || std::fwrite(launch.input.data(), 1, launch.input.size(), file.get()) != launch.input.size() ||
      std::fflush(file.get()) != 0 || ::lseek(fileno(file.get()), 0, SEEK_SET) != 0)
    return start_failed(errno);
  const int input = fileno(file.get());
  const auto running = std::make_shared<Running>();
  if (!running->lifeline.is_open || !running->errors.is_open || !running->output.is_open)
    return start_failed(errno);
  running->output_bytes_max = launch.output_bytes_max;
  if (launch.output_bytes_max == 0) {
    running->output.close(0);
    running->output.close(1);
  }
  // A parent that ignores SIGCHLD passes that on, and the exit code would be lost.
  if (std::signal(SIGCHLD, SIG_DFL) == SIG_ERR) return start_failed(errno);
  const std::vector<char*> environment = environment_with(launch.variables);
  std::string shell = "/bin/sh", flag = "-c";
  const std::array<char*, 4> words{shell.data(), flag.data(), launch.command.data(), nullptr};

  const pid_t pid = ::fork();
  if (pid < 0) return start_failed(errno);
  if (pid == 0)
    become_shell(words.data(), environment.data(), input, running->output.ends[1], running->errors.ends[1],
                 running->lifeline);
  running->errors.close(1);
  running->output.close(1);
  running->pid = pid;
  running->error_output = launch.error_output;
  running->ended = std::move(ended);
  std::unique_ptr<JobProcess> process(new JobProcess(running));
  try {
    std::thread([running] { running->watch(); }).detach();
  } catch (const std::system_error& error) {
    return start_failed(error.code().value());
  }
  return process;
}

JobProcess::~JobProcess() {
  {
    const std::scoped_lock lock(running_->mutex);
    running_->ended = nullptr;
  }
  kill();
}

void JobProcess::terminate() {
  running_->send(SIGTERM);
}

void JobProcess::kill() {
  running_->send(SIGKILL);
}

std::string_view JobProcess::end_open_line() {
  return has_open_error_line().exchange(false) ? "\n" : "";
}

bool JobProcess::is_alive() const {
  const std::scoped_lock lock(running_->mutex);
  siginfo_t exit{};
  return running_->pid != 0 &&
         ::waitid(P_PID, static_cast<id_t>(running_->pid), &exit, WEXITED | WNOWAIT | WNOHANG) == 0 &&
         exit.si_pid == 0;
}

}  // namespace kontiki::commands

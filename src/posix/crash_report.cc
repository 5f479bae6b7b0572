#include "posix/crash_report.h"

#include "posix/descriptor.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <cstdint>
#include <dlfcn.h>
#include <execinfo.h>
#include <span>
#include <sys/prctl.h>
#include <unistd.h>

namespace kontiki::posix {
namespace {

constexpr std::size_t kCrashStackBytes = 128u << 10;
constexpr int kCrashFramesMax = 48;
constexpr unsigned kCrashReportSeconds = 10;  // the report may wait for a lock or for a full pipe
constexpr int kExitCodeOfSignals = 128;

struct FatalSignal {
  int number;
  std::string_view name;
  std::string_view advice;
};
constexpr std::string_view kReportAdvice = "Please report this line.";
constexpr FatalSignal kFatalSignals[] = {
    {SIGSEGV, "SIGSEGV", kReportAdvice},
    {SIGBUS, "SIGBUS", kReportAdvice},
    {SIGILL, "SIGILL", kReportAdvice},
    {SIGFPE, "SIGFPE", kReportAdvice},
    {SIGTRAP, "SIGTRAP", kReportAdvice},
    {SIGABRT, "SIGABRT", "Please report this line and the one before it."},
    {SIGSYS, "SIGSYS", "A filter forbids a system call: check SystemCallFilter or the seccomp profile."},
    {SIGXFSZ, "SIGXFSZ", "A file has reached the limit on file size: raise ulimit -f or LimitFSIZE."},
    {SIGXCPU, "SIGXCPU", "The process has reached its limit on CPU time: raise ulimit -t or LimitCPU."}};

// A line that needs no allocator. Text beyond its room is dropped.
class CrashLine {
 public:
  CrashLine& operator<<(std::string_view text) {
    size_ += text.copy(bytes_.data() + size_, bytes_.size() - 1 - size_);
    return *this;
  }
  void add_hex(std::uintptr_t number) {
    std::array<char, 2 * sizeof number> digits{};
    char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), number, 16).ptr;
    *this << "0x" << std::string_view(digits.data(), end);
  }
  std::string_view text() const { return {bytes_.data(), size_}; }
  void write() {
    bytes_[size_] = '\n';
    retried([this] { return ::write(STDERR_FILENO, bytes_.data(), size_ + 1); });
  }

 private:
  std::array<char, 4096> bytes_{};
  std::size_t size_ = 0;
};

CrashLine g_crash_version;  // empty: crashes are not reported
std::atomic<pid_t> g_crashed_thread = 0;

// As FILE+OFFSET, which addr2line takes wherever the system has placed the file.
void add_frame(CrashLine& line, void* address) {
  Dl_info place{};
  line << " ";
  if (::dladdr(address, &place) != 0 && place.dli_fname != nullptr) {
    const std::string_view file = place.dli_fname;
    line << file.substr(file.rfind('/') + 1) << "+";
  }
  line.add_hex(reinterpret_cast<std::uintptr_t>(address) - reinterpret_cast<std::uintptr_t>(place.dli_fbase));
}

void write_crash_line(const FatalSignal& fatal_signal) {
  std::array<char, 16> thread{};
  ::prctl(PR_GET_NAME, thread.data());
  CrashLine line;
  line << "kontiki: ended by " << fatal_signal.name << " in the thread " << thread.data() << ". "
       << fatal_signal.advice << " Version " << g_crash_version.text() << "; backtrace:";
  std::array<void*, kCrashFramesMax> frames{};
  const auto count = static_cast<std::size_t>(::backtrace(frames.data(), kCrashFramesMax));
  for (void* const address : std::span(frames).first(count)) add_frame(line, address);
  line.write();
}

void report_and_die(int number) {
  pid_t first = 0;
  if (g_crashed_thread.compare_exchange_strong(first, ::gettid())) {
    ::alarm(kCrashReportSeconds);
    write_crash_line(*std::ranges::find(kFatalSignals, number, &FatalSignal::number));
  } else if (first != ::gettid()) {
    ::sleep(kCrashReportSeconds);  // the first thread ends the process
  }
  std::signal(number, SIG_DFL);
  std::raise(number);
  ::_exit(kExitCodeOfSignals + number);  // the first process of a container does not die of its own signal
}

}  // namespace

void report_crashes(std::string_view version) {
  if (::dlsym(RTLD_DEFAULT, "__sanitizer_set_report_path") != nullptr) return;
  g_crash_version << version;
  void* frame = nullptr;
  ::backtrace(&frame, 1);  // the first call loads a library, which a handler must not do
  static const CrashStack kOfMainThread;
  struct sigaction action{};
  action.sa_handler = report_and_die;
  action.sa_flags = SA_ONSTACK | SA_NODEFER;
  for (const FatalSignal& one : kFatalSignals) {
    struct sigaction before{};
    if (::sigaction(one.number, nullptr, &before) == 0 && before.sa_handler == SIG_DFL)
      ::sigaction(one.number, &action, nullptr);
  }
}

void unblock_faults(sigset_t& mask) {
  for (const int number : {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGSYS}) ::sigdelset(&mask, number);
}

CrashStack::CrashStack() {
  stack_t stack{};
  if (g_crash_version.text().empty() || ::sigaltstack(nullptr, &stack) != 0 ||
      (stack.ss_flags & SS_DISABLE) == 0)
    return;
  room_ = std::make_unique_for_overwrite<std::byte[]>(kCrashStackBytes);
  stack = {.ss_sp = room_.get(), .ss_flags = 0, .ss_size = kCrashStackBytes};
  ::sigaltstack(&stack, nullptr);
}

CrashStack::~CrashStack() {
  const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
  if (room_ != nullptr) ::sigaltstack(&none, nullptr);
}

}  // namespace kontiki::posix

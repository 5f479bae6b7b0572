#include "brokers.h"

#include <fmt/format.h>

#include <arpa/inet.h>
#include <csignal>
#include <cstddef>
#include <fcntl.h>
#include <netinet/in.h>
#include <string_view>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

namespace kontiki::demo {
namespace {

// Below those that the system gives to outgoing connections.
constexpr int kPortMin = 10'000;
constexpr int kPortMax = 32'000;

// Keeps the port from other demos and from tests, for as long as this process runs (tests/process/_cluster.py).
bool claim(int port) {
  const std::string name = fmt::format("kontiki-test-port-{}", port);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(address.sun_path + 1, name.size());
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd >= 0 && ::bind(fd, reinterpret_cast<const sockaddr*>(&address), size) == 0) return true;
  if (fd >= 0) ::close(fd);
  return false;
}

// Ports that nobody uses now.
std::vector<std::string> free_addresses(std::size_t count) {
  std::vector<std::string> addresses;
  for (int port = kPortMin + ::getpid() % ((kPortMax - kPortMin) / 2); port < kPortMax; ++port) {
    if (addresses.size() == count) break;
    const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(static_cast<std::uint16_t>(port));
    if (fd < 0) break;
    if (::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 && claim(port))
      addresses.push_back(fmt::format("127.0.0.1:{}", port));
    ::close(fd);
  }
  return addresses;
}

// Connects to 127.0.0.1 at the port of "127.0.0.1:PORT"; -1 if nobody listens.
int connect_to(const std::string& address) {
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  to.sin_port = htons(static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  constexpr timeval kTimeout{1, 0};
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &kTimeout, sizeof kTimeout);
  if (fd >= 0 && ::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0) return fd;
  if (fd >= 0) ::close(fd);
  return -1;
}

// In the child, between fork and exec: only calls that are safe there.
[[noreturn]] void become(const std::vector<char*>& arguments, const char* log, pid_t parent) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);
  ::setpgid(0, 0);  // Ctrl-C is the demo's to handle
  const int fd = ::open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (fd >= 0) {
    ::dup2(fd, STDOUT_FILENO);
    ::dup2(fd, STDERR_FILENO);
  }
  ::execv(arguments.front(), arguments.data());
  ::_exit(127);
}

// The id of the new process, or -1.
pid_t spawn(std::vector<std::string> words, const std::string& log) {
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child == 0) become(arguments, log.c_str(), parent);
  return child;
}

}  // namespace

int run_quietly(std::vector<std::string> words) {
  const pid_t child = spawn(std::move(words), "/dev/null");
  int status = 0;
  return child > 0 && ::waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

std::string BrokerProcess::data_path() const {
  return fmt::format("{}/data-{}", plan_.folder, plan_.node_id);
}

std::string BrokerProcess::log_path() const {
  return fmt::format("{}/broker-{}.log", plan_.folder, plan_.node_id);
}

bool BrokerProcess::start() {
  std::vector<std::string> words{plan_.binary,
                                 "server",
                                 fmt::format("--node-id={}", plan_.node_id),
                                 "--data=" + data_path(),
                                 "--kafka=" + plan_.kafka,
                                 "--peer=" + plan_.peer,
                                 "--http=" + plan_.http,
                                 (plan_.joins ? "--join=" : "--seeds=") + plan_.seeds};
  words.insert(words.end(), plan_.flags.begin(), plan_.flags.end());
  pid_ = spawn(std::move(words), log_path());
  return pid_ > 0;
}

bool BrokerProcess::is_running() {
  if (pid_ <= 0) return false;
  if (::waitpid(pid_, nullptr, WNOHANG) != pid_) return true;
  pid_ = -1;
  return false;
}

bool BrokerProcess::is_ready() {
  constexpr std::string_view kQuestion =
      "GET /ready HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
  constexpr std::string_view kYes = "HTTP/1.1 200";
  const int fd = connect_to(plan_.http);
  if (fd < 0) return false;
  char answer[kYes.size()];
  const bool is_yes = ::send(fd, kQuestion.data(), kQuestion.size(), MSG_NOSIGNAL) ==
                          static_cast<ssize_t>(kQuestion.size()) &&
                      ::recv(fd, answer, sizeof answer, MSG_WAITALL) == static_cast<ssize_t>(sizeof answer) &&
                      std::string_view(answer, sizeof answer) == kYes;
  ::close(fd);
  return is_yes;
}

void BrokerProcess::kill() {
  if (pid_ <= 0) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
  pid_ = -1;
}

std::vector<BrokerPlan> plan_brokers(const std::string& binary, const std::string& folder, int count) {
  const auto addresses = free_addresses(3 * static_cast<std::size_t>(count));
  std::vector<BrokerPlan> plans;
  if (addresses.size() < 3 * static_cast<std::size_t>(count)) return plans;
  std::string seeds;
  for (int i = 0; i < count; ++i) {
    const std::size_t first = 3 * static_cast<std::size_t>(i);
    plans.push_back(
        {i + 1, binary, folder, addresses[first], addresses[first + 1], addresses[first + 2], ""});
    seeds += (seeds.empty() ? "" : ",") + addresses[first + 1];
  }
  for (BrokerPlan& plan : plans) plan.seeds = seeds;
  return plans;
}

}  // namespace kontiki::demo

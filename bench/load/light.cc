#include "light.h"

#include "base/prefetch.h"
#include "clock.h"
#include "process_use.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <deque>
#include <future>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace kontiki::bench {
namespace {

constexpr std::size_t kInputBytesFirst = 4096;
constexpr std::size_t kInputBytesMax = 128 << 20;
constexpr int kEventsMax = 256;
constexpr int kEpollWaitMs = 10;

struct Line {
  LightConnection connection = {};
  std::deque<std::int64_t> sent_ns = {};  // of the requests without an answer; bounded by the window
  std::string_view unsent = {};           // the rest of the last request
  bool waits_for_room = false;
  std::uint64_t messages_sent = 0;
  Buffer input = {};  // a line has its own once an answer has come in parts
  std::size_t input_bytes = 0;
};

class LightRun {
 public:
  LightRun(const LoadOptions& options, std::vector<LightConnection> connections)
      : options_(options), epoll_(::epoll_create1(EPOLL_CLOEXEC)), lines_(connections.size()) {
    if (epoll_ < 0) fail("epoll: no descriptor is left");
    for (std::size_t i = 0; i < lines_.size(); ++i) {
      lines_[i].connection = std::move(connections[i]);
      watch(lines_[i], EPOLL_CTL_ADD);
    }
  }
  ~LightRun() {
    for (const Line& line : lines_) ::close(line.connection.fd);
    ::close(epoll_);
  }
  LightRun(const LightRun&) = delete;
  LightRun& operator=(const LightRun&) = delete;

  LoadResult run() {
    schedule_.begin_ns = now_ns() + to_ns(options_.warmup_seconds);
    schedule_.end_ns = schedule_.begin_ns + to_ns(options_.seconds);
    for (Line& line : lines_) send(line);
    while (now_ns() < schedule_.begin_ns && !has_sent_all()) turn();
    const auto processes = process_uses(options_.watched);
    const MachineUse machine = machine_use();
    while (now_ns() < schedule_.end_ns && !has_sent_all()) turn();

    LoadResult result;
    schedule_.end_ns = std::min(now_ns(), schedule_.end_ns);
    result.seconds = static_cast<double>(schedule_.end_ns - schedule_.begin_ns) / 1e9;
    if (result.seconds <= 0) fail("the run was over within --warmup; give --warmup 0");
    result.ended_at =
        std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
    result.machine = machine_use() - machine;
    result.processes = between(processes, process_uses(options_.watched));

    is_draining_ = true;
    const std::int64_t deadline = now_ns() + to_ns(options_.drain_seconds);
    while (unanswered_ > 0 && now_ns() < deadline) turn();
    produced_->missing = unanswered_ * options_.batch_messages;
    if (options_.producers > 0) result.producers.push_back(std::move(produced_));
    if (options_.consumers > 0) result.consumers.push_back(std::move(consumed_));
    return result;
  }

 private:
  // A connection sends its next request with an answer, so only --messages and --once leave none under way.
  bool has_sent_all() const { return options_.producers > 0 ? unanswered_ == 0 : fetches_ == 0; }

  void watch(Line& line, int operation) const {
    epoll_event event{};
    event.events = line.waits_for_room ? EPOLLIN | EPOLLOUT : EPOLLIN;
    event.data.ptr = &line;
    if (::epoll_ctl(epoll_, operation, line.connection.fd, &event) != 0) fail("epoll refuses a socket");
  }

  void turn() {
    const int count = ::epoll_wait(epoll_, events_.data(), kEventsMax, kEpollWaitMs);
    for (int i = 0; i < count; ++i) {
      const epoll_event& event = events_[static_cast<std::size_t>(i)];
      Line& line = *static_cast<Line*>(event.data.ptr);
      if (i + 1 < count)
        prefetch_object(*static_cast<Line*>(events_[static_cast<std::size_t>(i) + 1].data.ptr));
      prefetch_object(*line.connection.conversation);
      if (event.events != EPOLLOUT) receive(line);
      send(line);
    }
  }

  bool may_ask(const Line& line) const {
    if (is_draining_ || !line.connection.conversation->has_request()) return false;
    if (line.connection.is_consumer) return line.sent_ns.empty();
    return line.sent_ns.size() < options_.queue.window &&
           (options_.messages == 0 || line.messages_sent < options_.messages);
  }

  void send(Line& line) {
    while (!line.unsent.empty() || may_ask(line)) {
      if (line.unsent.empty()) {
        line.unsent = line.connection.conversation->request();
        line.sent_ns.push_back(now_ns());
        line.messages_sent += options_.batch_messages;
        ++(line.connection.is_consumer ? fetches_ : unanswered_);
      }
      const ssize_t sent =
          ::send(line.connection.fd, line.unsent.data(), line.unsent.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent < 0 && errno != EAGAIN) fail("a server closed its connection");
      if (sent > 0) line.unsent.remove_prefix(static_cast<std::size_t>(sent));
      if (!line.unsent.empty()) break;
    }
    const bool waits = !line.unsent.empty();
    if (std::exchange(line.waits_for_room, waits) != waits) watch(line, EPOLL_CTL_MOD);
  }

  void receive(Line& line) {
    const bool borrows = line.input.size() == 0;
    if (borrows) line.input = std::exchange(spare_input_, {});
    receive_into_input(line);
    if (borrows && line.input_bytes == 0) spare_input_ = std::exchange(line.input, {});
  }

  void receive_into_input(Line& line) {
    if (line.input_bytes == line.input.size()) grow(line);
    const auto room = line.input.span().subspan(line.input_bytes);
    const ssize_t got = ::recv(line.connection.fd, room.data(), room.size(), MSG_DONTWAIT);
    if (got < 0 && errno == EAGAIN) return;
    if (got <= 0) fail("a server closed its connection");
    line.input_bytes += static_cast<std::size_t>(got);
    std::size_t used = 0;
    while (used < line.input_bytes) {
      const auto answer =
          line.connection.conversation->answer(Slice(line.input, used, line.input_bytes - used));
      if (!answer) break;
      used += answer->bytes;
      if (answer->follow_up.empty()) {
        count(line, answer->messages);
      } else {
        line.unsent = answer->follow_up;
      }
    }
    if (used == 0) return;
    line.input_bytes -= used;
    std::memmove(line.input.span().data(), line.input.span().subspan(used).data(), line.input_bytes);
  }

  static void grow(Line& line) {
    if (line.input.size() >= kInputBytesMax) fail("an answer is larger than 128 MiB");
    Buffer larger(std::max(2 * line.input.size(), kInputBytesFirst));
    std::copy_n(line.input.data(), line.input_bytes, larger.data());
    line.input = std::move(larger);
  }

  // The latency is that of a request. The latency of a consumer's request includes its wait for messages.
  void count(Line& line, std::uint64_t messages) {
    if (line.sent_ns.empty()) fail("a server sent an answer without a request");
    const std::int64_t now = now_ns();
    const std::int64_t took = now - line.sent_ns.front();
    line.sent_ns.pop_front();
    --(line.connection.is_consumer ? fetches_ : unanswered_);
    Tally& tally = line.connection.is_consumer ? *consumed_ : *produced_;
    tally.total += messages;
    if (now < schedule_.begin_ns) return;
    tally.latency.record(took);  // also after the end: a stall at the end must show
    if (now >= schedule_.end_ns) return;
    tally.handled += messages;
    tally.bytes += messages * options_.message_bytes;
    const std::size_t second = schedule_.second_of(now);
    if (tally.seconds.size() <= second) tally.seconds.resize(second + 1);
    tally.seconds[second].messages += messages;
    tally.seconds[second].latency.record(took);
  }

  const LoadOptions& options_;
  const int epoll_;
  std::vector<Line> lines_;
  std::array<epoll_event, kEventsMax> events_{};
  Buffer spare_input_;  // for the other lines, since it stays in the processor's cache
  Schedule schedule_;
  bool is_draining_ = false;
  std::uint64_t unanswered_ = 0;  // requests of all producers
  std::uint64_t fetches_ = 0;     // under way, of all consumers
  std::unique_ptr<Tally> produced_ = std::make_unique<Tally>();
  std::unique_ptr<Tally> consumed_ = std::make_unique<Tally>();
};

std::vector<LightConnection> connect_light(const LoadOptions& options) {
  if (options.driver == "kafka") return connect_light_kafka(options);
  if (options.driver != "redis" && options.driver != "nats")
    fail(fmt::format("--driver: the light client speaks kafka, redis and nats, not '{}'", options.driver));
  if (options.consumers > 0 || options.batch_messages > 1)
    fail("--consumers and --batch need --driver kafka");
  return options.driver == "redis" ? connect_light_redis(options) : connect_light_nats(options);
}

}  // namespace

LoadResult run_light(const LoadOptions& options) {
  check_load(options);
  if (options.threads > 1 && options.producers > 0 && options.consumers > 0)
    fail("--threads takes either producers or consumers");
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &files);
  }
  std::vector<LightConnection> connections = connect_light(options);
  std::vector<std::vector<LightConnection>> shares(std::min(options.threads, connections.size()));
  for (std::size_t i = 0; i < connections.size(); ++i)
    shares[i % shares.size()].push_back(std::move(connections[i]));
  std::vector<std::future<LoadResult>> threads;
  for (auto& share : shares) {
    threads.push_back(
        std::async(std::launch::async, [&] { return LightRun(options, std::move(share)).run(); }));
  }
  // The thread that runs longest gives the time, and the use of the processes and the machine.
  LoadResult all;
  for (auto& thread : threads) {
    LoadResult one = thread.get();
    if (one.seconds > all.seconds) std::swap(all, one);
    for (auto& tally : one.producers) all.producers.push_back(std::move(tally));
    for (auto& tally : one.consumers) all.consumers.push_back(std::move(tally));
  }
  return all;
}

}  // namespace kontiki::bench

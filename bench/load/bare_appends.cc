#include "bare_appends.h"

#include "bare_clients.h"
#include "huge_pages.h"
#include "loopback.h"
#include "scratch_file.h"

#include <algorithm>
#include <array>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <poll.h>
#include <thread>
#include <utility>

namespace kontiki::bench {
namespace {

constexpr std::size_t kBareBrokers = 3;
using BytesOfBrokers = std::array<std::uint64_t, kBareBrokers>;

// The file of one broker. Any thread stages bytes, and one flushes them.
class GrowingLog {
 public:
  explicit GrowingLog(std::string folder) : folder_(std::move(folder)) {}

  // `fill` gets room for at least one byte, and returns the number of bytes that it has put there.
  template <class Fill>
  void stage(std::size_t leader, Fill fill) {
    std::unique_lock lock(mutex_);
    has_room_.wait(lock, [&] { return staged_bytes_ < staging_.size(); });
    const std::size_t bytes = fill(staging_.writable().subspan(staged_bytes_));
    staged_bytes_ += bytes;
    of_leaders_.at(leader) += bytes;
    lock.unlock();
    has_staged_.notify_one();
  }

  // Waits for bytes. Returns how many of each leader are durable since the start.
  BytesOfBrokers flush() {
    std::unique_lock lock(mutex_);
    has_staged_.wait(lock, [&] { return staged_bytes_ > 0; });
    std::swap(staging_, flushing_);
    const std::string_view pages =
        in_whole_pages(flushing_.text().substr(0, std::exchange(staged_bytes_, 0)));
    const BytesOfBrokers durable = of_leaders_;
    lock.unlock();
    has_room_.notify_all();

    if (files_.empty() || end_ + pages.size() > kLogFileBytes) add_file();
    files_.back().write(pages, end_);
    files_.back().flush();
    end_ += pages.size();
    return durable;
  }

 private:
  // A larger file has more extents than its inode holds, and each flush would write one more block.
  static constexpr std::size_t kLogFileBytes = 64U << 20;
  static constexpr std::size_t kFlushPagesMax = 4;

  void add_file() {
    ScratchFile& file = files_.emplace_back(folder_);
    file.bypass_cache();
    file.reserve(kLogFileBytes);
    end_ = 0;
  }

  const std::string folder_;
  std::deque<ScratchFile> files_;
  std::size_t end_ = 0;  // of the last file
  Slice flushing_ = huge_pages(kFlushPagesMax);

  std::mutex mutex_;  // guards all below
  std::condition_variable has_staged_;
  std::condition_variable has_room_;
  Slice staging_ = huge_pages(kFlushPagesMax);
  std::size_t staged_bytes_ = 0;
  BytesOfBrokers of_leaders_{};
};

// The answers of one leader that wait for a majority.
class WaitingReplies {
 public:
  // `end` counts the bytes that the leader has taken since the start.
  void add(std::uint64_t end, std::vector<BareClients::Reply> replies) {
    const std::lock_guard lock(mutex_);
    turns_.emplace_back(end, std::move(replies));
    send_committed();
  }

  void set_durable(std::size_t broker, std::uint64_t end) {
    const std::lock_guard lock(mutex_);
    durable_.at(broker) = end;
    send_committed();
  }

 private:
  void send_committed() {
    BytesOfBrokers ends = durable_;
    std::ranges::sort(ends);
    for (; !turns_.empty() && turns_.front().first <= ends[kBareBrokers / 2]; turns_.pop_front())
      for (const BareClients::Reply& reply : turns_.front().second) reply.send();
  }

  std::mutex mutex_;  // guards all below
  std::deque<std::pair<std::uint64_t, std::vector<BareClients::Reply>>> turns_;
  BytesOfBrokers durable_{};
};

// Lives as long as the process.
class BareCluster {
 public:
  explicit BareCluster(const std::string& folder) {
    while (logs_.size() < kBareBrokers) logs_.emplace_back(folder);
    for (std::size_t broker = 0; broker < kBareBrokers; ++broker)
      std::thread([this, broker] { flush(broker); }).detach();
  }

  [[noreturn]] void lead(std::size_t leader, BareClients clients) {
    std::array<Connection, kBareBrokers - 1> links;
    for (std::size_t i = 0; i < links.size(); ++i)
      std::thread([&, i] { follow((leader + 1 + i) % kBareBrokers, leader, links.at(i).server()); }).detach();
    for (std::uint64_t end = 0;;) {
      auto [produced, replies] = clients.next_turn();
      replies_.at(leader).add(end += produced.size(), std::move(replies));
      for (const Connection& link : links) send_all(link.client(), produced);
      for (std::string_view rest = produced; !rest.empty();)
        logs_.at(leader).stage(leader, [&](std::span<std::byte> room) {
          const std::size_t bytes = rest.copy(reinterpret_cast<char*>(room.data()), room.size());
          rest.remove_prefix(bytes);
          return bytes;
        });
    }
  }

 private:
  [[noreturn]] void follow(std::size_t broker, std::size_t leader, int link) {
    for (pollfd ready{link, POLLIN, 0}; ::poll(&ready, 1, -1) > 0;)
      logs_.at(broker).stage(leader, [&](std::span<std::byte> room) {
        const ssize_t bytes = ::recv(link, room.data(), room.size(), 0);
        if (bytes <= 0) fail_socket("receive");
        return static_cast<std::size_t>(bytes);
      });
    fail_socket("poll");
  }

  [[noreturn]] void flush(std::size_t broker) {
    while (true) {
      const BytesOfBrokers durable = logs_.at(broker).flush();
      for (std::size_t leader = 0; leader < kBareBrokers; ++leader)
        replies_.at(leader).set_durable(broker, durable.at(leader));
    }
  }

  std::deque<GrowingLog> logs_;
  std::array<WaitingReplies, kBareBrokers> replies_;
};

}  // namespace

void serve_bare_appends(const std::string& folder, std::uint16_t port) {
  BareCluster cluster(folder);
  const auto clients_of = [&](std::uint32_t broker) {
    return BareClients(listen_on(port, 1 + broker), BareAnswers(port, kBareBrokers));
  };
  for (std::uint32_t broker = 1; broker < kBareBrokers; ++broker)
    std::thread(&BareCluster::lead, &cluster, broker, clients_of(broker)).detach();
  cluster.lead(0, clients_of(0));
}

}  // namespace kontiki::bench

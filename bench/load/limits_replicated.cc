// What little a replicated, durable write takes on this machine: one client, a leader and two followers,
// each a thread that does nothing but this. The leader passes a message on to both followers, writes it over
// old bytes of its own file and flushes; so do they, and acknowledge; with its own flush and the first
// acknowledgement it answers. No format, no checksum, nothing handed to another thread. One that forwards
// while it flushes, or answers when both followers have flushed and it has not, may be faster at times; but
// none has less to do.
//
// Latency is measured twice: of one message after the other, and of messages that come at a rate, whatever is
// still under way; those that came during a flush share the next one, as they do in any log. For the
// bandwidth, messages are large, the next ones are sent before the first is answered, the logs grow, and
// several such groups work side by side, so that one receives while another flushes.
#include "bare_replicas.h"
#include "clock.h"
#include "limits.h"

#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace kontiki::bench {
namespace {

constexpr std::size_t kMessageBytes = 1024;
constexpr std::size_t kMessagesAtOnce = 64;  // that are written and flushed together, at most
constexpr double kRate = 1000;
constexpr std::size_t kUncounted =
    500;  // messages at first, while the disk has just been filled with old bytes
constexpr std::size_t kBlockBytes = 1u << 20;
constexpr std::size_t kBlocksInFlight = 4;

// The leader and the followers, which take messages of one size until they are destroyed.
class Replicas {
 public:
  Replicas(const std::string& folder, Placement placement, std::size_t message_bytes,
           std::size_t messages_at_once)
      : message_bytes_(message_bytes),
        messages_at_once_(messages_at_once),
        log_(folder, placement),
        followers_(folder, placement, message_bytes, messages_at_once),
        leader_([this] { lead(); }) {}
  ~Replicas() {
    client_.end();
    leader_.join();
  }
  Replicas(const Replicas&) = delete;
  Replicas& operator=(const Replicas&) = delete;

  void send(std::string_view message) { send_all(client_.client(), message); }
  // Until the oldest message without an answer has one.
  void await() {
    std::string answer(1, '\0');
    if (!receive_all(client_.client(), answer)) fail_socket("receive");
  }

 private:
  void lead() {
    Inbox inbox(client_.server(), message_bytes_, messages_at_once_);
    for (auto messages = inbox.receive(); !messages.empty(); messages = inbox.receive()) {
      followers_.forward(messages);
      log_.append(messages);
      followers_.await_first();
      send_all(client_.server(), std::string(messages.size() / message_bytes_, '+'));
    }
  }

  const std::size_t message_bytes_;
  const std::size_t messages_at_once_;
  BareLog log_;
  Followers followers_;
  Connection client_;
  std::thread leader_;  // begins when all else is there
};

Latencies measure_one_at_a_time(const LimitOptions& options) {
  Replicas replicas(options.folder, Placement::kOverwrite, kMessageBytes, 1);
  Latencies latency;
  const std::string message = noise(kMessageBytes);
  const std::int64_t end = now_ns() + to_ns(options.seconds);
  for (std::int64_t sent = now_ns(); sent < end; sent = now_ns()) {
    replicas.send(message);
    replicas.await();
    latency.record(now_ns() - sent);
    sleep_until_ns(sent + to_ns(1 / kRate));
  }
  return latency;
}

// From when a message was due, as the load generator counts (Schedule).
Latencies measure_at_rate(const LimitOptions& options) {
  Replicas replicas(options.folder, Placement::kOverwrite, kMessageBytes, kMessagesAtOnce);
  Latencies latency;
  const auto count = kUncounted + static_cast<std::size_t>(options.seconds * kRate);
  const std::int64_t start = now_ns();
  const auto due = [&](std::size_t i) { return start + to_ns(static_cast<double>(i) / kRate); };
  std::thread client([&] {
    const std::string message = noise(kMessageBytes);
    for (std::size_t i = 0; i < count; ++i) {
      sleep_until_ns(due(i));
      replicas.send(message);
    }
  });
  for (std::size_t i = 0; i < count; ++i) {
    replicas.await();
    if (i >= kUncounted) latency.record(now_ns() - due(i));
  }
  client.join();
  return latency;
}

struct Answered {
  std::size_t bytes = 0;
  double seconds = 0;
};

Answered write_blocks(Replicas& replicas, double seconds) {
  const std::string block = noise(kBlockBytes);
  std::size_t sent = 0;
  std::size_t answered = 0;
  const std::int64_t begin = now_ns();
  const std::int64_t end = begin + to_ns(seconds);
  while (now_ns() < end) {
    for (; sent < answered + kBlocksInFlight; ++sent) replicas.send(block);
    replicas.await();
    ++answered;
  }
  const Answered in_time{answered * kBlockBytes, static_cast<double>(now_ns() - begin) / 1e9};
  for (; answered < sent; ++answered) replicas.await();
  return in_time;
}

BandwidthLimit measure_bandwidth(const LimitOptions& options, std::size_t streams) {
  std::vector<std::unique_ptr<Replicas>> groups;
  for (std::size_t i = 0; i < streams; ++i)
    groups.push_back(std::make_unique<Replicas>(options.folder, Placement::kAppend, kBlockBytes, 1));
  std::vector<Answered> results(streams);
  std::vector<std::thread> clients;
  const double cpu = process_cpu_seconds();
  for (std::size_t i = 0; i < streams; ++i)
    clients.emplace_back([&, i] { results[i] = write_blocks(*groups[i], options.seconds); });
  for (std::thread& client : clients) client.join();
  BandwidthLimit limit{Placement::kAppend, kBlockBytes, static_cast<int>(streams), 0, 0};
  double bytes = 0;
  for (const Answered& one : results) {
    limit.bytes_per_second += static_cast<double>(one.bytes) / one.seconds;
    bytes += static_cast<double>(one.bytes);
  }
  limit.cpu_ns_per_byte = (process_cpu_seconds() - cpu) * 1e9 / bytes;
  return limit;
}

}  // namespace

ReplicatedLimit measure_replicated(const LimitOptions& options) {
  ReplicatedLimit limit{kMessageBytes, kRate, measure_one_at_a_time(options), measure_at_rate(options), {}};
  for (const std::size_t streams : {1, 2, 4}) limit.bandwidths.push_back(measure_bandwidth(options, streams));
  return limit;
}

}  // namespace kontiki::bench

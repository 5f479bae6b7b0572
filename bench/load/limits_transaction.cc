// The three commits of a reserved transaction (docs/design/transactions.md), with nothing around them. The leaders of a partition
// and of a coordinator are a thread each, and each has two followers. They reach each other over the loopback, as two
// brokers do. One client takes turns with messages alone and with transactions of one message.
#include "bare_replicas.h"
#include "clock.h"
#include "limits.h"

#include <string>
#include <thread>

namespace kontiki::bench {
namespace {

constexpr std::size_t kMessageBytes = 1024;
constexpr std::size_t kCommandBytes = 128;
constexpr std::size_t kTurns = 7;
constexpr char kAlone = 'm';  // the first byte of a message
constexpr char kInTransaction = 't';

void tell(int socket) {
  send_all(socket, "+");
}

// Returns false at the end of the stream.
bool hear(int socket) {
  char word = 0;
  return receive_all(socket, {&word, 1});
}

void await(int socket) {
  if (!hear(socket)) fail_socket("receive");
}

class Leader {
 public:
  Leader(const std::string& folder, std::size_t entry_bytes)
      : entry_(noise(entry_bytes)),
        log_(folder, Placement::kOverwrite),
        followers_(folder, Placement::kOverwrite, entry_bytes, 1) {}

  void commit() {
    followers_.forward(entry_);
    log_.append(entry_);
    followers_.await_first();
  }

 private:
  const std::string entry_;
  BareLog log_;
  Followers followers_;
};

class Cluster {
 public:
  explicit Cluster(const std::string& folder)
      : partition_(folder, kMessageBytes),
        coordinator_(folder, kCommandBytes),
        partition_thread_([this] { lead_partition(); }),
        coordinator_thread_([this] { coordinate(); }) {}
  ~Cluster() { to_partition_.end(); }
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  void write(const std::string& message) {
    send_all(to_partition_.client(), message);
    await(to_partition_.client());
    if (message.front() == kAlone) return;
    tell(to_coordinator_.client());
    await(to_coordinator_.client());
  }

 private:
  void lead_partition() {
    for (std::string message(kMessageBytes, '\0'); receive_all(to_partition_.server(), message);) {
      const bool is_alone = message.front() == kAlone;
      if (!is_alone) {
        tell(link_.client());
        await(link_.client());
      }
      partition_.commit();
      tell(to_partition_.server());
      if (is_alone) continue;
      await(link_.client());
      partition_.commit();  // the end
      tell(link_.client());
    }
    link_.end();
  }

  void coordinate() {
    while (hear(link_.server())) {
      tell(link_.server());  // the beginning
      await(to_coordinator_.server());
      coordinator_.commit();  // the decision
      tell(link_.server());
      await(link_.server());
      tell(to_coordinator_.server());
    }
  }

  Leader partition_;
  Leader coordinator_;
  Connection to_partition_;
  Connection to_coordinator_;
  Connection link_;
  std::jthread partition_thread_;  // they begin when all else is there
  std::jthread coordinator_thread_;
};

void take_turn(Cluster& cluster, char kind, double seconds, Latencies& latencies) {
  const std::string message(kMessageBytes, kind);
  const std::int64_t end = now_ns() + to_ns(seconds);
  for (std::int64_t sent = 0; sent < end;) {
    sent = now_ns();
    cluster.write(message);
    latencies.record(now_ns() - sent);
  }
}

}  // namespace

TransactionLimit measure_transaction(const LimitOptions& options) {
  Cluster cluster(options.folder);
  Latencies alone;
  Latencies transactions;
  for (std::size_t turn = 0; turn < kTurns; ++turn) {
    take_turn(cluster, kAlone, options.seconds / kTurns, alone);
    take_turn(cluster, kInTransaction, options.seconds / kTurns, transactions);
  }
  return {alone.mean_ns() / 1000, transactions.mean_ns() / 1000};
}

}  // namespace kontiki::bench

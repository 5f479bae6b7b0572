// The CPU time that OpenSSL adds to a stream over the loopback. One thread sends and another one receives. They do
// nothing else, and their system calls are as large as those without TLS.
#include "bare_stream.h"
#include "clock.h"
#include "limits.h"
#include "loopback.h"
#include "scratch_file.h"

#include <algorithm>
#include <string>
#include <thread>
#include <vector>

namespace kontiki::bench {
namespace {

constexpr std::size_t kRequestBytes = 1u << 20;
constexpr std::size_t kTurns = 7;

StreamCost measure_stream(ssl_ctx_st* tls, double seconds) {
  Connection connection;
  BareStream client(connection.client(), tls, BareStream::Side::kClient);
  BareStream server(connection.server(), tls, BareStream::Side::kServer);
  double receive_seconds = 0;
  std::thread receiver([&] {
    std::string request(kRequestBytes, '\0');
    server.receive(request);
    const double before = thread_cpu_seconds();
    while (server.receive(request)) {
    }
    receive_seconds = thread_cpu_seconds() - before;
  });
  const std::string request = noise(kRequestBytes);
  client.send(request);  // the handshake does not count
  const double before = thread_cpu_seconds();
  const std::int64_t end = now_ns() + to_ns(seconds);
  double sent = 0;
  while (sent == 0 || now_ns() < end) {
    client.send(request);
    sent += kRequestBytes;
  }
  const double send_seconds = thread_cpu_seconds() - before;
  connection.end();
  receiver.join();
  return {send_seconds * 1e9 / sent, receive_seconds * 1e9 / sent};
}

double median(std::vector<double> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

}  // namespace

StreamCost measure_tls_overhead(const LimitOptions& options) {
  const BareTls tls = make_bare_tls();
  const double turn_seconds = options.seconds / kTurns;
  std::vector<double> sending;
  std::vector<double> receiving;
  for (std::size_t turn = 0; turn < kTurns; ++turn) {
    const StreamCost plain = measure_stream(nullptr, turn_seconds);
    const StreamCost encrypted = measure_stream(tls.get(), turn_seconds);
    sending.push_back(encrypted.send_cpu_ns_per_byte - plain.send_cpu_ns_per_byte);
    receiving.push_back(encrypted.receive_cpu_ns_per_byte - plain.receive_cpu_ns_per_byte);
  }
  return {median(sending), median(receiving)};
}

}  // namespace kontiki::bench

// The CPU time that OpenSSL adds to a stream over the loopback. One thread sends and another one receives. They do
// nothing else, and their system calls are as large as those without TLS.
#include "clock.h"
#include "limits.h"
#include "loopback.h"
#include "scratch_file.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace kontiki::bench {
namespace {

constexpr std::size_t kRequestBytes = 1u << 20;
constexpr long kCallBytes = 256 << 10;
constexpr std::size_t kTurns = 7;

using Context = std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)>;
using Ssl = std::unique_ptr<SSL, decltype(&SSL_free)>;

void require(bool has_succeeded, const char* what) {
  if (!has_succeeded) fail(fmt::format("OpenSSL cannot {}", what));
}

Context context_with_certificate() {
  Context context(SSL_CTX_new(TLS_method()), &SSL_CTX_free);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(EVP_EC_gen("P-256"), &EVP_PKEY_free);
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(X509_new(), &X509_free);
  require(context && key && certificate && X509_gmtime_adj(X509_getm_notBefore(certificate.get()), 0) &&
              X509_gmtime_adj(X509_getm_notAfter(certificate.get()), 3600) &&
              X509_set_pubkey(certificate.get(), key.get()) == 1 &&
              X509_sign(certificate.get(), key.get(), EVP_sha256()) > 0 &&
              SSL_CTX_use_certificate(context.get(), certificate.get()) == 1 &&
              SSL_CTX_use_PrivateKey(context.get(), key.get()) == 1,
          "make a certificate");
  return context;
}

Ssl ssl_over(SSL_CTX& context, int socket) {
  Ssl ssl(SSL_new(&context), &SSL_free);
  // OpenSSL's own read-ahead is slower: it moves the rest of its buffer for each record.
  BIO* buffer = BIO_new(BIO_f_buffer());
  require(ssl && buffer != nullptr && BIO_set_buffer_size(buffer, kCallBytes) == 1, "allocate a connection");
  BIO_push(buffer, BIO_new_socket(socket, BIO_NOCLOSE));
  SSL_set_bio(ssl.get(), buffer, buffer);
  return ssl;
}

// `receive` fills a request, and returns false at the end of the stream.
template <class Send, class Receive>
StreamCost measure_stream(Connection& connection, double seconds, Send send, Receive receive) {
  double receive_seconds = 0;
  std::thread receiver([&] {
    std::string request(kRequestBytes, '\0');
    const double before = thread_cpu_seconds();
    while (receive(request)) {
    }
    receive_seconds = thread_cpu_seconds() - before;
  });
  const std::string request = noise(kRequestBytes);
  const double before = thread_cpu_seconds();
  const std::int64_t end = now_ns() + to_ns(seconds);
  double sent = 0;
  while (sent == 0 || now_ns() < end) {
    send(request);
    sent += kRequestBytes;
  }
  const double send_seconds = thread_cpu_seconds() - before;
  connection.end();
  receiver.join();
  return {send_seconds * 1e9 / sent, receive_seconds * 1e9 / sent};
}

StreamCost measure_plain(double seconds) {
  Connection connection;
  return measure_stream(
      connection, seconds, [&](const std::string& request) { send_all(connection.client(), request); },
      [&](std::string& request) { return receive_all(connection.server(), request); });
}

StreamCost measure_encrypted(SSL_CTX& context, double seconds) {
  Connection connection;
  const Ssl client = ssl_over(context, connection.client());
  const Ssl server = ssl_over(context, connection.server());
  std::thread accepting([&] { require(SSL_accept(server.get()) == 1, "accept"); });
  require(SSL_connect(client.get()) == 1, "connect");
  accepting.join();
  const auto send = [&](const std::string& request) {
    std::size_t written = 0;
    require(SSL_write_ex(client.get(), request.data(), request.size(), &written) == 1 &&
                BIO_flush(SSL_get_wbio(client.get())) == 1,
            "send");
  };
  const auto receive = [&](std::string& request) {
    for (std::size_t at = 0, count = 0; at < request.size(); at += count) {
      if (SSL_read_ex(server.get(), &request[at], request.size() - at, &count) == 1) continue;
      require(at == 0, "receive");
      return false;
    }
    return true;
  };
  return measure_stream(connection, seconds, send, receive);
}

double median(std::vector<double> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

}  // namespace

StreamCost measure_tls_overhead(const LimitOptions& options) {
  const Context context = context_with_certificate();
  const double turn_seconds = options.seconds / kTurns;
  std::vector<double> sending;
  std::vector<double> receiving;
  for (std::size_t turn = 0; turn < kTurns; ++turn) {
    const StreamCost plain = measure_plain(turn_seconds);
    const StreamCost encrypted = measure_encrypted(*context, turn_seconds);
    sending.push_back(encrypted.send_cpu_ns_per_byte - plain.send_cpu_ns_per_byte);
    receiving.push_back(encrypted.receive_cpu_ns_per_byte - plain.receive_cpu_ns_per_byte);
  }
  return {median(sending), median(receiving)};
}

}  // namespace kontiki::bench

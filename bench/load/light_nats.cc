// The light client's protocol of NATS JetStream: a request is one PUB with a subject for its acknowledgement.
// A partition is a stream in files, TOPIC-n. Messages go to the stream's leader, which needs servers whose
// server_name is their host:port (bench/peers/nats.py).
#include "clock.h"
#include "light.h"
#include "message.h"
#include "servers.h"
#include "tcp.h"

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include <charconv>
#include <utility>

namespace kontiki::bench {
namespace {

constexpr std::int64_t kStreamWaitNs = 60 * kSecondNs;
constexpr std::int64_t kStreamPauseNs = 50'000'000;

struct NatsMessage {
  std::size_t end = 0;  // of the message and of the lines before it
  std::string_view payload = {};
};

// The first whole MSG. A PING before it is passed over: a server accepts traffic as a sign of life.
std::optional<NatsMessage> first_nats_message(std::string_view text) {
  for (std::size_t at = 0;;) {
    const std::size_t line_end = text.find("\r\n", at);
    if (line_end == std::string_view::npos) return std::nullopt;
    const std::string_view line = text.substr(at, line_end - at);
    at = line_end + 2;
    if (line.starts_with("-ERR")) fail(fmt::format("NATS: {}", line));
    if (!line.starts_with("MSG ")) continue;
    const std::string_view digits = line.substr(line.rfind(' ') + 1);
    std::size_t size = 0;
    if (std::from_chars(digits.data(), digits.data() + digits.size(), size).ec != std::errc())
      fail(fmt::format("NATS sent a message without a size: {}", line));
    if (text.size() < at + size + 2) return std::nullopt;
    return NatsMessage{at + size + 2, text.substr(at, size)};
  }
}

std::string nats_publish(std::string_view subject, std::string_view inbox, std::string_view payload) {
  return fmt::format("PUB {} {} {}\r\n{}\r\n", subject, inbox, payload.size(), payload);
}

std::string new_inbox() {
  return fmt::format("_INBOX.{}", now_ns());
}

// Returns when the server knows the subscription.
int connect_nats(const std::string& address, const std::string& inbox) {
  const int fd = connect_tcp(address);
  send_text(fd, fmt::format("CONNECT {{\"verbose\":false}}\r\nSUB {} 1\r\nPING\r\n", inbox));
  for (std::string text; !text.contains("PONG\r\n");) receive_text(fd, text);
  return fd;
}

// Creating a stream that exists with the same settings changes nothing, and answers with its leader, too.
std::string stream_leader(const LoadOptions& options, const std::string& stream) {
  const std::string inbox = new_inbox();
  const int fd = connect_nats(parse_servers(options.queue.servers).front().address(), inbox);
  const std::string config =
      fmt::format(R"({{"name":"{}","storage":"file","num_replicas":{}}})", stream, options.replicas);
  for (const std::int64_t deadline = now_ns() + kStreamWaitNs;;) {
    send_text(fd, nats_publish("$JS.API.STREAM.CREATE." + stream, inbox, config));
    std::string text;
    std::optional<NatsMessage> message;
    while (!(message = first_nats_message(text))) receive_text(fd, text);
    boost::system::error_code error;
    const auto answer = boost::json::parse(message->payload, error);
    if (const auto* leader = answer.find_pointer("/cluster/leader", error); leader != nullptr) {
      ::close(fd);
      return std::string(leader->as_string());
    }
    if (now_ns() > deadline) fail(fmt::format("stream {} has no leader: {}", stream, message->payload));
    sleep_until_ns(now_ns() + kStreamPauseNs);
  }
}

class LightPublish : public Conversation {
 public:
  explicit LightPublish(std::string request) : request_(std::move(request)) {}

  std::string_view request() override { return request_; }

  std::optional<Answer> answer(const Slice& received) override {
    const auto message = first_nats_message(received.text());
    if (!message) return std::nullopt;
    if (!message->payload.starts_with("{\"stream\"")) fail(fmt::format("NATS: {}", message->payload));
    return Answer{message->end, 1};
  }

 private:
  const std::string request_;
};

}  // namespace

std::vector<LightConnection> connect_light_nats(const LoadOptions& options) {
  Payloads payloads(options.message_bytes, 0);
  std::vector<std::string> leaders(static_cast<std::size_t>(options.partitions));
  std::vector<LightConnection> connections;
  for (int i = 0; i < options.producers; ++i) {
    // A stream without a list of subjects takes the subject of its name.
    const std::string stream = fmt::format("{}-{}", options.topic, i % options.partitions);
    std::string& leader = leaders[static_cast<std::size_t>(i % options.partitions)];
    if (leader.empty()) leader = stream_leader(options, stream);
    const std::string inbox = new_inbox();
    connections.push_back({connect_nats(leader, inbox),
                           std::make_unique<LightPublish>(nats_publish(stream, inbox, payloads.make({}))),
                           false});
  }
  return connections;
}

}  // namespace kontiki::bench

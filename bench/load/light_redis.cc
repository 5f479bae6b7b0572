// The light client's protocol of Redis and Valkey: a request is one XADD, and one command that waits for its copies.
// A partition is a key, TOPIC-n, which keeps about 10,000 messages.
//
// --set wait=n: WAIT until n replicas have the message.
// --set waitaof=n: WAITAOF until the master and n replicas have flushed it.
#include "light.h"
#include "message.h"
#include "servers.h"
#include "tcp.h"

#include <fmt/format.h>

#include <initializer_list>
#include <utility>

namespace kontiki::bench {
namespace {

std::string redis_command(std::initializer_list<std::string_view> words) {
  std::string text = fmt::format("*{}\r\n", words.size());
  for (const std::string_view word : words) text += fmt::format("${}\r\n{}\r\n", word.size(), word);
  return text;
}

class LightXadd : public Conversation {
 public:
  LightXadd(std::string request, int answer_lines)
      : request_(std::move(request)), answer_lines_(answer_lines) {}

  std::string_view request() override { return request_; }

  std::optional<Answer> answer(const Slice& received) override {
    const std::string_view text = received.text();
    std::size_t at = 0;
    for (int i = 0; i < answer_lines_; ++i) {
      const std::size_t end = text.find('\n', at);
      if (end == std::string_view::npos) return std::nullopt;
      if (text[at] == '-') fail(fmt::format("Redis: {}", text.substr(at + 1, end - at - 2)));
      at = end + 1;
    }
    return Answer{at, 1};
  }

 private:
  const std::string request_;
  const int answer_lines_;
};

}  // namespace

std::vector<LightConnection> connect_light_redis(const LoadOptions& options) {
  // XADD answers with two lines: a length and an id. The waits have no timeout, so their answer means success.
  int answer_lines = 2;
  std::string wait;
  if (const int flushed = int_setting(options.queue, "waitaof", 0); flushed > 0) {
    wait = redis_command({"WAITAOF", "1", std::to_string(flushed), "0"});
    answer_lines += 3;
  } else if (const int copies = int_setting(options.queue, "wait", 0); copies > 0) {
    wait = redis_command({"WAIT", std::to_string(copies), "0"});
    answer_lines += 1;
  }
  const std::string master = parse_servers(options.queue.servers).front().address();
  Payloads payloads(options.message_bytes, 0);
  std::vector<LightConnection> connections;
  for (int i = 0; i < options.producers; ++i) {
    const std::string key = fmt::format("{}-{}", options.topic, i % options.partitions);
    const std::string add = redis_command({"XADD", key, "MAXLEN", "~", "10000", "*", "m", payloads.make({})});
    connections.push_back(
        {connect_tcp(master), std::make_unique<LightXadd>(add + wait, answer_lines), false});
  }
  return connections;
}

}  // namespace kontiki::bench

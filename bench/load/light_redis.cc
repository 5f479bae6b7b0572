// The light client's protocol of Redis and Valkey: a request is one XADD, and one command that waits for its copies.
// A partition is a key, TOPIC-n, which keeps about 10,000 messages.
//
// --set wait=n: WAIT until n replicas have the message.
// --set waitaof=n: WAITAOF until the master and n replicas have flushed it. It is sent when XADD has its answer: a
//   replica that gets both at once answers before its flush, and then not for up to a second.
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

struct RedisStep {
  std::string commands = {};
  int answer_lines = 0;
};

class LightXadd : public Conversation {
 public:
  explicit LightXadd(std::vector<RedisStep> steps) : steps_(std::move(steps)) {}

  std::string_view request() override { return steps_.front().commands; }

  std::optional<Answer> answer(const Slice& received) override {
    const std::string_view text = received.text();
    std::size_t at = 0;
    for (int i = 0; i < steps_[step_].answer_lines; ++i) {
      const std::size_t end = text.find('\n', at);
      if (end == std::string_view::npos) return std::nullopt;
      if (text[at] == '-') fail(fmt::format("Redis: {}", text.substr(at + 1, end - at - 2)));
      at = end + 1;
    }
    step_ = (step_ + 1) % steps_.size();
    return step_ == 0 ? Answer{at, 1} : Answer{at, 0, steps_[step_].commands};
  }

 private:
  const std::vector<RedisStep> steps_;
  std::size_t step_ = 0;  // its answer comes next
};

// XADD answers with two lines: a length and an id. The waits have no timeout, so their answer means success.
std::vector<RedisStep> xadd_steps(const DriverOptions& options, const std::string& add) {
  if (const int flushed = int_setting(options, "waitaof", 0); flushed > 0) {
    if (options.window > 1) fail("--set waitaof needs --window 1");
    return {{add, 2}, {redis_command({"WAITAOF", "1", std::to_string(flushed), "0"}), 3}};
  }
  if (const int copies = int_setting(options, "wait", 0); copies > 0)
    return {{add + redis_command({"WAIT", std::to_string(copies), "0"}), 3}};
  return {{add, 2}};
}

}  // namespace

std::vector<LightConnection> connect_light_redis(const LoadOptions& options) {
  const std::string master = parse_servers(options.queue.servers).front().address();
  Payloads payloads(options.message_bytes, 0);
  std::vector<LightConnection> connections;
  for (int i = 0; i < options.producers; ++i) {
    const std::string key = fmt::format("{}-{}", options.topic, i % options.partitions);
    const std::string add = redis_command({"XADD", key, "MAXLEN", "~", "10000", "*", "m", payloads.make({})});
    connections.push_back(
        {connect_tcp(master), std::make_unique<LightXadd>(xadd_steps(options.queue, add)), false});
  }
  return connections;
}

}  // namespace kontiki::bench

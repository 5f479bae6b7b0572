// Driver "http": Kontiki's HTTP API. The servers are the brokers' HTTP addresses, and the topic must exist (--no-create).
// A producer posts binary records as the REST Proxy's v2 takes them, to the servers in turn. The brokers choose the
// partitions. A consumer follows the whole topic by server-sent events. A worker takes jobs of a queue, and accepts them.
//
// --set login=NAME:PASSWORD: of producers and workers.
// --set listeners=n: connections of each consumer, each of which gets every message; the default is 1.
#include "http_producer.h"
#include "message.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <array>
#include <deque>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <utility>

namespace kontiki::bench {
namespace {

// The fields of a request: its media type, and the login if there is one.
std::string fields_of(const DriverOptions& options, std::string_view type) {
  std::string fields = fmt::format("Content-Type: {}", type);
  if (const auto login = options.settings.find("login"); login != options.settings.end())
    fields += "\r\nAuthorization: Basic " + sasl::to_base64(login->second);
  return fields;
}

class ProxyFormat : public SendFormat {
 public:
  ProxyFormat(const DriverOptions& options, const std::string& topic)
      : target_("POST /topics/" + topic),
        fields_(fields_of(options, "application/vnd.kafka.binary.v2+json")) {}

  void add(std::string& body, std::size_t index, std::string_view payload) const override {
    body.append(index == 0 ? R"({"records":[{"value":")" : R"(,{"value":")");
    body.append(sasl::to_base64(payload)).append(R"("})");
  }
  void post(HttpConnection& connection, std::string& body) const override {
    connection.request(target_, fields_, body.append("]}"));
  }
  std::string_view written_mark() const override { return R"("error_code":null)"; }

 private:
  const std::string target_;
  const std::string fields_;
};

class HttpWorker : public Consumer {
 public:
  HttpWorker(const DriverOptions& options, const Server& server, const std::string& queue,
             std::int32_t messages_max, OnMessage on_message)
      : take_(fmt::format("POST /queues/{0}/{0}/take?max={1}&wait=500ms", queue, messages_max)),
        accept_(fmt::format("POST /queues/{0}/{0}/accept", queue)),
        fields_(fields_of(options, "application/json")),
        on_message_(std::move(on_message)),
        connection_(server) {}

  void poll(std::chrono::microseconds) override {
    connection_.request(take_, fields_, {});
    const std::string jobs = connection_.receive_answer();
    each_field(jobs, "value_base64",
               [this](std::string_view value) { on_message_(sasl::from_base64(value).value(), 0); });
    std::string body;
    each_field(jobs, "receipt", [&](std::string_view receipt) {
      body.append(body.empty() ? R"({"receipts":[")" : R"(",")").append(receipt);
    });
    if (body.empty()) return;
    connection_.request(accept_, fields_, body.append(R"("]})"));
    connection_.receive_answer();
  }

 private:
  const std::string take_;
  const std::string accept_;
  const std::string fields_;
  const OnMessage on_message_;
  HttpConnection connection_;
};

// Of a message it hands over only the stamp.
class HttpListeners : public Consumer {
 public:
  HttpListeners(const DriverOptions& options, const std::string& topic, OnMessage on_message)
      : on_message_(std::move(on_message)), epoll_(::epoll_create1(EPOLL_CLOEXEC)) {
    rlimit files{};
    ::getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    if (::setrlimit(RLIMIT_NOFILE, &files) != 0) fail("cannot raise the limit of open files");
    const std::vector<Server> servers = parse_servers(options.servers);
    while (std::ssize(connections_) < int_setting(options, "listeners", 1)) {
      HttpConnection& one = connections_.emplace_back(servers[connections_.size() % servers.size()]);
      one.request(fmt::format("GET /topics/{}/messages?follow=true", topic), "Accept: text/event-stream", {});
      one.receive_head();
      epoll_event event{.events = EPOLLIN, .data = {.ptr = &one}};
      if (::epoll_ctl(epoll_, EPOLL_CTL_ADD, one.fd(), &event) != 0) fail_socket("watch a listener");
    }
  }
  ~HttpListeners() override { ::close(epoll_); }
  HttpListeners(const HttpListeners&) = delete;
  HttpListeners& operator=(const HttpListeners&) = delete;

  void poll(std::chrono::microseconds timeout) override {
    std::array<epoll_event, 256> events;
    const int count =
        ::epoll_wait(epoll_, events.data(), events.size(), static_cast<int>(timeout.count() / 1000));
    for (int i = 0; i < count; ++i)
      static_cast<HttpConnection*>(events[static_cast<std::size_t>(i)].data.ptr)
          ->receive_lines([this](std::string_view line) { take(line); });
  }

 private:
  // The broker ends its chunks with lines, so the sizes of chunks are lines of their own.
  void take(std::string_view line) {
    if (!line.starts_with("data: ")) return;
    constexpr std::string_view kValue = R"("value_base64":")";
    constexpr std::size_t kStampLetters = (sizeof(Stamp) + 2) / 3 * 4;
    const std::size_t at = line.find(kValue);
    const auto stamp =
        at == line.npos ? std::nullopt : sasl::from_base64(line.substr(at + kValue.size(), kStampLetters));
    if (!stamp) fail(fmt::format("an event has no binary value: {}", line.substr(0, 200)));
    on_message_(*stamp, 0);
  }

  const OnMessage on_message_;
  const int epoll_;
  std::deque<HttpConnection> connections_;
};

class HttpDriver : public Driver {
 public:
  explicit HttpDriver(const DriverOptions& options) : options_(options) {}

  void create_topic(const std::string&, std::int32_t, std::int32_t) override {
    fail("the driver 'http' creates no topics: --no-create");
  }
  std::unique_ptr<Producer> make_producer(const std::string& topic, OnAcked on_acked) override {
    return std::make_unique<HttpProducer>(options_, std::make_unique<ProxyFormat>(options_, topic),
                                          std::move(on_acked));
  }
  std::unique_ptr<Consumer> make_consumer(const std::string& topic, const std::vector<std::int32_t>&,
                                          bool from_beginning, OnMessage on_message) override {
    if (from_beginning) fail("the driver 'http' reads only new messages");
    return std::make_unique<HttpListeners>(options_, topic, std::move(on_message));
  }
  std::unique_ptr<Consumer> make_worker(const std::string& topic, std::int32_t messages_max,
                                        OnMessage on_message) override {
    const std::vector<Server> servers = parse_servers(options_.servers);
    return std::make_unique<HttpWorker>(options_, servers[workers_++ % servers.size()], topic, messages_max,
                                        std::move(on_message));
  }

 private:
  const DriverOptions options_;
  std::size_t workers_ = 0;
};

const DriverRegistration kRegistered("http", [](const DriverOptions& options) -> std::unique_ptr<Driver> {
  return std::make_unique<HttpDriver>(options);
});

}  // namespace
}  // namespace kontiki::bench

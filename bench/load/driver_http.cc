// Driver "http": Kontiki's HTTP API. The servers are the brokers' HTTP addresses, and the topic must exist (--no-create).
// A producer posts binary records as the REST Proxy's v2 takes them, to the servers in turn. The brokers choose the
// partitions. A worker takes jobs of a queue, and accepts them.
//
// --set login=NAME:PASSWORD: of producers and workers.
#include "http_producer.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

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
  std::unique_ptr<Consumer> make_consumer(const std::string&, const std::vector<std::int32_t>&, bool,
                                          OnMessage) override {
    fail("the driver 'http' has only workers: --take");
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

// GatewayTest: the gateway of a real broker in the simulator, and an HTTP client for it. Owned by a test.
#pragma once

#include "broker/broker.h"
#include "gateway/calls/call.h"
#include "gateway/gateway.h"
#include "http/server.h"
#include "sasl/crypto.h"
#include "sim/simulation.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <optional>
#include <string>

namespace kontiki::gateway {

struct Asked {
  std::unique_ptr<env::Connection> connection;
  std::string answer;
  bool is_done = false;

  void read() {
    connection->read_some(1 << 16, [this](Result<Slice, env::NetworkError> bytes) {
      is_done = !bytes;
      if (is_done) return;
      answer += bytes->text();
      read();
    });
  }
  std::string body() const { return answer.substr(answer.find("\r\n\r\n") + 4); }
};

// Three brokers, of which only the first has a gateway. So the others answer none of its questions.
class GatewayTest : public ::testing::Test {
 protected:
  ~GatewayTest() override {
    for (int id = 0; id < 3; ++id) machine(id).crash();
  }

  sim::SimNode& machine(int id) { return world_.node(fmt::format("n{}", id)); }
  void start_broker(int id) {
    broker::BrokerOptions options;
    options.node_id = NodeId(id);
    options.data_dir = "/data";
    options.kafka = {fmt::format("n{}", id), 9092};
    options.seeds = {{"n0", 9093}, {"n1", 9093}, {"n2", 9093}};
    options.peer = options.seeds[id];
    options.coordinators = 2;
    options.users = users_;
    options.acls = users_.has_value();
    auto made = broker::Broker::start(machine(id).clock(), machine(id).disk(), machine(id).network(),
                                      machine(id).executors(), options);
    ASSERT_TRUE(made) << made.error().message;
    brokers_[id] = std::move(*made);
  }
  void start() {
    for (int id = 0; id < 3; ++id) {
      world_.add_node(fmt::format("n{}", id));
      start_broker(id);
    }
    Options options;
    options.needs_login = users_.has_value();
    options.is_open = true;  // else it refuses HTTP/1.0
    options.requests_max = requests_max_;
    options.version = "1.10.2";
    sim::SimNode& first = machine(0);
    gateway_.emplace(first.executor(0), first.clock(), first.network(), options,
                     [](const http::Request&, const http::Exchange&) {});
    gateway_->open(*brokers_[0]);
    server_ = *http::Server::start(first.network(), first.executor(0), {.listen = {"n0", 80}},
                                   [this](const http::Request& request, http::Exchange exchange) {
                                     gateway_->serve(request, std::move(exchange));
                                   });
    world_.run_for(5 * sim::kSecond);
    ASSERT_THAT(ask("POST /api/topics", R"({"name":"t","partitions":3})"), ::testing::HasSubstr("200 OK"));
  }

  std::unique_ptr<Asked> begin(const std::string& line, const std::string& body = "") {
    auto asked = std::make_unique<Asked>();
    const std::string text = fmt::format(
        "{} {}\r\nHost: localhost\r\nAuthorization: Basic {}\r\nContent-Type: application/vnd.kafka.text.v2+json\r\n"
        "Content-Length: {}\r\n\r\n{}",
        line, version_, sasl::to_base64(login_), body.size(), body);
    client_.network().connect({"n0", 80}, client_.executor(0), sim::kSecond,
                              [text, raw = asked.get()](auto made) {
                                raw->connection = std::move(*made);
                                raw->connection->send({Slice::copy_of(text)});
                                raw->read();
                              });
    return asked;
  }
  std::string finish(const Asked& asked) {
    EXPECT_TRUE(world_.run_until([&] { return asked.is_done; }, 60 * sim::kSecond));
    return asked.answer;
  }
  std::string ask(const std::string& line, const std::string& body = "") {
    return finish(*begin(line, body));
  }
  json::value get(const std::string& path) {
    const auto asked = begin("GET " + path);
    finish(*asked);
    return records::parse_json(asked->body()).value_or(nullptr);
  }
  // Puts a job into the topic t, and returns the receipt of the group w for it.
  std::string take_new_job(const std::string& query = "") {
    ask("POST /topics/t", R"({"records":[{"value":"job","partition":0}]})");
    const auto taking = begin("POST /queues/t/w/take?wait=5s" + query);
    finish(*taking);
    return std::string(
        records::parse_json(taking->body()).value().at_pointer("/messages/0/receipt").as_string());
  }
  static std::string to_all_partitions(int round) {
    return fmt::format(R"({{"records":[{{"value":"<{0}>","partition":0}},{{"value":"<{0}>","partition":1}},)"
                       R"({{"value":"<{0}>","partition":2}}]}})",
                       round);
  }
  static std::size_t count(const std::string& text, const std::string& part) {
    std::size_t found = 0;
    for (auto at = text.find(part); at != text.npos; at = text.find(part, at + 1)) ++found;
    return found;
  }

  sim::Simulation world_{3};
  sim::SimNode& client_ = world_.add_node("localhost");
  std::optional<broker::GivenUsers> users_;
  std::string login_ = "admin:secret";
  std::string version_ = "HTTP/1.0";  // its answers have no chunks, and end with the connection
  std::size_t requests_max_ = Options().requests_max;
  std::array<std::unique_ptr<broker::Broker>, 3> brokers_;
  std::optional<Gateway> gateway_;
  std::unique_ptr<http::Server> server_;
};

}  // namespace kontiki::gateway

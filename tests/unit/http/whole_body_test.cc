// A body with a length that the handler reads as one piece.
#include "http/server.h"
#include "sim/simulation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

namespace kontiki::http {
namespace {

// The server keeps each body, and answers at once. It answers GET only when the test does.
class WholeBody : public ::testing::Test {
 public:
  WholeBody() {
    sim::SimNode& server = world.add_node("server");
    sim::SimNode& client = world.add_node("client");
    server_ = *Server::start(
        server.network(), server.executor(0), {.listen = {"server", 80}},
        [this](const Request& request, const Exchange& exchange) { serve(request, exchange); });
    client.network().connect({"server", 80}, client.executor(0), sim::kSecond, [this](auto made) {
      connection = std::move(*made);
      read();
    });
    world.run_for(sim::kSecond);
  }

  static std::string post(const std::string& body, const std::string& fields = "") {
    return "POST / HTTP/1.1\r\nHost: server\r\n" + fields + "Content-Length: " + std::to_string(body.size()) +
           "\r\n\r\n" + body;
  }
  void send(const std::string& text) {
    connection->send({Slice::copy_of(text)});
    world.run_for(sim::kSecond / 10);
  }

  sim::Simulation world{7};
  std::unique_ptr<env::Connection> connection;
  std::vector<Exchange> held;
  std::vector<std::string> bodies;
  std::string received;

 private:
  void serve(const Request& request, const Exchange& exchange) {
    if (request.method == "GET") return held.emplace_back(exchange).when_gone([] {});
    exchange.read_whole_body([this, exchange](Result<BodyPiece, Status> body) {
      bodies.emplace_back(body && body->is_last ? body->bytes.text() : "failed");
      if (body)
        exchange.read_whole_body(
            [](Result<BodyPiece, Status> again) { EXPECT_TRUE(again && again->bytes.empty()); });
      exchange(Response::text(Status::kOk, "Done."));
    });
  }
  void read() {
    connection->read_some(4096, [this](Result<Slice, env::NetworkError> bytes) {
      received += bytes ? bytes->text() : "closed";
      if (bytes) read();
    });
  }

  std::unique_ptr<Server> server_;
};

TEST_F(WholeBody, RequestsInARowMayBeCutAtAnyPlace) {
  const std::vector<std::string> sent{"first", "", std::string(5000, 'b') + "end", "last"};
  const std::string all = post(sent[0]) + post(sent[1]) + post(sent[2]) + post(sent[3]);
  for (std::size_t cut = 1; cut < all.size(); cut += cut > 200 && cut < 5000 ? 97 : 1) {
    bodies.clear();
    send(all.substr(0, cut));
    send(all.substr(cut));
    ASSERT_TRUE(bodies == sent) << cut;
  }
}

TEST_F(WholeBody, ItFollowsARequestWhoseReadIsStillUnderWay) {
  const std::string body = std::string(100'000, 'b') + "end";
  const std::string request = post(body);
  send("GET / HTTP/1.1\r\nHost: server\r\n\r\n");
  send(request.substr(0, 100));
  held.at(0)(Response::text(Status::kOk, "Done."));
  world.run_for(sim::kSecond);
  send(request.substr(100));
  world.run_for(sim::kSecond);
  EXPECT_TRUE(bodies == std::vector{body});
}

TEST_F(WholeBody, AClientThatWaitsIsAskedToGoOn) {
  const std::string request = post("body", "Expect: 100-continue\r\n");
  send(request.substr(0, request.size() - 4));
  EXPECT_EQ(received, "HTTP/1.1 100 Continue\r\n\r\n");
  send("body");
  EXPECT_THAT(bodies, ::testing::ElementsAre("body"));
}

TEST_F(WholeBody, ARestThatComesAfterAMinuteIsDroppedWithAllBehindIt) {
  const std::string request = post("body");
  send(request.substr(0, request.size() - 2));
  world.run_until([&] { return !received.empty(); }, 61 * sim::kSecond);
  send("dy" + post("next"));
  world.run_for(2 * sim::kSecond);
  EXPECT_THAT(received,
              ::testing::AllOf(::testing::StartsWith("HTTP/1.1 408"), ::testing::EndsWith("closed")));
  EXPECT_THAT(bodies, ::testing::ElementsAre("failed"));
}

TEST_F(WholeBody, TheReadFailsWhenTheClientLeaves) {
  const std::string request = post("body");
  send(request.substr(0, request.size() - 2));
  connection->close();
  world.run_for(sim::kSecond);
  EXPECT_THAT(bodies, ::testing::ElementsAre("failed"));
}

}  // namespace
}  // namespace kontiki::http

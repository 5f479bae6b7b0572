// Encrypted streams keep the promises of env/network.h, and let in only whom they should.
#include "posix/tls/tls_network.h"

#include "base/log.h"
#include "unit/posix/certificates.h"
#include "unit/posix/network_test.h"

#include <gmock/gmock.h>
#include <openssl/ssl.h>

#include <chrono>
#include <condition_variable>
#include <dlfcn.h>
#include <fstream>
#include <mutex>
#include <string_view>

// OpenSSL's own stands behind this one, which can do without X25519, as in FIPS mode.
static bool has_x25519 = true;
extern "C" long SSL_CTX_ctrl(SSL_CTX* context, int command, long number, void* words) {
  using Control = long(SSL_CTX*, int, long, void*);
  static auto* const real = reinterpret_cast<Control*>(::dlsym(RTLD_NEXT, "SSL_CTX_ctrl"));
  // OpenSSL 3.5 sets its own default list here, too. That list names X25519 after a '?', which makes it optional.
  const bool wants_x25519 = command == SSL_CTRL_SET_GROUPS_LIST &&
                            std::string_view(static_cast<const char*>(words)).starts_with("X25519");
  return wants_x25519 && !has_x25519 ? 0 : real(context, command, number, words);
}

namespace kontiki::posix {
namespace {

using testing::HasSubstr;
using testing::Not;

// What was logged by all threads.
class Logged {
 public:
  Logged() {
    state().text.clear();
    set_log_sink(
        [](LogLevel, std::string_view line) {
          const std::lock_guard lock(state().mutex);
          state().text.append(line).append("\n");
          state().grown.notify_all();
        },
        LogLevel::kWarning);
  }
  ~Logged() { set_log_sink(nullptr, LogLevel::kError); }
  static std::string so_far() {
    const std::lock_guard lock(state().mutex);
    return state().text;
  }
  static bool wait_for(const std::string& part) {
    std::unique_lock lock(state().mutex);
    return state().grown.wait_for(lock, std::chrono::seconds(60),
                                  [&] { return state().text.find(part) != std::string::npos; });
  }

 private:
  struct State {
    std::mutex mutex;
    std::condition_variable grown;
    std::string text;
  };
  static State& state() {
    static State one;
    return one;
  }
};

class TlsNetworkTest : public NetworkTest {
 protected:
  // "server" and "client" have certificates of "ca", "stranger" one of "other-ca".
  static void SetUpTestSuite() {
    made_ = new Certificates;
    made_->make_authority("ca");
    made_->make_authority("other-ca");
    for (const char* name : {"server", "client"}) made_->make(name, "ca");
    made_->make("stranger", "other-ca");
  }
  static void TearDownTestSuite() { delete std::exchange(made_, nullptr); }
  ~TlsNetworkTest() override { stop(); }

  struct Party {
    Party(env::Network& plain, const TlsFiles& files)
        : context(std::move(*TlsContext::open(files))), network(plain, *context) {}
    std::unique_ptr<TlsContext> context;
    TlsNetwork network;
  };
  void serve_as(const std::string& name, const std::string& trusted) {
    server_ = std::make_unique<Party>(plain_, made_->of(name, trusted));
    server_network_ = &server_->network;
    listen_echo();
  }
  void connect_as(const std::string& name, const std::string& trusted) {
    auto party = std::make_unique<Party>(plain_, made_->of(name, trusted));
    client_network_ = &party->network;
    parties_.push_back(std::move(party));
    connect_client();
  }
  bool is_echoed() {
    send("x");
    return read(1).has_value();
  }
  static Certificates* made_;
  Logged logged_;
  std::unique_ptr<Party> server_;
  std::vector<std::unique_ptr<Party>> parties_;
};
Certificates* TlsNetworkTest::made_ = nullptr;

TEST_F(TlsNetworkTest, BothSidesWantACertificateThatTheyTrust) {
  serve_as("server", "ca");
  connect_as("client", "ca");
  EXPECT_TRUE(is_echoed());
  connect_as("stranger", "ca");
  EXPECT_FALSE(is_echoed());
  EXPECT_TRUE(Logged::wait_for("certificate verify failed"));
  connect_as("client", "other-ca");
  EXPECT_FALSE(is_echoed()) << "this server is not the one that the client means";
  EXPECT_TRUE(Logged::wait_for("unknown ca"));
  connect_as("client", "ca");
  EXPECT_TRUE(is_echoed());
}

// A company's root signs authorities for many purposes, one of them for its brokers.
TEST_F(TlsNetworkTest, AnAuthorityIsTrustedWithoutTheOneThatSignedIt) {
  made_->make_authority("brokers", "ca");
  made_->make_authority("desks", "ca");
  made_->make("broker", "brokers");
  made_->make("desk", "desks");
  serve_as("broker", "brokers");
  connect_as("broker", "brokers");
  EXPECT_TRUE(is_echoed());
  for (const char* other : {"client", "desk"}) {
    connect_as(other, "brokers");
    EXPECT_FALSE(is_echoed()) << other;
  }
  EXPECT_THAT(Logged::so_far(),
              Not(HasSubstr("both.pem trusts all certificates signed by /CN=ca, and not only those signed by "
                            "/CN=brokers. To trust only those, remove /CN=ca from the file")));

  made_->join("both", "brokers", "ca");
  EXPECT_TRUE(TlsContext::open(made_->of("broker", "both")));
  EXPECT_THAT(Logged::so_far(),
              HasSubstr("both.pem trusts all certificates signed by /CN=ca, and not only those signed by "
                        "/CN=brokers. To trust only those, remove /CN=ca from the file"));
}

TEST_F(TlsNetworkTest, ItWorksWhereOpenSslIsInFipsMode) {
  has_x25519 = false;
  serve_as("server", "ca");
  connect_as("client", "ca");
  EXPECT_TRUE(is_echoed());
  has_x25519 = true;
  connect_as("client", "ca");
  EXPECT_TRUE(is_echoed()) << "the two sides agree on another group";
}

TEST_F(TlsNetworkTest, ClientsNeedNoCertificateIfNoneIsAskedFor) {
  serve_as("server", "");
  connect_as("stranger", "ca");
  EXPECT_TRUE(is_echoed());
}

TEST_F(TlsNetworkTest, WhoDoesNotSpeakTlsIsCutOff) {
  serve_as("server", "ca");
  for (const std::string& words :
       {std::string(200, '\0'), pattern(100'000), std::string("GET / HTTP/1.1\r\n\r\n")}) {
    connect_client();  // over TCP
    send(words);
    Bytesful got = read(1);
    while (got) got = read(1);  // it may be told why
    EXPECT_EQ(got.error(), NetworkError::kClosed);
  }
  EXPECT_TRUE(Logged::wait_for("does the other side speak TLS?"));
  connect_as("client", "ca");
  EXPECT_TRUE(is_echoed());
}

TEST_F(TlsNetworkTest, WhatTheOtherSideSaysLastArrives) {
  server_ = std::make_unique<Party>(plain_, made_->of("server", "ca"));
  server_network_ = &server_->network;
  listen([&](std::size_t loop, ConnectionPtr connection) {
    env::Connection& kept = *connection;
    accepted_[loop].push_back(std::move(connection));
    kept.read_exactly(1, [&kept](Bytesful) {
      kept.send({Slice::copy_of(pattern(1u << 20))});
      kept.when_unsent_at_most(0, [&kept] { kept.close(); });
    });
  });
  connect_as("client", "ca");
  send("x");
  EXPECT_EQ(read(1u << 20)->text(), pattern(1u << 20));
  EXPECT_EQ(read(1).error(), NetworkError::kClosed);
  EXPECT_EQ(Logged::so_far(), "");
}

TEST_F(TlsNetworkTest, AStreamGoesOnOnTheExecutorThatItWasMovedTo) {
  server_ = std::make_unique<Party>(plain_, made_->of("server", "ca"));
  server_network_ = &server_->network;
  listen([&](std::size_t loop, ConnectionPtr connection) {
    env::Connection& first = *connection;
    accepted_[loop].push_back(std::move(connection));
    first.read_exactly(3, [&, loop](Bytesful) {
      first.send({Slice::copy_of("hello")});
      const std::size_t other = 1 - loop;
      env::Executor& target = (other == 0 ? server_loop_ : server_loop2_).executor();
      target.post([&, other, moved = first.move_to(target)]() mutable {
        echo(*accepted_[other].emplace_back(std::move(moved)));
      });
    });
  });
  connect_as("client", "ca");
  send("abcdefgh");  // all of it is there when the first three bytes are asked for
  EXPECT_EQ(read(10)->text(), "hellodefgh");
  send("more");
  EXPECT_EQ(read(4)->text(), "more");
}

TEST_F(TlsNetworkTest, ANewCertificateIsTakenUpWithoutARestart) {
  made_->make("renewed", "ca");
  serve_as("renewed", "");
  TlsContext& context = *server_->context;
  connect_as("client", "ca");
  EXPECT_TRUE(is_echoed());
  EXPECT_EQ(context.refresh(), false);
  EXPECT_NEAR(static_cast<double>(context.days_left()), 30, 1);

  std::ofstream(made_->file("renewed")) << "half a certificate";
  const auto broken = context.refresh();
  ASSERT_FALSE(broken);
  EXPECT_THAT(broken.error(), HasSubstr("renewed.pem holds no certificate in PEM"));
  connect_as("client", "ca");
  EXPECT_TRUE(is_echoed()) << "the one before is still there";

  made_->make("renewed", "other-ca", 90);
  EXPECT_EQ(context.refresh(), true);
  EXPECT_NEAR(static_cast<double>(context.days_left()), 90, 1);
  connect_as("client", "ca");
  EXPECT_FALSE(is_echoed());
  connect_as("client", "other-ca");
  EXPECT_TRUE(is_echoed());
}

TEST_F(TlsNetworkTest, FilesThatCannotBeUsedAreNamed) {
  const auto problem_of = [](const TlsFiles& files) {
    const auto context = TlsContext::open(files);
    return context ? "none" : context.error();
  };
  const TlsFiles good = made_->of("server", "ca");
  EXPECT_EQ(problem_of(good), "none");
  EXPECT_THAT(problem_of({"/nowhere", good.key, ""}), HasSubstr("cannot read /nowhere"));
  EXPECT_THAT(problem_of({good.certificate, made_->key("client"), ""}),
              HasSubstr("client.key holds no private key"));
  ASSERT_EQ(std::system(("openssl genrsa -out " + made_->key("rsa") + " 2048 2>/dev/null").c_str()), 0);
  EXPECT_THAT(problem_of({good.certificate, made_->key("rsa"), ""}),
              HasSubstr("is not the certificate's key"));
  EXPECT_THAT(problem_of({good.key, good.key, ""}), HasSubstr("server.key holds no certificate"));
  EXPECT_THAT(problem_of({good.certificate, good.key, good.key}),
              HasSubstr("server.key holds no certificates"));
}

}  // namespace
}  // namespace kontiki::posix

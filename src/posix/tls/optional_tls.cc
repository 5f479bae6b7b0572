#include "posix/tls/optional_tls.h"

#include "base/check.h"
#include "posix/tls/tls_connection.h"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <list>
#include <unistd.h>
#include <utility>

namespace kontiki::posix {
namespace {

using env::NetworkError;

constexpr std::size_t kLookBytes = 3;
constexpr std::int64_t kSilentUs = 5'000'000;
constexpr std::size_t kSilentMax = 1024;     // for each executor
constexpr std::size_t kFilesPerSilent = 16;  // of the process's limit
// What stood for so long has worked. (A broker without TLS lets others wait for two seconds for an answer to
// it.)
constexpr std::chrono::seconds kLasted{4};

// A record of TLS that begins a handshake. As a length of a frame it would be more than any greeting has.
bool begins_tls(Bytes bytes) {
  return bytes[0] == std::byte{0x16} && bytes[1] == std::byte{0x03};
}

// A stream of which the first bytes have been read already.
class Resumed : public env::Connection {
 public:
  Resumed(std::unique_ptr<env::Connection> rest, Slice first)
      : rest_(std::move(rest)), first_(std::move(first)) {}

  void read_exactly(std::size_t size, ReadDone done) override {
    const std::size_t left = after_first(size);
    rest_->read_exactly(left, with_first(std::move(done)));
  }
  void read_some(std::size_t size_max, ReadDone done) override {
    const std::size_t left = after_first(size_max);
    rest_->read_some(left, with_first(std::move(done)));
  }
  void send(std::vector<Slice> pieces) override { rest_->send(std::move(pieces)); }
  std::size_t unsent_bytes() const override { return rest_->unsent_bytes(); }
  void when_unsent_at_most(std::size_t bytes, env::Task done) override {
    rest_->when_unsent_at_most(bytes, std::move(done));
  }
  void acknowledge_at_once() override { rest_->acknowledge_at_once(); }
  void close() override { rest_->close(); }
  void abort() override { rest_->abort(); }
  std::uint64_t received_bytes() const override { return rest_->received_bytes(); }
  std::string remote() const override { return rest_->remote(); }
  bool may_still_receive() const override { return rest_->may_still_receive(); }
  bool has_peer_ended() const override { return rest_->has_peer_ended(); }
  void end_with_reset() override { rest_->end_with_reset(); }
  bool has_dropped_bytes() const override { return rest_->has_dropped_bytes(); }
  std::unique_ptr<env::Connection> move_to(env::Executor& executor) override {
    CHECK(first_.empty(), "it has been read from");
    return rest_->move_to(executor);
  }

 private:
  std::size_t after_first(std::size_t size) const {
    CHECK(first_.empty() || size > first_.size(), "the first read is larger than what was looked at");
    return size - first_.size();
  }
  ReadDone with_first(ReadDone done) {
    if (first_.empty()) return done;
    return [first = std::exchange(first_, {}),
            done = std::move(done)](Result<Slice, NetworkError> bytes) mutable {
      if (!bytes) return done(std::move(bytes));
      Buffer all(first.size() + bytes->size());
      std::memcpy(all.data(), first.data(), first.size());
      std::memcpy(all.data() + first.size(), bytes->data(), bytes->size());
      done(Slice(all));
    };
  }

  std::unique_ptr<env::Connection> rest_;
  Slice first_;
};

// Those that were accepted on one executor and have not said anything yet.
struct Silent {
  struct One {
    std::unique_ptr<env::Connection> connection;
    env::TimerId timer = env::TimerId::kNone;
  };
  std::list<One> all;
};

}  // namespace

Result<std::unique_ptr<env::Listener>, NetworkError> OptionalTlsNetwork::listen(
    const env::Address& address, std::vector<env::Executor*> executors, Accept accept) {
  std::vector<std::shared_ptr<Silent>> silent;
  for (std::size_t i = 0; i < executors.size(); ++i) silent.push_back(std::make_shared<Silent>());
  const auto tell = std::make_shared<Accept>(std::move(accept));
  const std::size_t silent_max = std::clamp<std::size_t>(
      static_cast<std::size_t>(::sysconf(_SC_OPEN_MAX)) / kFilesPerSilent, 1, kSilentMax);
  const auto handshakes = HandshakeQueue::for_each(executors);
  Accept look = [this, executors, silent, silent_max, tell, handshakes](
                    std::size_t number, std::unique_ptr<env::Connection> connection) {
    auto& all = silent[number]->all;
    env::Executor& executor = *executors[number];
    // The oldest one is closed, so that silent connections keep no other out.
    if (all.size() >= silent_max) {
      executor.cancel(all.front().timer);
      all.pop_front();
    }
    const auto one = all.insert(all.end(), {std::move(connection)});
    one->timer = executor.schedule(kSilentUs, [kept = silent[number], one] { kept->all.erase(one); });
    one->connection->read_exactly(
        kLookBytes, [this, &all, &executor, tell, one, number, queue = handshakes[number]](auto bytes) {
          const env::TimerId timer = one->timer;
          std::unique_ptr<env::Connection> heard = std::move(one->connection);
          all.erase(one);
          executor.cancel(timer);  // last: if the listener is gone, the timer is what keeps the list
          if (!bytes) return executor.post([heard = std::move(heard)] {});  // whose callback this is
          if (begins_tls(bytes->bytes())) {
            (*tell)(number, std::make_unique<TlsConnection>(std::move(heard), executor,
                                                            context_.new_ssl(TlsContext::Side::kServer),
                                                            *bytes, queue));
          } else {
            (*tell)(number, std::make_unique<Resumed>(std::move(heard), *bytes));
          }
        });
  };
  return plain_.listen(address, std::move(executors), std::move(look));
}

bool OptionalTlsNetwork::is_turn_of_tls(const env::Address& address, const env::Executor& executor) {
  const std::lock_guard lock(mutex_);
  const auto now = std::chrono::steady_clock::now();
  const auto [turn, is_first] = turns_.try_emplace({address, &executor});
  if (!is_first && now - turn->second.since < kLasted) turn->second.is_tls = !turn->second.is_tls;
  turn->second.since = now;
  return turn->second.is_tls;
}

void OptionalTlsNetwork::connect(
    const env::Address& address, env::Executor& executor, std::int64_t timeout_us,
    std::move_only_function<void(Result<std::unique_ptr<env::Connection>, NetworkError>)> done) {
  const bool with_tls = is_turn_of_tls(address, executor);
  env::Network& network = with_tls ? static_cast<env::Network&>(tls_) : plain_;
  network.connect(address, executor, timeout_us, std::move(done));
}

}  // namespace kontiki::posix

#include "bare_batches.h"

#include "bare_answers.h"
#include "bare_replicas.h"
#include "bare_stream.h"
#include "huge_pages.h"

#include <atomic>
#include <csignal>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

namespace kontiki::bench {
namespace {

// A request has one huge page.
class RequestPage {
 public:
  // Returns nothing at the end of the stream. The result is valid until the next call.
  Slice receive(BareStream& from) {
    const std::span<char> room(reinterpret_cast<char*>(page_.writable().data()), page_.size());
    if (!from.receive(room.first(kafka::kFrameSizeBytes))) return {};
    const std::size_t bytes = BareAnswers::frame_bytes(page_.text());
    if (bytes > room.size())
      fail(fmt::format("the bare program takes requests of at most {} bytes", room.size()));
    return from.receive(room.first(bytes).subspan(kafka::kFrameSizeBytes)) ? page_.sub(0, bytes) : Slice();
  }

 private:
  Slice page_ = huge_pages(1);
};

// Lives as long as the process.
class BarePartition {
 public:
  BarePartition(const std::string& folder, ssl_ctx_st* tls) : log_(folder, Placement::kOverwrite) {
    log_.bypass_cache();
    for (int i = 0; i < 2; ++i) {
      Follower& follower = followers_.emplace_back(folder, tls);
      std::thread([this, &follower, tls] { follow(follower, tls); }).detach();
    }
  }

  // Returns when the leader and one follower have flushed the request. Requires that it lies in a RequestPage.
  void replicate(const Slice& request) {
    const std::lock_guard leading(mutex_);
    for (Follower& follower : followers_) follower.from_leader.send(request.text());
    log_.append(in_whole_pages(request.text()));
    acknowledged_.wait(forwarded_++);
  }

 private:
  struct Follower {
    Follower(const std::string& folder, ssl_ctx_st* tls)
        : log(folder, Placement::kOverwrite),
          from_leader(connection.client(), tls, BareStream::Side::kClient) {
      log.bypass_cache();
    }
    BareLog log;
    Connection connection;
    BareStream from_leader;
  };

  void follow(Follower& follower, ssl_ctx_st* tls) {
    BareStream stream(follower.connection.server(), tls, BareStream::Side::kServer);
    RequestPage page;
    for (std::uint32_t flushed = 0;; ++flushed) {
      follower.log.append(in_whole_pages(page.receive(stream).text()));
      std::uint32_t before = flushed;
      if (acknowledged_.compare_exchange_strong(before, flushed + 1)) acknowledged_.notify_one();
    }
  }

  std::mutex mutex_;  // a client of an earlier turn may have left requests behind
  BareLog log_;
  std::deque<Follower> followers_;
  std::uint32_t forwarded_ = 0;
  std::atomic<std::uint32_t> acknowledged_ = 0;  // requests that the faster follower has flushed
};

void serve_client(int socket, ssl_ctx_st* tls, const BareAnswers& answers,
                  std::deque<BarePartition>& partitions) {
  BareStream client(socket, tls, BareStream::Side::kServer);
  RequestPage page;
  for (Slice request = page.receive(client); !request.empty(); request = page.receive(client)) {
    const BareAnswers::Answer answer = answers.to(request);
    if (answer.waits()) partitions.at(answer.partition).replicate(request);
    if (!client.try_send(answer.frame)) break;
  }
  ::close(socket);
}

}  // namespace

void serve_bare_batches(const std::string& folder, std::uint16_t port, bool has_tls) {
  if (std::signal(SIGPIPE, SIG_IGN) == SIG_ERR) fail("cannot ignore SIGPIPE");  // OpenSSL writes to sockets
  const BareTls tls = has_tls ? make_bare_tls() : nullptr;
  const BareAnswers answers(port, BareAnswers::kPartitions);
  std::deque<BarePartition> partitions;
  while (partitions.size() < BareAnswers::kPartitions) partitions.emplace_back(folder, tls.get());
  const auto serve_broker = [&](int listener) {
    while (true)
      std::thread(serve_client, accept_from(listener), tls.get(), std::cref(answers), std::ref(partitions))
          .detach();
  };
  for (std::uint32_t id = BareAnswers::kPartitions; id > 1; --id)
    std::thread(serve_broker, listen_on(port, id)).detach();
  serve_broker(listen_on(port));
  std::unreachable();
}

}  // namespace kontiki::bench

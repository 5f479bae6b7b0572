// Connection::read_rest, over TCP and over TLS.
#include "unit/posix/plain_or_tls.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

namespace kontiki::posix {
namespace {

class ReadRest : public PlainOrTls {
 public:
  Bytesful read_behind(const std::string& start, std::size_t size) {
    Buffer into(start.size() + size);
    std::ranges::copy(as_bytes(start), into.data());
    Awaited<Bytesful> done;
    client_loop_.run(
        [&] { client_->read_rest(into, start.size(), [&](Bytesful all) { done.set(std::move(all)); }); });
    return done.wait().value_or(unexpected(NetworkError::kTimedOut));
  }
};

TEST_P(ReadRest, ItTakesTheLackingBytesAndNoMore) {
  listen_echo();
  connect_client();
  for (const std::string& start : {std::string(), std::string("start"), std::string(50'000, 's')})
    for (const std::size_t size : {0U, 1U, 8192U, 40'000U, 5U << 20}) {
      send("<" + pattern(size) + ">");
      ASSERT_EQ(read(1).value_or(Slice()).text(), "<");
      ASSERT_TRUE(read_behind(start, size).value_or(Slice::copy_of("failed")).text() == start + pattern(size))
          << size;
      ASSERT_EQ(read(1).value_or(Slice()).text(), ">");
    }
}

INSTANTIATE_TEST_SUITE_P(TcpAndTls, ReadRest, testing::Bool());

}  // namespace
}  // namespace kontiki::posix

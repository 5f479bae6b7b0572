#include "posix/network/socket_options.h"

#include <array>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <utility>

namespace kontiki::posix {

void set_stream_options(int socket) {
  const int on = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  // The system's own times are hours. A firewall forgets a quiet connection sooner, and the next write then waits.
  constexpr std::array<std::pair<int, int>, 3> kKeepAlive{
      {{TCP_KEEPIDLE, 30}, {TCP_KEEPINTVL, 5}, {TCP_KEEPCNT, 4}}};  // s, s, times
  for (const auto& [option, value] : kKeepAlive)
    ::setsockopt(socket, IPPROTO_TCP, option, &value, sizeof value);
}

void reset_at_close(int socket) {
  const ::linger none{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &none, sizeof none);
}

}  // namespace kontiki::posix

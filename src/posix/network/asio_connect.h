// connect_tcp: a stream to another machine. For the *.cc files of posix/.
#pragma once

#include "env/network.h"
#include "posix/network/name_lookups.h"

#include <cstdint>
#include <functional>
#include <memory>

namespace kontiki::posix {

using ConnectDone =
    std::move_only_function<void(Result<std::unique_ptr<env::Connection>, env::NetworkError>)>;

// Called on the loop of `context`, where `done` runs later. Each address that a name stands for has
// `timeout_us`; the stream is over when nothing that it sent has arrived for `unheard_us`.
void connect_tcp(LoopContext& context, NameLookups& names, const env::Address& address,
                 std::int64_t timeout_us, std::int64_t unheard_us, ConnectDone done);

env::NetworkError network_error_of(const boost::system::error_code& error);

}  // namespace kontiki::posix

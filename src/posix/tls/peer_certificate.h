// Checks a broker's certificate as another broker with the same CA file would. It opens no connection.
#pragma once

#include "posix/tls/tls_context.h"

namespace kontiki::posix {

// Brokers connect in both directions, so the certificate must pass as a server's and as a client's. An error names the
// file, the fault and the fix. Requires: the context has a CA file.
Result<void, std::string> check_peer_certificate(TlsContext& context);

}  // namespace kontiki::posix

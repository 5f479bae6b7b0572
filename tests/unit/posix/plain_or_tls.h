// PlainOrTls: a NetworkTest over TCP, or over TLS if its parameter is true. Owned by a test.
#pragma once

#include "posix/tls/tls_network.h"
#include "unit/posix/certificates.h"
#include "unit/posix/network_test.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <utility>

namespace kontiki::posix {

class PlainOrTls : public NetworkTest, public testing::WithParamInterface<bool> {
 public:
  PlainOrTls() {
    if (!GetParam()) return;
    certificates_.make_authority("server");
    context_ = std::move(*TlsContext::open(certificates_.of("server", "server")));
    server_network_ = client_network_ = &tls_.emplace(plain_, *context_);
  }
  ~PlainOrTls() override { stop(); }

 private:
  Certificates certificates_;
  std::unique_ptr<TlsContext> context_;
  std::optional<TlsNetwork> tls_;
};

}  // namespace kontiki::posix

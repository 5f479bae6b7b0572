// Options: what the composition root decides for a Puller. A value.
#pragma once

#include "base/result.h"
#include "coro/aside.h"
#include "env/encryption.h"
#include "kafka_client/provider_login.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

namespace kontiki::mirror {

struct Options {
  std::size_t memory_bytes = 32U << 20;  // for fetched records, of all mirrors together
  std::int64_t round_us = 3'000'000;     // between two looks at the source's topics and groups
  // Without these, a mirror that needs TLS or a token fails.
  std::function<Result<env::Encrypt, std::string>(const env::TlsClientOptions&)> open_encryption = {};
  std::function<Result<std::string, std::string>(const kafka_client::ProviderLogin&)> ask_provider =
      {};  // it blocks
  coro::RunAside run_aside = {};
};

}  // namespace kontiki::mirror

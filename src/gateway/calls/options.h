// Options: the settings of the console and the HTTP API. The composition root builds them.
#pragma once

#include "broker/shard/audit.h"
#include "coro/aside.h"
#include "gateway/calls/sign_in_options.h"
#include "sasl/token.h"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::gateway {

struct Commons;

struct Options {
  bool is_open = false;  // for everybody, without a login
  // Clients that count as the broker's machine: IP addresses, and "localhost" for all of the loopback.
  std::vector<std::string> local_clients = {"localhost"};
  bool needs_login = false;
  sasl::CheckToken check_token = {};          // empty: no identity provider is set
  broker::Audit audit = {};                   // empty: there is no audit log
  coro::RunAside run_aside = {};              // empty: the loop itself reads the records of large bodies
  std::optional<SignInOptions> sign_in = {};  // none: the console takes passwords only
  bool needs_tls = false;
  bool is_read_only = false;
  bool sqs_accepts_unenforced = false;    // policies and encryption, which have no effect
  std::size_t requests_max = 4000;        // under way, streams included; fewer than the port's connections
  std::size_t memory_bytes = 512u << 20;  // for the bodies of requests, and as much for answers
  std::shared_ptr<Commons> commons = {};  // null: the broker has one gateway
  std::size_t job_threads = 0;            // above 0: this gateway runs on one of so many

  // Of the Kafka address, for the settings of clients that the console shows.
  bool clients_have_tls = false;
  bool clients_log_in = false;
  std::string version;
};

}  // namespace kontiki::gateway

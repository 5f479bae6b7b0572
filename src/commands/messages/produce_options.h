// The flags of `kontiki produce`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::commands {

struct ProduceOptions {
  std::string brokers;
  std::string topic;
  std::int32_t partition = -1;                               // -1: by the key's hash, or spread
  std::string key_delimiter;                                 // empty: no keys
  bool keeps_cr = false;                                     // each line as it is, Windows' line ends too
  std::vector<std::pair<std::string, std::string>> headers;  // of every message
  bool has_delay = false;                                    // among the headers
  std::string compression = "none";
  std::string acks = "all";
  std::optional<bool> idempotent;  // default: with acks=all
  std::string input;               // "lines" or "json"; empty: lines, unless `json` recognises records
  bool repartitions = false;
  std::int32_t timeout_ms = 30'000;  // for each message, retries included
  std::string file;                  // empty: standard input
  bool has_id = false;               // among the headers
  bool json = false;
  bool has_priority = false;  // among the headers
  // One of --batch, --after and --when is among the headers.
  bool has_batch_flag = false;
};

}  // namespace kontiki::commands

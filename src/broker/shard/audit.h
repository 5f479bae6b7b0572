// AuditEvent: one entry of the audit log. It holds no password, secret or token. Values.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace kontiki::broker {

struct AuditEvent {
  enum class Kind : std::uint8_t { kLogin, kLoginRefused, kRequestRefused, kChange };
  struct Right {
    std::string operation;
    std::string resource;
    std::string name;
    friend bool operator==(const Right&, const Right&) = default;
  };

  Kind kind = Kind::kLogin;
  std::string user = {};  // of a refused login: the name that the client gave, if any
  std::string remote = {};

  // Of logins.
  std::string mechanism = {};
  std::vector<std::string> groups = {};
  std::string reason = {};  // of a refusal

  // Of requests.
  std::string request = {};
  std::string client_id = {};
  std::string details = {};              // of a change: its request as a JSON object
  std::vector<std::string> errors = {};  // of the answer, each once
  std::vector<Right> missing = {};       // the first rights that the user lacked
  bool is_answered = true;               // false: the client left before, and a change may have happened
  // Not empty: clients repeat this change about this subject as their daily work, so the log keeps only the first ones.
  std::string series = {};
};

// Called from any thread, and never blocks.
using Audit = std::function<void(AuditEvent)>;

}  // namespace kontiki::broker

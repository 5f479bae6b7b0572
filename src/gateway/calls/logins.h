// Logins: the logins on which running requests depend. A login ends when its user is deleted, its password is not right
// any more, its access key is deleted, its bearer token has expired, or its session is over. Owned by the Gateway's Services.
//
// Bounded by the requests under way. Requests with the same password or session share a Login.
#pragma once

#include "gateway/cluster/imports.h"
#include "metadata/types.h"
#include "sasl/token.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace kontiki::gateway {

struct SessionName {
  std::int32_t home = 0;  // the broker that keeps the session
  std::string key;        // the hash of its cookie
  friend auto operator<=>(const SessionName&, const SessionName&) = default;
};

struct Login {
  std::string user = {};   // empty: the port needs no login
  std::string token = {};  // for X-Kontiki-Token; of a session only
  std::optional<SessionName> session = {};
  std::string password = {};               // without a session
  std::string access_key = {};             // its id, in place of a password
  ScramCredentials credentials = {};       // the user's, when they were last compared
  std::optional<sasl::Token> bearer = {};  // in place of a password; with a session, it ends when that does
  bool is_ended = false;
};
using LoginRef = std::shared_ptr<Login>;

Problem login_ended();

class Logins {
 public:
  Logins(const Loop& loop, LocalBroker& broker)
      : loop_(loop), broker_(broker), added_(loop), watching_(watch()) {}

  // `ended` runs whenever a login ends, inside the functions below.
  void when_ended(std::function<void()> ended) { ended_ = std::move(ended); }
  // The login is watched for as long as the result is kept.
  LoginRef add(Login login);
  std::vector<LoginRef> all();
  void end(Login& login);
  // Compares one login with the broker's users now, and fails if it has ended.
  Task<> confirm(Login& login);
  // Compares all of them now. That also happens twenty times a second.
  Task<> refresh();
  // None if there is no such key, or if its user is gone.
  Task<std::optional<metadata::AccessKey>> access_key(const std::string& id);

 private:
  // User, password, access key, session, and the end of a bearer token.
  using Key = std::tuple<std::string, std::string, std::string, std::optional<SessionName>, std::int64_t>;
  using Users = std::map<std::string, ScramCredentials>;

  Task<> watch();
  Task<std::optional<metadata::AccessKey>> read_access_key(const std::string& id);
  Task<Users> read_users(Users wanted);
  Task<std::set<std::string>> deleted_keys(std::set<std::string> ids);
  Task<std::set<std::string>> given_users(std::set<std::string> names);  // those of them that are in --users
  Task<> refresh_bearers(std::vector<LoginRef> logins);
  void compare(Login& login, const ScramCredentials& credentials);

  const Loop& loop_;
  LocalBroker& broker_;
  std::function<void()> ended_;
  std::map<Key, std::weak_ptr<Login>> all_;
  Signal added_;
  Task<> watching_;
};

}  // namespace kontiki::gateway

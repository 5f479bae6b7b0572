#include "gateway/calls/logins.h"

#include "broker/broker.h"
#include "sasl/passwords.h"

#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kRefreshUs = 50 * kMillisecondUs;

const metadata::AccessKey* usable_key(broker::Broker& broker, const std::string& id) {
  const metadata::AccessKeys& keys = broker.shard(0).cluster().access_keys();
  const auto found = keys.find(id);
  const bool is_usable = found != keys.end() && broker.shard(0).credentials_of(found->second.user) != nullptr;
  return is_usable ? &found->second : nullptr;
}

}  // namespace

Problem login_ended() {
  return {
      Code::kNotLoggedIn,
      "The login has ended: the user or its key is deleted, or the user has a new password or has logged out, or the session or the token has expired. Log in again."};
}

LoginRef Logins::add(Login login) {
  const std::int64_t until_ms = login.bearer ? login.bearer->accepted_until_ms : 0;
  std::weak_ptr<Login>& known = all_[{login.user, login.password, login.access_key, login.session, until_ms}];
  if (LoginRef shared = known.lock(); shared != nullptr && !shared->is_ended) return shared;
  auto made = std::make_shared<Login>(std::move(login));
  known = made;
  added_.notify();
  return made;
}

std::vector<LoginRef> Logins::all() {
  std::erase_if(all_, [](const auto& one) { return one.second.expired(); });
  std::vector<LoginRef> logins;
  for (const auto& [key, login] : all_) logins.push_back(login.lock());
  return logins;
}

void Logins::end(Login& login) {
  if (!std::exchange(login.is_ended, true)) ended_();
}

// The same password has new credentials when it is set again, and whenever the broker reads --users.
void Logins::compare(Login& login, const ScramCredentials& credentials) {
  if (login.is_ended || login.bearer || !login.access_key.empty() || credentials == login.credentials) return;
  if (login.session || !sasl::Passwords().is_right(login.user, credentials, login.password))
    return end(login);
  login.credentials = credentials;
}

Task<> Logins::confirm(Login& login) {
  if (login.bearer && loop_.clock.wall_ms() >= login.bearer->accepted_until_ms) end(login);
  const ScramCredentials credentials = co_await broker_.credentials_of(login.user);
  compare(login, credentials);
  if (login.is_ended) co_await unexpected(login_ended());
}

Task<Logins::Users> Logins::read_users(Users wanted) {
  return broker_.ask<Users>(
      [users = std::move(wanted)](broker::Broker& broker, const Setter<Users>& set) mutable {
        for (auto& [user, credentials] : users)
          if (const ScramCredentials* found = broker.shard(0).credentials_of(user)) credentials = *found;
        set(std::move(users));
      });
}

Task<std::optional<metadata::AccessKey>> Logins::access_key(const std::string& id) {
  auto known = co_await read_access_key(id);
  if (known) co_return known;
  co_await broker_.check_metadata();
  co_return co_await read_access_key(id);
}

Task<std::optional<metadata::AccessKey>> Logins::read_access_key(const std::string& id) {
  using Found = std::optional<metadata::AccessKey>;
  return broker_.ask<Found>([id](broker::Broker& broker, const Setter<Found>& set) {
    const metadata::AccessKey* key = usable_key(broker, id);
    set(key == nullptr ? Found() : *key);
  });
}

Task<std::set<std::string>> Logins::deleted_keys(std::set<std::string> ids) {
  using Ids = std::set<std::string>;
  return broker_.ask<Ids>([left = std::move(ids)](broker::Broker& broker, const Setter<Ids>& set) mutable {
    std::erase_if(left, [&](const std::string& id) { return usable_key(broker, id) != nullptr; });
    set(std::move(left));
  });
}

Task<std::set<std::string>> Logins::given_users(std::set<std::string> names) {
  using Names = std::set<std::string>;
  return broker_.ask<Names>(
      [left = std::move(names)](broker::Broker& broker, const Setter<Names>& set) mutable {
        std::erase_if(left,
                      [&](const std::string& name) { return !broker.shard(0).given_users().contains(name); });
        set(std::move(left));
      });
}

// A name that is added to --users must not give its rights to a token.
Task<> Logins::refresh_bearers(std::vector<LoginRef> logins) {
  std::erase_if(logins, [](const LoginRef& login) { return !login->bearer; });
  if (logins.empty()) co_return;
  std::set<std::string> names;
  for (const LoginRef& login : logins) names.insert(login->user);
  const Task<std::set<std::string>> asking = given_users(std::move(names));
  const std::set<std::string> given = co_await asking;
  for (const LoginRef& login : logins)
    if (given.contains(login->user) || loop_.clock.wall_ms() >= login->bearer->accepted_until_ms) end(*login);
}

Task<> Logins::refresh() {
  const std::vector<LoginRef> logins = all();
  if (logins.empty()) co_return;
  Users wanted;
  for (const LoginRef& login : logins) wanted.try_emplace(login->user);
  const Task<Users> reading = read_users(std::move(wanted));
  const Users users = co_await reading;
  for (const LoginRef& login : logins) compare(*login, users.at(login->user));
  const Task<> of_bearers = refresh_bearers(logins);
  co_await of_bearers;
  std::set<std::string> keys;
  for (const LoginRef& login : logins)
    if (!login->access_key.empty()) keys.insert(login->access_key);
  if (keys.empty()) co_return;
  const Task<std::set<std::string>> checking = deleted_keys(std::move(keys));
  const std::set<std::string> deleted = co_await checking;
  for (const LoginRef& login : logins)
    if (deleted.contains(login->access_key)) end(*login);
}

Task<> Logins::watch() {
  while (true) {
    while (all_.empty()) co_await added_.wait();
    co_await loop_.pause(kRefreshUs);
    co_await refresh();
  }
}

}  // namespace kontiki::gateway

#include "gateway/calls/logins.h"

#include "broker/broker.h"
#include "sasl/passwords.h"

#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kRefreshUs = 50 * kMillisecondUs;

}  // namespace

Problem login_ended() {
  return {Code::kNotLoggedIn,
          "The login has ended: the user is deleted, has a new password, or has logged out. Log in again."};
}

LoginRef Logins::add(Login login) {
  std::weak_ptr<Login>& known = all_[{login.user, login.password, login.session}];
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
  if (login.is_ended || credentials == login.credentials) return;
  if (login.session || !sasl::Passwords().is_right(login.user, credentials, login.password))
    return end(login);
  login.credentials = credentials;
}

Task<> Logins::confirm(Login& login) {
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

Task<> Logins::refresh() {
  const std::vector<LoginRef> logins = all();
  if (logins.empty()) co_return;
  Users wanted;
  for (const LoginRef& login : logins) wanted.try_emplace(login->user);
  const Task<Users> reading = read_users(std::move(wanted));
  const Users users = co_await reading;
  for (const LoginRef& login : logins) compare(*login, users.at(login->user));
}

Task<> Logins::watch() {
  while (true) {
    while (all_.empty()) co_await added_.wait();
    co_await loop_.pause(kRefreshUs);
    co_await refresh();
  }
}

}  // namespace kontiki::gateway

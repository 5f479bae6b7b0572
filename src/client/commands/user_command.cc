// `kontiki user`: the users that may log in, beside those of each broker's --users file.
#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/connection/ask.h"
#include "client/connection/client.h"
#include "client/connection/routes.h"
#include "client/requests/access.h"
#include "client/terminal/json.h"
#include "client/terminal/line_reader.h"
#include "client/terminal/table.h"
#include "kafka/messages/alter_user_scram_credentials.h"
#include "metadata/acl_words.h"
#include "sasl/scram.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <termios.h>
#include <vector>

namespace kontiki::client {
namespace {

struct UserOptions {
  bool json = false;
  std::string name;
};

unexpected<Failure> user_unanswered(const Client& client) {
  return unexpected(
      unanswered(client, "no broker answered; `kontiki user list` shows whether the user was changed"));
}

std::vector<std::string> mechanisms_of(const ScramUser& user) {
  std::vector<std::string> names;
  for (const auto& credential : user.credential_infos)
    names.emplace_back(credential.mechanism == 2 ? "SCRAM-SHA-512" : "SCRAM-SHA-256");
  return names;
}

Outcome<void> alter(Client& client, const kafka::AlterUserScramCredentialsRequest& request) {
  const auto answer = ask(client, request, 0, kAccessChangeSeconds);
  if (!answer || answer->results.empty()) return user_unanswered(client);
  const auto& result = answer->results.front();
  if (result.error_code == kafka::ErrorCode::kNone) return {};
  return unexpected(refused("change user " + result.user, result.error_code, result.error_message));
}

int run_list(Io& io, const UserOptions& options) {
  auto client = Client::connect(RD_KAFKA_CONSUMER, "");
  if (!client) return fail(io, client.error());
  const auto users = list_users(**client);
  if (!users) return fail(io, users.error());
  if (options.json) {
    json::array all;
    for (const auto& user : *users) {
      const auto names = mechanisms_of(user);
      all.push_back({{"user", user.user}, {"mechanisms", json::array(names.begin(), names.end())}});
    }
    print_json(io.out, json::value(std::move(all)));
    return 0;
  }
  Table table({"user", "mechanisms"});
  for (const auto& user : *users)
    table.add({user.user, fmt::format("{}", fmt::join(mechanisms_of(user), ", "))});
  table.print(io.out);
  return 0;
}

// While it lives, a terminal does not show what is typed.
class Unseen {
 public:
  explicit Unseen(int terminal) : terminal_(terminal), is_terminal_(::tcgetattr(terminal, &before_) == 0) {
    if (!is_terminal_) return;
    catch_interrupts();  // or Ctrl-C would leave it so
    termios silent = before_;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    ::tcsetattr(terminal_, TCSAFLUSH, &silent);
  }
  ~Unseen() {
    if (is_terminal_) ::tcsetattr(terminal_, TCSAFLUSH, &before_);
  }
  Unseen(const Unseen&) = delete;
  Unseen& operator=(const Unseen&) = delete;
  bool is_terminal() const { return is_terminal_; }

 private:
  const int terminal_;
  termios before_{};
  const bool is_terminal_;
};

int run_add(Io& io, const UserOptions& options) {
  const Unseen unseen(io.in);
  if (unseen.is_terminal()) fmt::print(io.err, "password for {} (not shown): ", options.name);
  LineReader lines(io.in);
  const auto line = lines.next();
  if (lines.error()) return fail(io, {ExitCode::kUsage, *lines.error()});
  if (!line || line->empty())
    return fail(io, {ExitCode::kUsage, "the password must be the first line of the standard input"});
  const std::string password(*line);
  kafka::AlterUserScramCredentialsRequest request;
  for (const auto mechanism : {ScramMechanism::kSha256, ScramMechanism::kSha512}) {
    const std::string salt = sasl::random_salt();
    const auto salted = sasl::salted_password(mechanism, password, salt, sasl::kScramIterationsMin);
    request.upsertions.push_back({options.name, static_cast<std::int8_t>(mechanism),
                                  sasl::kScramIterationsMin, Slice::copy_of(salt), Slice::copy_of(salted)});
  }
  auto client = Client::connect(RD_KAFKA_CONSUMER, "");
  if (!client) return fail(io, client.error());
  if (const auto added = alter(**client, request); !added) return fail(io, added.error());
  fmt::print(io.out, "user {} can log in\n", options.name);
  return 0;
}

int run_delete(Io& io, const UserOptions& options) {
  auto client = Client::connect(RD_KAFKA_CONSUMER, "");
  if (!client) return fail(io, client.error());
  const auto users = list_users(**client);
  if (!users) return fail(io, users.error());
  // The exact name wins, because a user may really be called "User:bob".
  auto user = std::ranges::find(*users, options.name, &ScramUser::user);
  if (user == users->end())
    user = std::ranges::find(*users, metadata::without_user_prefix(options.name), &ScramUser::user);
  if (user == users->end())
    return fail(io, {ExitCode::kNotFound,
                     fmt::format("user {} does not exist; see `kontiki user list`", options.name)});
  if (const auto confirmed = confirm(io, "delete user " + user->user); !confirmed)
    return fail(io, confirmed.error());
  kafka::AlterUserScramCredentialsRequest request;
  for (const auto& credential : user->credential_infos)
    request.deletions.push_back({user->user, credential.mechanism});
  if (const auto deleted = alter(**client, request); !deleted) return fail(io, deleted.error());
  fmt::print(io.out, "deleted user {}\n", user->user);
  return 0;
}

}  // namespace

void add_user_commands(Syntax kontiki) {
  const Syntax user =
      kontiki.family("user", "Manage the users that may log in (needs kontiki server --users)");
  const Syntax list = user.command("list", "List the users that the cluster stores", "kontiki user list");
  list.json(runs_on_cluster<UserOptions>(list, run_list).json);
  const Syntax add =
      user.command("add", "Add a user or change its password, which is the first line of standard input",
                   "kontiki user add alice < password.txt");
  add_user_argument(add, runs_on_cluster<UserOptions>(add, run_add).name, "name of the user");
  const Syntax remove = user.command("delete", "Delete a user", "kontiki user delete alice");
  remove.text("USER", runs_on_cluster(remove, run_delete).name, "name of the user").required();
  add_yes_flag(remove);
}

}  // namespace kontiki::client

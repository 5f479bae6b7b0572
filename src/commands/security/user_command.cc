// `kontiki user`: the users that may log in, beside those of each broker's --users file.
#include "cli/notice.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"
#include "kafka_client/access.h"
#include "metadata/security/acl_words.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <termios.h>
#include <vector>

namespace kontiki::commands {
namespace {

struct UserOptions {
  bool json = false;
  std::string name;
};

constexpr std::string_view kUserDoubt = "`kontiki user list` shows whether the user was changed";

Outcome<void> print_users(Io& io, Session& session, const UserOptions& options) {
  const auto users = session.run(kafka_client::list_users(session.client()), "list the users");
  if (!users) return unexpected(users.error());
  json::array all;
  Table table({"user", "mechanisms"});
  for (const auto& user : *users) {
    const auto names = kafka_client::mechanisms_of(user);
    all.push_back({{"user", user.user}, {"mechanisms", json::array(names.begin(), names.end())}});
    table.add({user.user, fmt::format("{}", fmt::join(names, ", "))});
  }
  if (options.json)
    print_json(io.out, all);
  else
    table.print(io.out);
  return {};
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
  if (unseen.is_terminal()) cli::print_notice(io.err, "password for {} (not shown): ", options.name);
  LineReader lines(io.in);
  const auto line = lines.next();
  if (lines.error()) return fail(io, {ExitCode::kUsage, *lines.error()});
  if (!line || line->empty())
    return fail(io, {ExitCode::kUsage, "the password must be the first line of the standard input"});
  return run_in_session(io, [&](Session& session) {
    auto added = session.run(kafka_client::store_password(session.client(), options.name, *line),
                             "change user " + options.name, kUserDoubt);
    if (added)
      fmt::print(io.out, "user {} can log in to brokers that run with --users\n", printable(options.name));
    return added;
  });
}

Outcome<void> remove_user(Io& io, Session& session, const UserOptions& options) {
  const auto users = session.run(kafka_client::list_users(session.client()), "list the users");
  if (!users) return unexpected(users.error());
  // The exact name wins, because a user may really be called "User:bob".
  auto user = std::ranges::find(*users, options.name, &kafka_client::ScramUser::user);
  if (user == users->end())
    user = std::ranges::find(*users, metadata::without_user_prefix(options.name),
                             &kafka_client::ScramUser::user);
  if (user == users->end())
    return failed(
        ExitCode::kNotFound,
        fmt::format(
            "user {} does not exist in the cluster; see `kontiki user list`. To delete a user of --users, take it out of that file",
            options.name));
  if (auto confirmed = confirm(io, "delete user " + user->user); !confirmed) return confirmed;
  auto deleted = session.run(kafka_client::delete_user(session.client(), *user), "change user " + user->user,
                             kUserDoubt);
  if (deleted) fmt::print(io.out, "deleted user {}\n", printable(user->user));
  return deleted;
}

}  // namespace

void add_user_commands(Syntax kontiki) {
  const Syntax user =
      kontiki.family("user", "Manage the users that may log in (needs kontiki server --users)");
  const Syntax list = user.command("list", "List the users that the cluster stores", "kontiki user list");
  list.json(runs_connected(list, print_users).json);
  const Syntax add =
      user.command("add", "Add a user or change its password, which is the first line of standard input",
                   "kontiki user add alice < password.txt");
  add_user_argument(add, runs_on_cluster<UserOptions>(add, run_add).name, "name of the user");
  const Syntax remove = user.command("delete", "Delete a user", "kontiki user delete alice");
  remove.text("USER", runs_connected(remove, remove_user).name, "name of the user").required();
  add_yes_flag(remove);
  add_user_key_commands(user);
}

}  // namespace kontiki::commands

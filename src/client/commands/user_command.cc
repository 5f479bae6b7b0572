// `kontiki user`: the users that may log in, beside those of each broker's --users file.
#include "client/commands/client_commands.h"
#include "client/connection/ask.h"
#include "client/terminal/line_reader.h"
#include "client/terminal/table.h"
#include "kafka/messages/alter_user_scram_credentials.h"
#include "kafka/messages/describe_user_scram_credentials.h"
#include "sasl/scram.h"

#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>
#include <termios.h>

namespace kontiki::client {
namespace {

namespace json = boost::json;

// Longer than a broker tries to get a majority to agree: a second broker would only do it once more.
constexpr int kUserChangeSeconds = 35;

struct UserOptions {
  std::string brokers;
  bool json = false;
  std::string name;
};

unexpected<Failure> user_unanswered(const Client& client) {
  return unexpected(unanswered(client, "no broker answered; see `kontiki user list` for what was done"));
}

std::vector<std::string> mechanisms_of(const kafka::DescribeUserScramCredentialsResponse::Result& user) {
  std::vector<std::string> names;
  for (const auto& credential : user.credential_infos)
    names.emplace_back(credential.mechanism == 2 ? "SCRAM-SHA-512" : "SCRAM-SHA-256");
  return names;
}

Outcome<std::vector<kafka::DescribeUserScramCredentialsResponse::Result>> list(Client& client) {
  auto answer = ask(client, kafka::DescribeUserScramCredentialsRequest{}, 0, 2);
  if (!answer) return user_unanswered(client);
  return std::move(answer->results);
}

Outcome<void> alter(Client& client, const kafka::AlterUserScramCredentialsRequest& request) {
  const auto answer = ask(client, request, 0, kUserChangeSeconds);
  if (!answer || answer->results.empty()) return user_unanswered(client);
  const auto& result = answer->results.front();
  if (result.error_code == kafka::ErrorCode::kNone) return {};
  return unexpected(Failure{
      result.error_code == kafka::ErrorCode::kResourceNotFound ? ExitCode::kNotFound : ExitCode::kRefused,
      fmt::format("cannot change user {}: {} ({})", result.user,
                  result.error_message.value_or("the cluster does not say why"),
                  kafka::to_string(result.error_code))});
}

int run_list(Io& io, const UserOptions& options) {
  auto client = Client::connect(RD_KAFKA_CONSUMER, options.brokers);
  if (!client) return fail(io, client.error());
  const auto users = list(**client);
  if (!users) return fail(io, users.error());
  if (options.json) {
    json::array all;
    for (const auto& user : *users) {
      const auto names = mechanisms_of(user);
      all.push_back({{"user", user.user}, {"mechanisms", json::array(names.begin(), names.end())}});
    }
    fmt::print(io.out, "{}\n", json::serialize(json::value(std::move(all))));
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
  if (unseen.is_terminal())
    fmt::print(io.err, "password for {} (it is not shown), and Enter: ", options.name);
  LineReader lines(io.in);
  const auto line = lines.next();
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
  auto client = Client::connect(RD_KAFKA_CONSUMER, options.brokers);
  if (!client) return fail(io, client.error());
  if (const auto added = alter(**client, request); !added) return fail(io, added.error());
  fmt::print(io.out, "user {} can log in\n", options.name);
  return 0;
}

int run_delete(Io& io, const UserOptions& options) {
  auto client = Client::connect(RD_KAFKA_CONSUMER, options.brokers);
  if (!client) return fail(io, client.error());
  const auto users = list(**client);
  if (!users) return fail(io, users.error());
  kafka::AlterUserScramCredentialsRequest request;
  for (const auto& user : *users)
    if (user.user == options.name)
      for (const auto& credential : user.credential_infos)
        request.deletions.push_back({options.name, credential.mechanism});
  if (request.deletions.empty())
    return fail(io, {ExitCode::kNotFound,
                     fmt::format("user {} does not exist; see `kontiki user list`", options.name)});
  if (const auto deleted = alter(**client, request); !deleted) return fail(io, deleted.error());
  fmt::print(io.out, "deleted user {}; connections that it has stay until they end\n", options.name);
  return 0;
}

}  // namespace

void add_user_commands(CLI::App& app, Command& selected) {
  CLI::App* user =
      app.add_subcommand("user", "Who may log in, where brokers ask for that (kontiki server --users)");
  user->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, int (*run)(Io&, const UserOptions&)) {
    CLI::App* command = user->add_subcommand(name, help);
    auto options = std::make_shared<UserOptions>();
    add_brokers_option(*command, options->brokers);
    command->footer(client_exit_codes_help());
    command->callback(
        [options, run, &selected] { selected = [options, run](Io& io) { return run(io, *options); }; });
    return std::pair(command, options);
  };
  const auto [listing, list_options] = add("list", "Users that the cluster knows", &run_list);
  add_json_option(*listing, list_options->json);
  const auto [adding, add_options] =
      add("add", "Add a user, or change its password; the password is the first line of the standard input",
          &run_add);
  add_user_argument(*adding, add_options->name, "name of the user");
  const auto [deleting, delete_options] = add("delete", "Delete a user", &run_delete);
  deleting->add_option("NAME", delete_options->name, "name of the user")->required();
}

}  // namespace kontiki::client

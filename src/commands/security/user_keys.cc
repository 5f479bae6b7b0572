// `kontiki user key`: the access keys with which users sign requests of SQS.
#include "cli/notice.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"
#include "kafka_client/access_keys.h"

#include <fmt/format.h>

#include <string>
#include <utility>

namespace kontiki::commands {
namespace {

struct KeyOptions {
  bool json = false;
  std::string user;
  std::string id;
};

Outcome<void> run_key_add(Io& io, Session& session, const KeyOptions& options) {
  const auto key =
      session.run(kafka_client::add_access_key(session.client(), options.user), "add a key",
                  "`kontiki user key list` shows whether there is a new key, which you can delete");
  if (!key) return unexpected(key.error());
  if (options.json)
    print_json(io.out, json::object{{"id", key->id}, {"secret", key->secret}, {"user", options.user}});
  else
    fmt::print(io.out, "AWS_ACCESS_KEY_ID={}\nAWS_SECRET_ACCESS_KEY={}\n", key->id, key->secret);
  cli::print_notice(io.err, "keep the secret now: no command shows it again\n");
  return {};
}

Outcome<void> run_key_list(Io& io, Session& session, const KeyOptions& options) {
  const auto keys =
      session.run(kafka_client::list_access_keys(session.client(), options.user), "list the keys");
  if (!keys) return unexpected(keys.error());
  json::array all;
  Table table({"id", "user", "created"});
  for (const auto& key : *keys) {
    all.push_back({{"id", key.id}, {"user", key.user}, {"created_ms", key.created_ms}});
    table.add({key.id, key.user, time_text(key.created_ms)});
  }
  if (options.json)
    print_json(io.out, json::value(std::move(all)));
  else
    table.print(io.out);
  return {};
}

Outcome<void> run_key_delete(Io& io, Session& session, const KeyOptions& options) {
  if (auto confirmed = confirm(io, "delete key " + options.id); !confirmed) return confirmed;
  auto deleted = session.run(kafka_client::delete_access_key(session.client(), options.id), "delete the key",
                             "`kontiki user key list` shows whether it is left");
  if (deleted) fmt::print(io.out, "deleted key {}\n", options.id);
  return deleted;
}

}  // namespace

void add_user_key_commands(Syntax user) {
  const Syntax key = user.family("key", "Manage the access keys with which clients of SQS log in");
  const Syntax add =
      key.command("add", "Make a key for a user, and show its secret once", "kontiki user key add alice");
  KeyOptions& adding = runs_connected(add, run_key_add);
  add_user_argument(add, adding.user, "name of the user");
  add.json(adding.json);
  const Syntax list =
      key.command("list", "List the keys, without their secrets", "kontiki user key list alice");
  KeyOptions& listing = runs_connected(list, run_key_list);
  list.text("USER", listing.user, "only the keys of this user");
  list.json(listing.json);
  const Syntax remove = key.command("delete", "Delete a key, which ends its requests",
                                    "kontiki user key delete KONTIKI0123456789ABCDEF");
  remove.text("ID", runs_connected(remove, run_key_delete).id, "id of the key").required();
  add_yes_flag(remove);
}

}  // namespace kontiki::commands

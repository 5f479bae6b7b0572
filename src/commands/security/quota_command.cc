// `kontiki quota`: sets, lists and deletes the quotas of users and client ids.
#include "cli/notice.h"
#include "cli/units.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"
#include "kafka_client/quotas.h"
#include "metadata/command.h"
#include "metadata/security/acl_words.h"

#include <fmt/format.h>

#include <charconv>
#include <string>

namespace kontiki::commands {
namespace {

constexpr std::string_view kQuotaDoubt = "`kontiki quota list` shows the quotas as they are";

struct QuotaOptions {
  metadata::QuotaEntity entity = {};
  metadata::QuotaValues values = {};
  bool json = false;
};

// "user 'ann' with each client id".
std::string entity_text(const metadata::QuotaEntity& entity) {
  const auto part = [](std::string_view noun, const std::string& name) {
    return name.empty() ? fmt::format("each {}", noun) : fmt::format("{} '{}'", noun, printable(name));
  };
  const std::string user = entity.user ? part("user", *entity.user) : "";
  const std::string client = entity.client_id ? part("client id", *entity.client_id) : "";
  return user + (entity.user && entity.client_id ? " with " : "") + client;
}

Outcome<void> require_entity(const metadata::QuotaEntity& entity) {
  if (entity.user || entity.client_id) return {};
  return failed(ExitCode::kUsage,
                "name the clients with --user, --default-user, --client-id or --default-client-id");
}

Outcome<void> run_quota_list(Io& io, Session& session, const QuotaOptions& options) {
  const auto listed = session.run(kafka_client::list_quotas(session.client()), "list the quotas");
  if (!listed) return unexpected(listed.error());
  const auto name_text = [](const metadata::QuotaEntity::Name& name) -> std::string {
    return name == "" ? "(default)" : name.value_or("-");
  };
  Table table({"user", "client id", "produce", "consume", "request time"});
  for (const auto& [entity, values] : listed->quotas) {
    const auto& time = values[metadata::kRequestTime];
    table.add({name_text(entity.user), name_text(entity.client_id),
               values[metadata::kProducerBytes].transform(byte_rate_text).value_or("-"),
               values[metadata::kConsumerBytes].transform(byte_rate_text).value_or("-"),
               time ? fmt::format("{} %", *time) : "-"});
  }
  print_rows(io.out, options.json, kafka_client::quotas_json(listed->quotas), table, "no quotas");
  if (listed->others > 0)
    cli::print_notice(io.err, "kontiki: this list leaves out {} that only Kafka has\n",
                      count_of(listed->others, "quota"));
  return {};
}

Outcome<void> run_quota_set(Io& io, Session& session, const QuotaOptions& options) {
  if (auto named = require_entity(options.entity); !named) return named;
  if (options.entity.user && options.entity.user->starts_with(metadata::kGroupPrefix))
    return failed(ExitCode::kUsage,
                  "a group cannot have a quota; name each of its users with --user, or use --default-user");
  if (options.values == metadata::QuotaValues())
    return failed(ExitCode::kUsage, "give a quota with --produce, --consume or --request-time");
  const std::string what = "set the quota of " + entity_text(options.entity);
  const metadata::Quotas changes{{options.entity, options.values}};
  auto changed = session.run(kafka_client::change_quotas(session.client(), changes), what, kQuotaDoubt);
  if (changed) fmt::print(io.out, "{}; it applies on each broker separately\n", what);
  return changed;
}

Outcome<void> run_quota_delete(Io& io, Session& session, const QuotaOptions& options) {
  if (auto named = require_entity(options.entity); !named) return named;
  const std::string whose = entity_text(options.entity);
  const std::string what = "delete the quota of " + whose;
  if (auto confirmed = confirm(io, what); !confirmed) return confirmed;
  const auto listed = session.run(kafka_client::list_quotas(session.client()), what);
  if (!listed) return unexpected(listed.error());
  if (!listed->quotas.contains(options.entity))
    return failed(ExitCode::kNotFound,
                  fmt::format("there is no quota for {}; see `kontiki quota list`", whose));
  metadata::Quotas changes;
  changes[options.entity].fill(metadata::SetQuotas::kRemove);
  auto changed = session.run(kafka_client::change_quotas(session.client(), changes), what, kQuotaDoubt);
  if (changed) fmt::print(io.out, "deleted the quota of {}\n", whose);
  return changed;
}

void add_entity_flags(Syntax command, metadata::QuotaEntity& entity) {
  const auto take_name = [](metadata::QuotaEntity::Name& into, bool is_user) {
    return [&into, is_user](const std::string& written) -> Syntax::Taken {
      into = is_user ? metadata::without_user_prefix(written) : written;
      if (into->empty()) return unexpected(std::string("needs a name that is not empty"));
      return {};
    };
  };
  const auto take_default = [](metadata::QuotaEntity::Name& into) {
    return [&into](bool is_on) {
      if (is_on) into.emplace();
    };
  };
  const auto user = command.on_value("--user USER", take_name(entity.user, true),
                                     "this user; ANONYMOUS stands for clients without a login");
  command.on_switch("--default-user", take_default(entity.user), "each user without a quota of its own")
      .excludes(user);
  const auto client = command.on_value("--client-id ID", take_name(entity.client_id, false),
                                       "this client.id; kontiki-http stands for clients of HTTP and SQS");
  command
      .on_switch("--default-client-id", take_default(entity.client_id),
                 "each client.id without a quota of its own")
      .excludes(client);
}

// 0 if the text is no such amount.
double quota_amount(metadata::QuotaKind kind, std::string_view text) {
  const std::string_view unit = kind == metadata::kRequestTime ? "%" : "/s";
  if (text.ends_with(unit)) text.remove_suffix(unit.size());
  if (kind != metadata::kRequestTime) return static_cast<double>(cli::parse_size_bytes(text).value_or(0));
  double percent = 0;
  const auto read = std::from_chars(text.begin(), text.end(), percent);
  return read.ptr == text.end() ? percent : 0;
}

Syntax::Take take_quota(metadata::QuotaValues& into, metadata::QuotaKind kind) {
  return [&into, kind](const std::string& text) -> Syntax::Taken {
    const double amount = quota_amount(kind, text);
    if (text != "none" && !metadata::is_quota_value(kind, amount))
      return unexpected(fmt::format("needs {}, or none; not '{}'",
                                    kind == metadata::kRequestTime ? "a percentage above 0, such as 25"
                                                                   : "bytes a second above 0, such as 10MB",
                                    printable(text)));
    into[kind] = text == "none" ? metadata::SetQuotas::kRemove : amount;
    return {};
  };
}

}  // namespace

void add_quota_commands(Syntax kontiki) {
  const Syntax quota =
      kontiki.family("quota", "Limit the bytes and the request time of users and client ids");
  const Syntax set = quota.command("set", "Set quotas, which apply on each broker separately",
                                   "kontiki quota set --user batch --produce 10MB --consume 50MB\n"
                                   "kontiki quota set --default-user --request-time 25\n"
                                   "kontiki quota set --user batch --consume none");
  QuotaOptions& setting = runs_connected(set, run_quota_set);
  add_entity_flags(set, setting.entity);
  set.on_value("--produce RATE", take_quota(setting.values, metadata::kProducerBytes),
               "bytes a second that the clients may write (producer_byte_rate), or none");
  set.on_value("--consume RATE", take_quota(setting.values, metadata::kConsumerBytes),
               "bytes a second that the clients may read (consumer_byte_rate), or none");
  set.on_value("--request-time PERCENT", take_quota(setting.values, metadata::kRequestTime),
               "share of one thread that their requests may take (request_percentage), or none");

  const Syntax list = quota.command("list", "List the quotas", "kontiki quota list");
  list.json(runs_connected(list, run_quota_list).json);

  const Syntax remove = quota.command("delete", "Delete all quotas of a user or a client id",
                                      "kontiki quota delete --user batch");
  add_entity_flags(remove, runs_connected(remove, run_quota_delete).entity);
  add_yes_flag(remove);
}

}  // namespace kontiki::commands

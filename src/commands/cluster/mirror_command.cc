// `kontiki mirror`: copies the topics of another cluster with the same offsets, and makes the copies writable.
#include "cli/notice.h"
#include "cli/units.h"
#include "commands/cluster/mirror_replace.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/connection/source_config.h"
#include "commands/terminal/shared.h"
#include "kafka/sourceless_mirror.h"
#include "kafka_client/mirrors/mirror_checks.h"
#include "kafka_client/mirrors/mirrors.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::commands {
namespace {

using kafka_client::MirrorStatus;

struct MirrorOptions {
  std::string name;
  kafka_client::MirrorChange change;
  std::string from_config;
  std::string only;
  std::string save_to;
  bool replaces = false;
  bool is_forced = false;
  bool is_dry_run = false;
  bool json = false;
};

std::string mirror_time_text(std::int64_t ms) {
  if (ms < 0) return "-";
  return ms < 1000 ? "<1s" : cli::duration_text(ms - ms % 1000);
}

void print_mirror_json(Io& io, const MirrorStatus& status, const json::object& more = json::object()) {
  json::object shown = kafka_client::mirror_json(status);
  for (const auto& field : more) shown[field.key()] = field.value();
  json::array& topics = shown["topics"].emplace_array();
  for (const auto& topic : status.topics) topics.push_back(kafka_client::mirror_topic_json(topic));
  print_json(io.out, shown);
}

// Topics with the same reason share a line.
void print_mirror_reasons(Io& io, const MirrorStatus& status) {
  std::map<std::string, std::vector<std::string>> topics_by_reason;
  for (const auto& topic : status.topics)
    if (!topic.reason.empty() && topic.reason != status.reason)
      topics_by_reason[topic.reason].push_back(printable(topic.name));
  for (const auto& [reason, topics] : topics_by_reason)
    fmt::print(io.out, "{}: {}\n", fmt::join(topics, ", "), printable(reason));
}

// The sentences below the table.
void print_mirror_remarks(Io& io, const MirrorStatus& status) {
  print_mirror_reasons(io, status);
  for (const auto& topic : status.topics) {
    const auto remark = [&](const std::string& sentence) {
      fmt::print(io.out, "{}: {}\n", printable(topic.name), printable(sentence));
    };
    if (!topic.stopped_partitions.empty())
      remark(
          fmt::format("Only these partitions have stopped: {}.", fmt::join(topic.stopped_partitions, ", ")));
    std::vector<std::string> cut;
    for (const std::int64_t offset : topic.cut)
      cut.push_back(fmt::format("{}:{}", cut.size(), offset < 0 ? "unknown" : std::to_string(offset)));
    if (!cut.empty())
      remark(fmt::format("It was promoted at these offsets, by partition: {}", fmt::join(cut, " ")));
    if (topic.lost_offsets > 0)
      remark(fmt::format("The source deleted {} offsets before they were copied.", topic.lost_offsets));
    if (!topic.left_out.empty())
      remark(fmt::format("The copy lacks settings that this cluster refuses: {}.",
                         fmt::join(topic.left_out, ", ")));
  }
  for (const std::string& note : status.notes) fmt::print(io.out, "{}\n", printable(note));
}

Outcome<MirrorStatus> status_of_mirror(Session& session, const std::string& name) {
  const std::string what = fmt::format("show mirror '{}'", name);
  auto status = session.run(kafka_client::describe_mirror(session.client(), name), what);
  if (!status) return status;
  if (const auto added = session.run(kafka_client::add_cuts(session.client(), *status), what); !added)
    return unexpected(added.error());
  return status;
}

Outcome<void> print_inspection(Io& io, const kafka_client::Inspection& found, bool as_json,
                               std::string_view summary) {
  if (as_json) {
    print_json(io.out, kafka_client::inspection_json(found));
  } else {
    for (const auto& line : found.lines)
      fmt::print(io.out, "{:8} {}\n", kafka_client::verdict_of(line), printable(line.message));
    if (found.omitted_lines > 0) fmt::print(io.out, "{} more lines are left out\n", found.omitted_lines);
    fmt::print(io.out, "{}\n", summary);
  }
  if (kafka_client::is_blocked(found)) return failed(ExitCode::kDegraded, "");
  return {};
}

Outcome<void> run_mirror_check(Io& io, Session& session, const MirrorOptions& options) {
  const kafka_client::WantedPromotion wanted{options.name, options.only};
  const auto found = session.run(kafka_client::check_promotion(session.client(), wanted, true),
                                 fmt::format("check mirror '{}'", options.name));
  if (!found) return unexpected(found.error());
  return print_inspection(io, *found, options.json,
                          kafka_client::is_blocked(*found) ? "a promotion would be refused"
                                                           : "ready for `kontiki mirror promote`");
}

Outcome<void> run_mirror_copy_access(Io& io, Session& session, const MirrorOptions& options) {
  const auto found =
      session.run(kafka_client::copy_mirror_access(session.client(), options.name, options.is_dry_run),
                  "copy rules and quotas");
  if (!found) return unexpected(found.error());
  return print_inspection(io, *found, options.json,
                          options.is_dry_run                 ? "nothing was changed"
                          : kafka_client::is_blocked(*found) ? "not all rules and quotas are copied"
                                                             : "copied the rules and quotas");
}

// Prints the check's warnings of one kind, or of all. Its problems may pass, so the promotion itself judges them.
Outcome<void> print_mirror_warnings(Io& io, Session& session, const MirrorOptions& options,
                                    std::string_view kind) {
  constexpr std::size_t kShownOfKindMax = 10;
  const kafka_client::WantedPromotion wanted{options.name, options.only};
  const auto found =
      session.run(kafka_client::check_promotion(session.client(), wanted, false), "check the mirror");
  if (!found) return unexpected(found.error());
  auto& stream = options.json ? io.err : io.out;
  std::map<std::string, std::size_t> counts;
  for (const auto& line : found->lines)
    if (line.verdict == kafka_client::Inspection::Line::kWarns && (kind.empty() || line.kind == kind) &&
        ++counts[line.kind] <= kShownOfKindMax)
      cli::print_notice(stream, "warning: {}\n", printable(line.message));
  for (const auto& [subject, count] : counts)
    if (count > kShownOfKindMax)
      cli::print_notice(stream, "warning: `kontiki mirror check` has {} more about {}s.\n",
                        count - kShownOfKindMax, subject);
  return {};
}

Outcome<kafka_client::MirrorChange> wanted_mirror_change(const MirrorOptions& options, bool needs_source) {
  kafka_client::MirrorChange change = options.change;
  if (!options.from_config.empty()) {
    auto config = read_source_config(options.from_config);
    if (!config) return unexpected(config.error());
    change.access = std::move(config->access);
    if (!change.from && !config->brokers.empty()) change.from = config->brokers;
  }
  if (needs_source && !change.from)
    return failed(ExitCode::kUsage,
                  "give --from HOST:PORT,..., or bootstrap.servers in the file of --from-config");
  return change;
}

Outcome<void> run_mirror_create(Io& io, Session& session, const MirrorOptions& options) {
  const auto change = wanted_mirror_change(options, true);
  if (!change) return unexpected(change.error());
  const std::string folder = options.save_to.empty() ? "replaced-" + options.name : options.save_to;
  const auto differences =
      options.replaces
          ? replace_by_mirror(io, session, {options.name, *change, options.from_config, folder, options.json})
          : Outcome<json::object>();
  if (!differences) return unexpected(differences.error());
  const auto status = options.replaces
                          ? status_of_mirror(session, options.name)
                          : session.run(kafka_client::create_mirror(session.client(), options.name, *change),
                                        fmt::format("create mirror '{}'", options.name),
                                        "`kontiki mirror list` shows whether the mirror exists");
  if (!status) return unexpected(status.error());
  if (options.json) {
    print_mirror_json(io, *status, *differences);
    return {};
  }
  const auto copies =
      std::ranges::count_if(status->topics, [](const auto& one) { return one.partitions > 0; });
  fmt::print(io.out, "created mirror {0} of {1} with {2}; `kontiki mirror status {0}` shows its lag\n",
             options.name, status->stored.from, count_of(static_cast<std::size_t>(copies), "topic"));
  if (!status->reason.empty()) fmt::print(io.out, "{}\n", printable(status->reason));
  print_mirror_remarks(io, *status);
  return {};
}

Outcome<void> run_mirror_alter(Io& io, Session& session, const MirrorOptions& options) {
  const auto change = wanted_mirror_change(options, false);
  if (!change) return unexpected(change.error());
  if (!change->from && !change->topics && !change->exclude && !change->access &&
      change->bytes_per_second < 0 && !change->copies_schemas)
    return failed(ExitCode::kUsage, "give --from, --from-config, --topics, --exclude, --schemas or --rate");
  if (auto changed = session.run(kafka_client::alter_mirror(session.client(), options.name, *change),
                                 fmt::format("alter mirror '{}'", options.name));
      !changed)
    return changed;
  if (options.json)
    print_json(io.out, {{"name", options.name}, {"altered", true}});
  else
    fmt::print(io.out, "altered mirror {0}; `kontiki mirror status {0}` shows its state\n", options.name);
  if (change->topics || change->exclude) return print_mirror_warnings(io, session, options, "pattern");
  return {};
}

std::string mirror_source_text(const MirrorStatus& status) {
  return status.stored.from == kafka::kNoMirrorSource ? "a bucket" : status.stored.from;
}

void print_mirror_status(Io& io, const MirrorStatus& status) {
  const auto& stored = status.stored;
  fmt::print(io.out, "mirror {} of {}: {}\n", stored.name, mirror_source_text(status), status.state);
  if (!status.reason.empty()) fmt::print(io.out, "{}\n", printable(status.reason));
  if (status.troubled_topics > 0 && !kafka_client::is_mirror_trouble(status.state))
    fmt::print(io.out, "with trouble: {} of {}\n", status.troubled_topics,
               stored.hides_topics ? "its topics" : count_of(status.topics.size(), "topic"));
  if (!stored.topics.empty()) fmt::print(io.out, "topics: {}\n", printable(stored.topics));
  if (!stored.exclude.empty()) fmt::print(io.out, "without: {}\n", printable(stored.exclude));
  if (stored.omits_schemas) fmt::print(io.out, "schemas: not copied\n");
  if (stored.bytes_per_second > 0)
    fmt::print(io.out, "rate: {} on each broker\n",
               byte_rate_text(static_cast<double>(stored.bytes_per_second)));
  Table table({"topic", "state", "partitions", "lag", "behind", "last contact"});
  for (const auto& topic : status.topics)
    table.add({printable(topic.name), topic.state,
               topic.partitions == 0 ? "-" : std::to_string(topic.partitions), number_text(topic.lag),
               mirror_time_text(topic.lag_ms), mirror_time_text(topic.contact_ms)});
  print_rows(io.out, false, json::array(status.topics.size()), table, "no topics");
  print_mirror_remarks(io, status);
}

Outcome<void> run_mirror_status(Io& io, Session& session, const MirrorOptions& options) {
  const auto status = status_of_mirror(session, options.name);
  if (!status) return unexpected(status.error());
  options.json ? print_mirror_json(io, *status) : print_mirror_status(io, *status);
  if (kafka_client::is_mirror_trouble(status->state) || status->troubled_topics > 0)
    return failed(ExitCode::kDegraded, "");
  return {};
}

Outcome<void> run_mirror_list(Io& io, Session& session, const MirrorOptions& options) {
  const auto all = session.run(kafka_client::list_mirrors(session.client()), "list the mirrors");
  if (!all) return unexpected(all.error());
  Table table({"mirror", "from", "state", "topics", "with trouble", "lag", "behind", "last contact"});
  json::array rows;
  for (const MirrorStatus& one : *all) {
    table.add({one.stored.name, mirror_source_text(one), one.state, std::to_string(one.topics.size()),
               std::to_string(one.troubled_topics), number_text(one.lag), mirror_time_text(one.lag_ms),
               mirror_time_text(one.contact_ms)});
    rows.push_back(kafka_client::mirror_json(one));
  }
  print_rows(io.out, options.json, rows, table, "no mirrors");
  return {};
}

Outcome<void> await_mirror_promotion(Io& io, Session& session, const kafka_client::WantedPromotion& wanted,
                                     std::int64_t promotion) {
  Progress progress(io.err, "promoting:");
  while (true) {
    const auto is_done =
        session.run(kafka_client::await_promotion(session.client(), wanted, promotion, 2 * coro::kSecondUs),
                    {}, "`kontiki mirror status` shows whether the mirror is promoted");
    if (!is_done) return unexpected(is_done.error());
    if (*is_done) return {};
    const auto status = session.wait(kafka_client::describe_mirror(session.client(), wanted.name));
    if (status && status->lag >= 0 && wanted.only.empty())
      progress.say(fmt::format("{} messages are left", status->lag));
  }
}

Outcome<void> run_mirror_promote(Io& io, Session& session, const MirrorOptions& options) {
  const kafka_client::WantedPromotion wanted{options.name, options.only, options.is_forced};
  const std::string part =
      options.only.empty() ? "" : fmt::format("the topics '{}' of ", printable(options.only));
  const std::string what = fmt::format("promote {}mirror '{}'", part, options.name);
  const auto before = status_of_mirror(session, options.name);
  if (!before) return unexpected(before.error());
  if (before->state != kafka::mirror_state::kPromoted) {
    if (options.is_forced && !options.json) print_mirror_status(io, *before);
    if (!options.is_forced)
      if (auto warned = print_mirror_warnings(io, session, options, ""); !warned) return warned;
  }
  if (auto confirmed = confirm(io, what); !confirmed) return confirmed;
  const auto promotion = session.run(kafka_client::begin_promotion(session.client(), wanted), what,
                                     "`kontiki mirror status` shows whether the mirror is promoted");
  if (!promotion) return unexpected(promotion.error());
  if (auto awaited = await_mirror_promotion(io, session, wanted, *promotion); !awaited) return awaited;
  auto status = status_of_mirror(session, options.name);
  if (!status) return unexpected(status.error());
  if (options.json) {
    print_mirror_json(io, *status);
    return {};
  }
  const auto copies =
      session.run(kafka_client::copies_of(session.client(), wanted), "list the promoted topics");
  if (!copies) return unexpected(copies.error());
  fmt::print(io.out,
             "promoted {}mirror {}: {} can be written to; start producers and consumers on this cluster\n",
             part, options.name, count_of(copies->size(), "topic"));
  if (options.is_forced && options.only.empty() && before->lag > 0)
    fmt::print(io.out, "the copies lacked {} at the last contact\n",
               count_of(static_cast<std::size_t>(before->lag), "offset"));
  std::erase_if(status->topics, [&copies](const auto& topic) {
    return !std::ranges::binary_search(*copies, topic.name, {}, &kafka::MirrorsResponse::Copy::topic);
  });
  status->notes.clear();
  if (options.is_forced) print_mirror_remarks(io, *status);
  return {};
}

Outcome<void> run_mirror_delete(Io& io, Session& session, const MirrorOptions& options) {
  const std::string what = fmt::format("delete mirror '{}'", options.name);
  if (auto confirmed = confirm(io, what); !confirmed) return confirmed;
  if (auto deleted = session.run(kafka_client::delete_mirror(session.client(), options.name), what); !deleted)
    return deleted;
  if (options.json)
    print_json(io.out, {{"name", options.name}, {"deleted", true}});
  else
    fmt::print(io.out, "deleted mirror {}; its topics stay\n", options.name);
  return {};
}

Syntax::Take take_optional_text(std::optional<std::string>& into) {
  return [&into](const std::string& text) -> Syntax::Taken {
    into = text;
    return {};
  };
}

void add_source_flags(Syntax command, MirrorOptions& options) {
  command.on_value("--from HOST:PORT,...", take_optional_text(options.change.from),
                   "some brokers of the source, as this cluster's brokers reach them");
  command.path("--from-config FILE", options.from_config,
               "a client file with TLS and the login for the source; the cluster stores what it says");
  command.on_value("--topics PATTERN", take_optional_text(options.change.topics),
                   "a regular expression for whole names (default: all but internal topics)");
  command.on_value("--exclude PATTERN", take_optional_text(options.change.exclude),
                   "a regular expression for whole names that get no copy");
  const auto take_schemas = [&options](const std::string& text) -> Syntax::Taken {
    options.change.copies_schemas = text == "true";
    return {};
  };
  command
      .on_value("--schemas BOOL", take_schemas,
                "copy the schemas of a Kontiki with their ids (default: true)")
      .one_of({"true", "false"});
  const auto take_rate = [&options](const std::string& text) -> Syntax::Taken {
    const auto bytes = text == "unlimited" ? 0 : cli::parse_size_bytes(text);
    if (!bytes) return unexpected(bytes.error());
    if (*bytes <= 0 && text != "unlimited")
      return unexpected<std::string>("must be a size above 0, or unlimited");
    options.change.bytes_per_second = *bytes;
    return {};
  };
  command.on_value("--rate SIZE", take_rate,
                   "the bytes a second that each broker fetches (default: unlimited)");
}

// An empty variable of a script must not promote everything.
void add_only_flag(Syntax command, MirrorOptions& options) {
  const auto take = [&options](const std::string& text) -> Syntax::Taken {
    if (text.empty()) return unexpected<std::string>("must not be empty");
    options.only = text;
    return {};
  };
  command.on_value("--topics PATTERN", take,
                   "only the copies whose whole name matches; the others go on copying");
}

MirrorOptions& add_named_mirror(Syntax command, Outcome<void> (*run)(Io&, Session&, const MirrorOptions&)) {
  MirrorOptions& options = runs_connected(command, run);
  command.name("NAME", options.name, "the name of the mirror").required();
  command.json(options.json);
  return options;
}

}  // namespace

void add_mirror_commands(Syntax kontiki) {
  const Syntax mirror =
      kontiki.family("mirror", "Copy the topics of a Kafka or a Kontiki, with the same offsets");
  const Syntax create = mirror.command(
      "create", "Begin to copy topics, settings and the offsets of groups; the copies are read-only",
      "kontiki mirror create old --from kafka1:9092\n"
      "kontiki mirror create eu --from eu1:9093 --from-config eu.conf --topics 'orders|billing-.*'\n"
      "kontiki mirror create spare --from spare1:9092 --replace");
  MirrorOptions& created = add_named_mirror(create, run_mirror_create);
  add_source_flags(create, created);
  const auto replace = create.boolean(
      "--replace", created.replaces,
      "replace the topics that both clusters have, after saving the messages that the source lacks");
  create.path("--save-to FOLDER", created.save_to, "the folder for those messages (default: replaced-NAME)")
      .needs(replace);
  add_yes_flag(create);

  const Syntax list =
      mirror.command("list", "List the mirrors with their state and lag", "kontiki mirror list");
  list.json(runs_connected(list, run_mirror_list).json);

  add_named_mirror(
      mirror.command("status", "Show the state and lag of each topic; exit with 8 if one has trouble",
                     "kontiki mirror status old"),
      run_mirror_status);

  const Syntax alter = mirror.command("alter", "Replace the addresses, the login, the topics or the rate",
                                      "kontiki mirror alter eu --from-config eu.conf\n"
                                      "kontiki mirror alter old --rate 20MiB");
  MirrorOptions& altered = add_named_mirror(alter, run_mirror_alter);
  add_source_flags(alter, altered);
  alter.boolean("--force", altered.change.is_forced, "store new addresses and settings without trying them");

  const Syntax access =
      mirror.command("copy-access", "Copy access rules and quotas, and name the users that need passwords",
                     "kontiki mirror copy-access old");
  access.boolean("--dry-run", add_named_mirror(access, run_mirror_copy_access).is_dry_run, "change nothing");

  const Syntax checking =
      mirror.command("check", "List what a promotion brings and leaves; exit with 8 if it would be refused",
                     "kontiki mirror check old\nkontiki mirror check old --topics 'billing.*'");
  add_only_flag(checking, add_named_mirror(checking, run_mirror_check));

  const Syntax promote = mirror.command(
      "promote",
      "Take the last messages and offsets, and make the copies writable; stop the source's clients first",
      "kontiki mirror promote old\nkontiki mirror promote old --topics 'billing.*'\nkontiki mirror promote eu --force");
  MirrorOptions& promoted = add_named_mirror(promote, run_mirror_promote);
  add_only_flag(promote, promoted);
  promote.boolean("--force", promoted.is_forced,
                  "do not ask the source; messages that have not arrived are left behind");
  add_yes_flag(promote);

  const Syntax removal = mirror.command("delete", "Delete a mirror that is promoted; its topics stay",
                                        "kontiki mirror delete old");
  add_named_mirror(removal, run_mirror_delete);
  add_yes_flag(removal);
}

}  // namespace kontiki::commands

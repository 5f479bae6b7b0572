// `kontiki schema`: lists, shows, registers, checks, deletes and imports schemas.
#include "cli/controls.h"
#include "cli/notice.h"
#include "cli/text_file.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/connection/foreign_registry.h"
#include "commands/terminal/shared.h"
#include "kafka_client/schemas/schema_json.h"

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <map>
#include <string>
#include <unistd.h>
#include <vector>

namespace kontiki::commands {
namespace {

struct SchemaOptions {
  kafka_client::SchemaOffer offer;
  std::string file;
  std::int32_t version = SchemaVersion::kAll;
  std::int32_t id = StoredSchema::kNoId;
  posix::WebRequest from;
  bool with_deleted = false;
  bool is_permanent = false;
  bool is_unchecked = false;
  bool json = false;
};

// The registry's codes have other meanings in the rest of the API.
template <class T>
Outcome<T> run_on_registry(Session& session, const coro::Task<T>& task, std::string_view what) {
  auto outcome = session.wait(task, what);
  if (outcome) return std::move(*outcome);
  Failure failure = session.failure(outcome.error(), what);
  if (outcome.error().error == kafka::ErrorCode::kNone && outcome.error().status() < 500)
    failure = {outcome.error().status() == 404 ? ExitCode::kNotFound : ExitCode::kRefused,
               printable(failure.message)};
  return unexpected(failure);
}

Outcome<void> run_schema_list(Io& io, Session& session, const SchemaOptions& options) {
  const kafka_client::SchemaQuery query;
  const auto all =
      run_on_registry(session, kafka_client::read_schemas(session.client(), query), "list the schemas");
  if (!all) return unexpected(all.error());
  std::map<std::string, std::vector<SchemaVersion>> subjects;
  for (const SchemaVersion& one : all->listed(options.with_deleted))
    if (all->subjects.contains(one.subject)) subjects[one.subject].push_back(one);
  Table table({"subject", "type", "versions", "latest", "id", "compatibility", "mode"});
  json::array rows;
  for (const auto& [name, versions] : subjects) {
    const SchemaVersion& last = versions.back();
    const std::string& type = all->schemas.at(last.id).type;
    const SchemaSettings settings = all->settings_for(name);
    table.add({name, type, std::to_string(versions.size()),
               fmt::format("{}{}", last.version, last.is_deleted ? " (deleted)" : ""),
               std::to_string(last.id), settings.level, settings.mode});
    json::array its;
    for (const SchemaVersion& one : versions)
      its.push_back(json::object{{"version", one.version}, {"id", one.id}, {"deleted", one.is_deleted}});
    rows.push_back(json::object{{"subject", name},
                                {"type", type},
                                {"compatibility", settings.level},
                                {"mode", settings.mode},
                                {"versions", its}});
  }
  print_rows(io.out, options.json, rows, table, "no schemas; `kontiki schema register` adds one");
  return {};
}

coro::Task<kafka_client::FoundSchema> schema_to_show(kafka_client::Client& client,
                                                     const SchemaOptions& options) {
  const std::int32_t version = options.version > 0 ? options.version : SchemaVersion::kLatest;
  if (options.id < 0)
    co_return co_await kafka_client::find_version(client, options.offer.subject, version,
                                                  options.with_deleted);
  const kafka_client::SchemaQuery query{.of = kafka_client::SchemaQuery::kUses, .id = options.id};
  const kafka_client::SchemaSet uses = co_await kafka_client::find_schema(client, query);
  kafka_client::FoundSchema found{.stored = uses.schemas.begin()->second};
  if (!uses.versions.empty()) found.version = uses.versions.begin()->second;
  co_return found;
}

// Only the text goes to standard output, so that it can be saved in a file.
Outcome<void> run_schema_show(Io& io, Session& session, const SchemaOptions& options) {
  if (options.offer.subject.empty() && options.id < 0)
    return failed(ExitCode::kUsage, "give a subject or --id");
  const auto found = run_on_registry(session, schema_to_show(session.client(), options), "read the schema");
  if (!found) return unexpected(found.error());
  auto text = kafka_client::schema_text(found->stored);
  if (!text) return unexpected(session.failure(text.error()));
  if (options.json) {
    print_json(io.out, kafka_client::schema_json(*found, *text));
    return {};
  }
  const SchemaVersion& version = found->version;
  cli::print_notice(io.err, "version {} of subject {}: {}, id {}{}\n", version.version,
                    printable(version.subject), found->stored.type, version.id,
                    version.is_deleted ? ", deleted" : "");
  for (const SchemaReference& one : found->stored.references)
    cli::print_notice(io.err, "reference {}={}:{}\n", printable(one.name), printable(one.subject),
                      one.version);
  if (::isatty(fileno(io.out)) == 1) {
    std::erase(*text, '\r');
    *text = cli::without_controls(*text, cli::kLinesAndTabs);
  } else {
    std::ranges::replace_if(
        *text, [](unsigned char c) { return c < ' ' && c != '\n' && c != '\t' && c != '\r'; }, '?');
  }
  fmt::print(io.out, "{}{}", *text, text->ends_with('\n') ? "" : "\n");
  return {};
}

// Other files end with .json, too. As a JSON Schema, a body of the API would accept all data.
Outcome<void> check_is_json_schema(const std::string& file, const std::string& text) {
  json::error_code left_to_the_parser;
  const json::value whole = json::parse(text, left_to_the_parser);
  const json::object* root = whole.if_object();
  if (root == nullptr) return {};
  const json::value* type = root->if_contains("type");
  if (type == nullptr && root->contains("schema") && root->at("schema").is_string())
    return failed(
        ExitCode::kUsage,
        fmt::format("{} is a body of the registry's API; save only the text of its field \"schema\"", file));
  if (type != nullptr && (*type == "record" || *type == "enum" || *type == "fixed"))
    return failed(ExitCode::kUsage, fmt::format("{} is Avro and not JSON Schema; give --type avro", file));
  return {};
}

Outcome<kafka_client::SchemaOffer> offer_in_file(const SchemaOptions& options) {
  const std::filesystem::path path(options.file);
  std::error_code unknown;
  if (std::filesystem::is_character_file(path, unknown) ||
      (std::filesystem::file_size(path, unknown) > 4 * kSchemaBytesMax && !unknown))
    return failed(ExitCode::kUsage,
                  fmt::format("{} is not a schema, which is a file of at most 1 MiB", options.file));
  auto text = cli::read_text(options.file, "a schema");
  if (!text) return failed(ExitCode::kNotFound, fmt::format("{}: {}", options.file, text.error()));
  kafka_client::SchemaOffer offer = options.offer;
  offer.text = std::move(*text);
  if (offer.subject.empty()) offer.subject = path.stem();
  // Any other name would be a new subject, with which every schema is compatible.
  if (options.offer.subject.empty() && topic_of_subject(offer.subject) == offer.subject)
    return failed(ExitCode::kUsage,
                  "give --subject, such as orders-value, or name the file after it: orders-value.avsc");
  const std::string ending = cli::lower_case(path.extension().string());
  if (offer.type.empty())
    offer.type = ending == ".avsc"    ? "AVRO"
                 : ending == ".proto" ? "PROTOBUF"
                 : ending == ".json"  ? "JSON"
                                      : "";
  if (offer.type.empty())
    return failed(ExitCode::kUsage, "give --type, or a file that ends with .avsc, .proto or .json");
  if (offer.type != "JSON") return offer;
  if (const auto checked = check_is_json_schema(options.file, offer.text); !checked)
    return unexpected(checked.error());
  return offer;
}

// A topic's name in place of its subject would pass every check.
Outcome<void> check_is_no_topic(Session& session, const std::string& name) {
  const kafka_client::SchemaQuery by_prefix{.subject = name, .with_schemas = false};
  const auto similar =
      run_on_registry(session, kafka_client::read_schemas(session.client(), by_prefix), "list the schemas");
  if (!similar) return unexpected(similar.error());
  std::string meant;  // -value comes after -key
  for (const SchemaVersion& one : similar->listed(false))
    if (one.subject != name && topic_of_subject(one.subject) == name) meant = one.subject;
  if (meant.empty()) return {};
  return failed(
      ExitCode::kNotFound,
      fmt::format("subject {} has no version; for the topic of that name, give --subject {}", name, meant));
}

Outcome<void> run_schema_register(Io& io, Session& session, const SchemaOptions& options) {
  const auto offer = offer_in_file(options);
  if (!offer) return unexpected(offer.error());
  kafka_client::SchemaResolver resolver(session.client());
  const auto found =
      run_on_registry(session, kafka_client::register_schema(resolver, *offer), "register the schema");
  if (!found) return unexpected(found.error());
  const SchemaVersion& version = found->version;
  if (options.json)
    print_json(io.out, {{"subject", version.subject},
                        {"version", version.version},
                        {"id", version.id},
                        {"changed", found->is_new}});
  else
    fmt::print(io.out, "{} version {} of subject {} with id {}\n",
               found->is_new ? "registered" : "the schema is already", version.version, version.subject,
               version.id);
  return {};
}

Outcome<void> run_schema_check(Io& io, Session& session, const SchemaOptions& options) {
  const auto offer = offer_in_file(options);
  if (!offer) return unexpected(offer.error());
  kafka_client::SchemaResolver resolver(session.client());
  const auto reasons = run_on_registry(session, kafka_client::check_schema(resolver, *offer, options.version),
                                       "check the schema");
  if (!reasons) return unexpected(reasons.error());
  const kafka_client::SchemaQuery query{
      .of = kafka_client::SchemaQuery::kSubject, .subject = offer->subject, .with_schemas = false};
  const auto subject =
      run_on_registry(session, kafka_client::read_schemas(session.client(), query), "read the subject");
  if (!subject) return unexpected(subject.error());
  const std::string level = subject->settings_for(offer->subject).level;
  const bool is_first = subject->listed(false).empty();
  if (is_first)
    if (auto named = check_is_no_topic(session, offer->subject); !named) return named;
  if (options.json) {
    print_json(io.out, {{"subject", offer->subject},
                        {"compatibility", level},
                        {"is_first", is_first},
                        {"is_compatible", reasons->empty()},
                        {"messages", json::array(reasons->begin(), reasons->end())}});
  } else if (is_first) {
    fmt::print(io.out, "{} is valid; subject {} has no version to compare it with\n", options.file,
               offer->subject);
  } else {
    fmt::print(io.out, "{} is {} with subject {} at the level {}\n", options.file,
               reasons->empty() ? "compatible" : "incompatible", offer->subject, level);
    for (const std::string& reason : *reasons) fmt::print(io.out, "  {}\n", printable(reason));
  }
  if (reasons->empty()) return {};
  return failed(ExitCode::kRefused, "");
}

// The API takes a permanent deletion only after a soft one.
coro::Task<std::vector<std::int32_t>> delete_schemas_of(kafka_client::Client& client,
                                                        const SchemaOptions& options) {
  const auto deleting = kafka_client::delete_versions(client, options.offer.subject, options.version, false);
  auto deleted = co_await attempt(deleting);
  if (!options.is_permanent || (!deleted && deleted.error().status() != 404))
    co_return co_await std::move(deleted);
  co_return co_await kafka_client::delete_versions(client, options.offer.subject, options.version, true);
}

Outcome<void> run_schema_delete(Io& io, Session& session, const SchemaOptions& options) {
  const std::string& subject = options.offer.subject;
  const std::string what =
      fmt::format("delete {} of subject {}{}",
                  options.version > 0 ? fmt::format("version {}", options.version) : "all versions", subject,
                  options.is_permanent ? " permanently" : "");
  if (auto confirmed = confirm(io, what); !confirmed) return confirmed;
  const auto numbers = run_on_registry(session, delete_schemas_of(session.client(), options), what);
  if (!numbers) return unexpected(numbers.error());
  if (options.json)
    print_json(io.out, {{"subject", subject},
                        {"versions", json::array(numbers->begin(), numbers->end())},
                        {"permanent", options.is_permanent}});
  else
    fmt::print(io.out, "deleted {} of subject {}{}\n", count_of(numbers->size(), "version"), subject,
               options.is_permanent ? " permanently" : "; their records can still be read");
  return {};
}

Outcome<posix::WebRequest> access_to_registry(const SchemaOptions& options) {
  posix::WebRequest access = options.from;
  if (const auto checked = posix::check_registry_url(access.url); !checked)
    return failed(ExitCode::kUsage, "--from " + checked.error());
  if (options.file.empty()) return access;
  const auto text = cli::read_text(options.file, "a login");
  if (!text) return failed(ExitCode::kNotFound, fmt::format("{}: {}", options.file, text.error()));
  const std::string line = text->substr(0, text->find_last_not_of('\n') + 1);
  if (!line.contains(':') || line.contains('\n'))
    return failed(ExitCode::kUsage, fmt::format("{} must have the one line USER:PASSWORD", options.file));
  access.user = line.substr(0, line.find(':'));
  access.password = line.substr(access.user.size() + 1);
  return access;
}

// The source may have deleted these live versions permanently since an earlier import.
json::array warn_of_versions_only_here(Io& io, const kafka_client::SchemaSet& own,
                                       const kafka_client::ImportChoice& source) {
  constexpr std::size_t kNamedMax = 20;
  json::array all;
  for (const auto& [place, one] : own.versions) {
    if (one.is_deleted || source.taken.versions.contains(place) || source.left_out.contains(one.subject))
      continue;
    all.push_back(json::object{{"subject", one.subject}, {"version", one.version}});
    if (all.size() <= kNamedMax)
      cli::print_notice(io.err, "kontiki: the source lacks version {} of subject '{}', which stays here\n",
                        one.version, printable(one.subject));
  }
  if (!all.empty())
    cli::print_notice(
        io.err,
        "kontiki: only this cluster has {}; `kontiki schema delete` removes one, and --json lists all\n",
        count_of(all.size(), "version"));
  return all;
}

Outcome<void> run_schema_import(Io& io, Session& session, const SchemaOptions& options) {
  const auto access = access_to_registry(options);
  if (!access) return unexpected(access.error());
  const kafka_client::SchemaQuery everything;
  const auto own = session.run(kafka_client::read_schemas(session.client(), everything), "read the schemas");
  if (!own) return unexpected(own.error());
  auto choice = read_foreign_registry(*access, io.err);
  if (!choice) return unexpected(choice.error());
  if (auto narrowed =
          session.run(kafka_client::narrow_import(session.client(), *own, !options.is_unchecked, *choice),
                      "check the schemas");
      !narrowed)
    return narrowed;
  json::array left_out;
  for (const auto& [subject, reason] : choice->left_out) {
    cli::print_notice(io.err, "kontiki: subject '{}' is left out: {}\n", printable(subject),
                      printable(reason));
    left_out.push_back(json::object{{"subject", subject}, {"reason", reason}});
  }
  const kafka_client::SchemaSet& wanted = choice->taken;
  const auto missing = kafka_client::missing_schemas(wanted, *own, kafka_client::SchemaImport::kOfRegistry);
  if (!missing)
    return failed(ExitCode::kRefused, "nothing was imported: " + session.failure(missing.error()).message);
  if (auto imported = session.run(kafka_client::import_schemas(session.client(), *missing, Uuid()),
                                  "import the schemas", "run the import again");
      !imported)
    return imported;
  if (const std::string mode = wanted.settings_for("").mode; mode != kSchemaModes.front())
    cli::print_notice(
        io.err, "kontiki: the mode is now {}, as at the source; PUT /mode on the HTTP port changes it\n",
        mode);
  const json::array only_here = warn_of_versions_only_here(io, *own, *choice);
  const std::size_t subjects = wanted.subjects.size() - 1;
  if (options.json)
    print_json(io.out, {{"subjects", subjects},
                        {"versions", wanted.versions.size()},
                        {"changed", missing->versions.size()},
                        {"left_out", left_out},
                        {"only_here", only_here}});
  else
    fmt::print(io.out, "imported {} with {}; new or changed: {}\n", count_of(subjects, "subject"),
               count_of(wanted.versions.size(), "version"), missing->versions.size());
  if (left_out.empty()) return {};
  return failed(ExitCode::kRefused,
                fmt::format("the import lacks {}; fix the reasons above, and run it again",
                            count_of(left_out.size(), "subject")));
}

Syntax::Taken take_schema_reference(const std::string& text, std::vector<SchemaReference>& into) {
  const std::size_t equals = text.find('='), colon = text.rfind(':');
  const std::string_view number = std::string_view(text).substr(colon + 1);
  std::int32_t version = number == "latest" ? SchemaVersion::kLatest : 0;
  const char* end = number.data() + number.size();
  if (colon == text.npos || equals > colon ||
      (version == 0 && (std::from_chars(number.data(), end, version).ptr != end || version < 1)))
    return unexpected<std::string>("must be NAME=SUBJECT:VERSION, such as money.proto=money:1");
  into.push_back({text.substr(0, equals), text.substr(equals + 1, colon - equals - 1), version});
  return {};
}

void add_schema_file_flags(Syntax command, SchemaOptions& options) {
  kafka_client::SchemaOffer& offer = options.offer;
  command.path("FILE", options.file, "the schema: .avsc for Avro, .proto for Protobuf, .json for JSON Schema")
      .required();
  command.name("--subject SUBJECT", offer.subject,
               "such as orders-value (default: the file's name without its ending)");
  const auto take_type = [&offer](const std::string& text) -> Syntax::Taken {
    const auto* const known = std::ranges::find(kSchemaTypes, cli::lower_case(text), cli::lower_case);
    if (known == kSchemaTypes.end()) return unexpected<std::string>("must be avro, protobuf or json");
    offer.type = *known;
    return {};
  };
  command.on_value("--type TYPE", take_type, "avro, protobuf or json (default: by the file's ending)");
  const auto take_reference = [&offer](const std::string& text) {
    return take_schema_reference(text, offer.references);
  };
  command
      .on_value("--reference NAME=SUBJECT:N", take_reference,
                "a type, import or $ref, and the version that has it; may be repeated")
      .repeated();
  command.boolean("--normalize", offer.normalizes, "sort the parts whose order means nothing");
  command.json(options.json);
}

}  // namespace

void add_schema_commands(Syntax kontiki) {
  const Syntax family = kontiki.family("schema", "Manage the schemas of Avro, Protobuf and JSON messages");
  const Syntax list =
      family.command("list", "List the subjects with their latest versions", "kontiki schema list");
  auto& listing = runs_connected(list, run_schema_list);
  list.boolean("--deleted", listing.with_deleted, "include deleted versions");
  list.json(listing.json);

  const Syntax show = family.command("show", "Print a schema",
                                     "kontiki schema show orders-value\nkontiki schema show --id 7");
  auto& shown = runs_connected(show, run_schema_show);
  const auto subject = show.name("SUBJECT", shown.offer.subject, "such as orders-value");
  show.number("--version N", shown.version, 1, Syntax::kIntMax, "the version (default: the latest)")
      .needs(subject);
  show.number("--id N", shown.id, 0, Syntax::kIntMax, "the id that records carry, in place of a subject")
      .excludes(subject);
  show.boolean("--deleted", shown.with_deleted, "also find a deleted version");
  show.json(shown.json);

  const Syntax add = family.command("register", "Add a schema to a subject, if it is compatible",
                                    "kontiki schema register order.avsc --subject orders-value");
  add_schema_file_flags(add, runs_connected(add, run_schema_register));

  const Syntax check = family.command(
      "check", "Fail with the reasons if a schema is incompatible; it changes nothing",
      "kontiki schema check order.avsc --subject orders-value\nkontiki schema check orders-value.proto");
  auto& checked = runs_connected(check, run_schema_check);
  add_schema_file_flags(check, checked);
  check.number("--version N", checked.version, 1, Syntax::kIntMax, "compare only with this version");

  const Syntax remove = family.command("delete", "Delete a subject, or one of its versions",
                                       "kontiki schema delete orders-value --version 2");
  auto& removed = runs_connected(remove, run_schema_delete);
  remove.name("SUBJECT", removed.offer.subject, "such as orders-value").required();
  remove.number("--version N", removed.version, 1, Syntax::kIntMax, "only this version");
  remove.boolean("--permanent", removed.is_permanent,
                 "also remove the schemas, so that nobody can read their records");
  remove.json(removed.json);
  add_yes_flag(remove);

  const Syntax copy =
      family.command("import", "Copy another schema registry with its ids; it may be repeated",
                     "kontiki schema import --from http://registry:8081");
  auto& copied = runs_connected(copy, run_schema_import);
  copy.name("--from URL", copied.from.url, "a registry with Confluent's API").required();
  copy.path("--from-login FILE", copied.file, "a file with the line USER:PASSWORD");
  copy.path("--from-ca FILE", copied.from.authorities, "the authority of the registry's certificate, as PEM");
  copy.boolean("--unchecked", copied.is_unchecked,
               "also copy schemas that Kontiki cannot parse; they are served only as text");
  copy.json(copied.json);
}

}  // namespace kontiki::commands

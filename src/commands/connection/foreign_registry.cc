#include "commands/connection/foreign_registry.h"

#include "base/utf8.h"
#include "cli/notice.h"
#include "kafka_client/schemas/schema_json.h"
#include "metadata/schemas/registry.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::commands {
namespace {

// After the first failure that is not of one subject, it sends nothing more, and every answer is empty.
class ForeignRegistry {
 public:
  ForeignRegistry(posix::WebRequest access, std::FILE* err) : access_(std::move(access)), err_(err) {}

  Outcome<kafka_client::ImportChoice> read() && {
    const json::array subjects = list("/subjects?deleted=true", false);
    for (const json::value& context : list("/contexts", true))
      if (context.is_string() && context != ".")
        left_out_[fmt::format(":{}:*", std::string_view(context.get_string()))] = "Kontiki has no contexts";
    read_settings("");
    for (const json::value& name : subjects) {
      if (!name.is_string()) reject("a subject's name is not a text");
      if (failure_) break;
      read_subject(subject_.emplace(name.get_string()));
      subject_.reset();
    }
    if (all_.highest_id > 0) read_highest_id();
    if (failure_) return unexpected(*failure_);
    if (with_metadata_ > 0)
      cli::print_notice(err_, "kontiki: the field \"metadata\" of {} is left out\n",
                        count_of(with_metadata_, "version"));
    return kafka_client::ImportChoice{std::move(all_), std::move(left_out_)};
  }

 private:
  void stop(const std::string& why, ExitCode code = ExitCode::kRefused) {
    if (!failure_ && !why.empty())
      failure_ = Failure{code, printable(fmt::format("nothing was imported: GET {}: {}", path_, why))};
  }

  // Costs only the subject that is being read, if there is one.
  void reject(const std::string& why) {
    if (!subject_) return stop(why);
    if (!why.empty()) left_out_.emplace(*subject_, why);
  }

  json::value get(const std::string& path, bool may_be_missing) {
    constexpr std::size_t kShownBytesMax = 300;
    if (failure_) return nullptr;
    path_ = path;
    posix::WebRequest request = access_;
    request.url += path;
    const auto answer = posix::send_web_request(request);
    if (!answer) stop(answer.error(), ExitCode::kUnreachable);
    if (!answer || (answer->status == 404 && may_be_missing)) return nullptr;
    auto value = parse_json(answer->body);
    if (answer->status == 200 && value) return std::move(*value);
    reject(fmt::format(
        "{} answers {} with '{}'; {}", access_.url, answer->status,
        short_text(answer->body.substr(0, answer->body.find_last_not_of("\r\n") + 1), kShownBytesMax),
        answer->status == 401 || answer->status == 403 ? "check --from-login"
        : subject_                                     ? "run the import again"
                                                       : "check that it is a schema registry"));
    return nullptr;
  }

  // A registry may cut a list short, or may ignore `offset`.
  json::array list(const std::string& path, bool may_be_missing) {
    constexpr std::size_t kCutMin = 1000;
    json::array all;
    while (all.size() <= kSchemasBytesMax / kSchemaItemBytes) {
      const std::string from =
          all.empty() ? "" : fmt::format("{}offset={}", path.contains('?') ? '&' : '?', all.size());
      const json::value answer = get(path + from, may_be_missing);
      const json::array* part = answer.if_array();
      if (part == nullptr && !(may_be_missing && answer.is_null())) reject("the answer is not a list");
      if (part == nullptr || part->empty() || (!all.empty() && part->front() == all.front())) return all;
      all.insert(all.end(), part->begin(), part->end());
      if (part->size() < kCutMin) return all;
    }
    reject("the list is longer than a cluster can hold");
    return {};
  }

  void read_settings(const std::string& subject) {
    const std::string end = subject.empty() ? "" : "/" + posix::form_encoded(subject);
    SubjectHead head{subject};
    std::string error;
    if (const json::value config = get("/config" + end, true); !config.is_null())
      head.settings = kafka_client::schema_config_in({config, error}, "compatibilityLevel");
    reject(error);
    if (const json::value mode = get("/mode" + end, true); !mode.is_null())
      head.settings.mode = kafka_client::schema_word_in({mode, error}, "mode");
    reject(error);
    if (head.settings.mode == "READONLY_OVERRIDE") head.settings.mode = "READONLY";
    // Some registries answer for each subject with the global mode.
    if (head.settings.mode == all_.settings_for("").mode) head.settings.mode.clear();
    if (const auto form = metadata::check_form(head.settings); !form) reject(form.error().message);
    all_.subjects[subject] = head;
  }

  // The live versions are read last. So a version that is registered meanwhile does not pass for a deleted one.
  void read_subject(const std::string& subject) {
    if (const auto form = metadata::check_subject_name(subject); !form) return reject(form.error().message);
    const std::string path = fmt::format("/subjects/{}/versions", posix::form_encoded(subject));
    const json::array numbers = list(path + "?deleted=true", false);
    const json::array live = list(path, true);
    for (const json::value& number : numbers) {
      if (!number.is_int64()) return reject("a version is not a number");
      add_version(subject, number.get_int64(), std::ranges::count(live, number) == 0,
                  get(fmt::format("{}/{}?deleted=true", path, number.get_int64()), false));
    }
    read_settings(subject);
  }

  void add_version(const std::string& subject, std::int64_t number, bool is_deleted, json::value version) {
    json::object* fields = version.if_object();
    if (fields == nullptr) return reject("the answer is not an object");
    (*fields)["subject"] = subject;
    (*fields)["version"] = number;
    (*fields)["deleted"] = is_deleted;
    if (!(*fields)["metadata"].is_null()) ++with_metadata_;
    // Records have this id even if the subject is left out, so no new schema may get it.
    if (const std::int64_t* id = (*fields)["id"].if_int64();
        id != nullptr && std::in_range<std::int32_t>(*id))
      all_.add({.highest_id = static_cast<std::int32_t>(*id)});
    const std::size_t schemas_before = all_.schemas.size();
    if (const auto added = kafka_client::add_schema_json(version, all_); !added)
      return reject(fmt::format("version {}: {}", number, added.error().message));
    const StoredSchema& stored =
        all_.schemas.at(all_.versions.at({subject, static_cast<std::int32_t>(number)}).id);
    if (const auto form = metadata::check_form(stored.references); !form) reject(form.error().message);
    bytes_ += kSchemaItemBytes + subject.size() + (all_.schemas.size() > schemas_before ? stored.bytes() : 0);
    if (bytes_ > kSchemasBytesMax)
      stop(fmt::format("a cluster holds only {} MiB of compressed schemas", kSchemasBytesMax >> 20));
  }

  // Records may have the id of a schema that was deleted permanently.
  void read_highest_id() {
    const json::value answer = get(fmt::format("/schemas/ids/{}?fetchMaxId=true", all_.highest_id), true);
    if (answer.is_null()) return;
    std::string error;
    const JsonFields fields(answer, error);
    if (fields.has("maxId"))
      all_.add({.highest_id = static_cast<std::int32_t>(fields.number("maxId", 0, INT32_MAX))});
    reject(error);
  }

  const posix::WebRequest access_;
  std::FILE* const err_;
  kafka_client::SchemaSet all_;
  std::map<std::string, std::string> left_out_;
  std::optional<std::string> subject_;  // that is being read
  std::size_t bytes_ = 0;
  std::size_t with_metadata_ = 0;
  std::string path_;  // of the last request
  std::optional<Failure> failure_;
};

}  // namespace

Outcome<kafka_client::ImportChoice> read_foreign_registry(posix::WebRequest access, std::FILE* err) {
  while (access.url.ends_with('/')) access.url.pop_back();
  access.is_for_registry = true;
  return ForeignRegistry(std::move(access), err).read();
}

}  // namespace kontiki::commands

#include "broker/api/audit_json.h"

#include "base/utf8.h"
#include "metadata/security/acl_words.h"

#include <cctype>

namespace kontiki::broker {
namespace {

constexpr std::size_t kAuditTextBytesMax = 2000;

// Kontiki has no such setting, but a tool may send one of Kafka's.
bool names_secret_setting(std::string name) {
  for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return name.contains("password") || name.contains("secret") || name.contains("token") ||
         name.contains("jaas") || name.ends_with(".key");
}

// The numbers of an access rule as the words of `kontiki acl`.
boost::json::value in_words_of_rules(std::string_view name, boost::json::value value) {
  if (!value.is_int64()) return value;
  const auto number = static_cast<std::int8_t>(value.get_int64());
  if (number == metadata::kAclAny) return "any";
  if (name == "operation") return boost::json::string(metadata::acl_operation_name(number));
  if (name.starts_with("resource_type")) return boost::json::string(metadata::acl_resource_name(number));
  if (name == "permission_type") return number == metadata::kAclAllow ? "allow" : "deny";
  if (name.contains("pattern_type"))
    return number == metadata::kAclLiteral    ? "literal"
           : number == metadata::kAclPrefixed ? "prefixed"
                                              : "match";
  return value;
}

}  // namespace

boost::json::value AuditJson::json_of(const std::string& text) {
  const std::string shown = short_text(text, kAuditTextBytesMax);
  bytes_ += shown.size();
  return boost::json::string(shown);
}

void AuditJson::add(std::string_view name, boost::json::value value) {
  if (name == "throttle_time_ms" || name == "timeout_ms") return;
  bytes_ += name.size();
  if (key_ == kafka::ApiKey::kCreateAcls || key_ == kafka::ApiKey::kDeleteAcls)
    value = in_words_of_rules(name, std::move(value));
  if (name == "secret") value = kHidden;
  object_[name] = std::move(value);
}

void AuditJson::hide_secret_value() {
  const boost::json::value* name = object_.if_contains("name");
  if (name != nullptr && name->is_string() && object_.contains("value") &&
      names_secret_setting(std::string(name->get_string())))
    object_["value"] = kHidden;
}

}  // namespace kontiki::broker

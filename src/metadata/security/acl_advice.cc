#include "metadata/security/acl_advice.h"

#include "base/printable.h"
#include "base/shell_word.h"
#include "base/utf8.h"
#include "metadata/security/acl_words.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::metadata {
namespace {

// A backtick would seem to end the command. The command line reads [a,b] as a list.
bool fits_acl_command(std::string_view name) {
  constexpr std::size_t kBytesMax = 300;
  return !name.empty() && name.size() <= kBytesMax && is_utf8(name) && printable(name) == name &&
         !name.contains('`') && !name.starts_with('[') && !name.ends_with('*');
}

std::string user_in_acl_command(std::string_view user) {
  if (!fits_acl_command(user)) return "USER";
  const bool needs_prefix =
      user.starts_with('-') || user.starts_with(kUserPrefix) || user.starts_with(kGroupPrefix);
  return shell_word(std::string(needs_prefix ? kUserPrefix : "").append(user));
}

}  // namespace

std::string missing_permission(std::string_view user, AclOperation operation, AclResource resource,
                               std::string_view name) {
  std::string subject = acl_resource_name(std::to_underlying(resource));
  std::string flag = "--" + subject;
  if (resource != AclResource::kCluster) {
    const bool is_named = fits_acl_command(name);
    if (is_named) subject += fmt::format(" '{}'", name);
    flag.append(name.starts_with('-') ? "=" : " ").append(is_named ? shell_word(name) : "NAME");
  }
  return fmt::format("{0} {1} on the {2}; `kontiki acl allow {3} {1} {4}` grants it, unless an ACL denies it",
                     kLacksPermission, acl_operation_name(std::to_underlying(operation)), subject,
                     user_in_acl_command(user), flag);
}

// It grants no read on groups, which would allow rewinding them and dropping dead letters.
std::string reader_grant(std::string_view user) {
  return fmt::format(
      "kontiki acl allow {0} read --topic '*'\n"
      "kontiki acl allow {0} describe,describe-configs --topic '*' --group '*' --cluster",
      user_in_acl_command(user));
}

}  // namespace kontiki::metadata

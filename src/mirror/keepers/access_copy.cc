#include "mirror/keepers/access_copy.h"

#include "kafka_client/access.h"
#include "kafka_client/quotas.h"
#include "metadata/security/acl_words.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace kontiki::mirror {
namespace {

using kafka_client::AccessRule;

auto rule_key(const AccessRule& rule) {
  return std::tie(rule.principal, rule.resource_type, rule.resource_name, rule.resource_pattern_type,
                  rule.host, rule.operation, rule.permission_type);
}

class AccessCopy {
 public:
  AccessCopy(Work& work, bool is_dry_run) : work_(work), is_dry_run_(is_dry_run) {}

  Task<Checklist> run() {
    co_await run_part("rule", &AccessCopy::copy_rules);
    co_await run_part("quota", &AccessCopy::copy_quotas);
    co_await run_part("user", &AccessCopy::name_users);
    co_return std::move(list_);
  }

 private:
  Task<> run_part(const char* kind, Task<> (AccessCopy::*part)()) {
    const Task<> running = (this->*part)();
    const Outcome<> outcome = co_await attempt(running);
    if (outcome) co_return;
    if (outcome.error().error == ErrorCode::kUnsupportedVersion)
      list_.warns(kind, "", fmt::format("The source cannot list its {}s, so none is copied.", kind));
    else
      list_.blocks(kind, "", work_.source.trouble_of(outcome.error()).reason);
  }

  Task<> copy_rules() {
    const kafka_client::AccessRules theirs = co_await kafka_client::list_rules(work_.source.client());
    if (!theirs.why_off.empty() && theirs.rules.empty())
      list_.warns("rule", "", "The source does not check access rules, so it has none to copy.");
    if (theirs.rules.empty()) co_return;
    const auto listing = at_home(kafka_client::list_rules(work_.home.client()));
    kafka_client::AccessRules ours = co_await listing;
    std::ranges::sort(ours.rules, {}, rule_key);
    std::vector<AccessRule> denying, allowing;
    constexpr std::string_view kUserPrefix = "User:";
    for (const AccessRule& rule : theirs.rules) {
      if (rule.principal.starts_with(kUserPrefix)) users_.insert(rule.principal.substr(kUserPrefix.size()));
      if (!std::ranges::binary_search(ours.rules, rule_key(rule), {}, rule_key))
        (rule.permission_type == metadata::kAclDeny ? denying : allowing).push_back(rule);
    }
    if (!ours.why_off.empty())
      co_await refuse(
          Code::kTurnedOff,
          "This cluster does not check access rules, so none is copied. Start its brokers with --acls true.");
    // No user may get a right that the source denies, not even for a moment.
    const bool has_denials = co_await add_rules(denying);
    if (has_denials)
      co_await add_rules(allowing);
    else
      list_.blocks("rule", "", "A rule that denies is missing, so no rule that allows is copied.");
    for (const auto& [principal, count] : added_)
      list_.brings("rule", principal,
                   fmt::format("{} gets {} rule{}.", principal, count, count == 1 ? "" : "s"));
  }

  Task<bool> add_rules(const std::vector<AccessRule>& rules) {
    constexpr std::size_t kRulesAtOnce = 500;
    constexpr Wait kAgreement(30'000);
    bool has_all = true;
    for (std::size_t next = 0; next < rules.size();) {
      kafka::CreateAclsRequest request;
      while (next < rules.size() && request.creations.size() < kRulesAtOnce)
        request.creations.push_back(rules[next++]);
      kafka::CreateAclsResponse response;
      response.results.resize(request.creations.size());
      if (!is_dry_run_) {
        const auto asking = at_home(work_.home.client().ask_any(request, kAgreement));
        response = co_await asking;
      }
      if (response.results.size() != request.creations.size())
        co_await check(ErrorCode::kUnknownServerError, "add the rules");
      for (std::size_t i = 0; i < request.creations.size(); ++i) {
        const AccessRule& rule = request.creations[i];
        const Outcome<> made =
            check(response.results[i].error_code,
                  fmt::format("add a rule of {} for '{}'", rule.principal, rule.resource_name),
                  response.results[i].error_message);
        has_all = has_all && made.has_value();
        if (made)
          ++added_[rule.principal];
        else
          list_.blocks("rule", rule.principal, made.error().message);
      }
    }
    co_return has_all;
  }

  Task<> copy_quotas() {
    const kafka_client::ListedQuotas theirs = co_await kafka_client::list_quotas(work_.source.client());
    const auto listing = at_home(kafka_client::list_quotas(work_.home.client()));
    kafka_client::ListedQuotas ours = co_await listing;
    if (theirs.others > 0)
      list_.warns("quota", "",
                  fmt::format("Kontiki lacks the kind of {} of the source's quotas, which stay behind.",
                              theirs.others));
    metadata::Quotas changes;
    std::vector<std::pair<std::string, std::string>> brought;
    for (const auto& [entity, values] : theirs.quotas) {
      users_.insert(entity.user.value_or(""));
      const std::string name = entity_text(entity);
      for (const metadata::QuotaKind kind : metadata::kQuotaKinds) {
        const std::optional<double> here = ours.quotas[entity][kind];
        if (!values[kind] || here == values[kind]) continue;
        if (here) {
          list_.warns("quota", name,
                      fmt::format("The {} keeps its {} of {}. The source has {}.", name,
                                  metadata::kQuotaKeys[kind], *here, *values[kind]));
          continue;
        }
        changes[entity][kind] = values[kind];
        brought.emplace_back(
            name, fmt::format("The {} gets a {} of {}.", name, metadata::kQuotaKeys[kind], *values[kind]));
      }
    }
    if (!is_dry_run_ && !changes.empty()) {
      const Task<> changing = at_home(kafka_client::change_quotas(work_.home.client(), changes));
      co_await changing;
    }
    for (const auto& [name, sentence] : brought) list_.brings("quota", name, sentence);
  }

  static std::string entity_text(const metadata::QuotaEntity& entity) {
    const auto part = [](std::string_view noun, const metadata::QuotaEntity::Name& name) {
      return !name           ? std::string()
             : name->empty() ? fmt::format("default {}", noun)
                             : fmt::format("{} '{}'", noun, *name);
    };
    return fmt::format("{}{}{}", part("user", entity.user),
                       entity.user && entity.client_id ? " with the " : "",
                       part("client id", entity.client_id));
  }

  // No request gives a password or its hash.
  Task<> name_users() {
    const auto asking = kafka_client::list_users(work_.source.client());
    const auto theirs = co_await attempt(asking);
    if (!theirs)
      list_.warns("user", "", "Only the users of rules and quotas are known. " + theirs.error().message);
    if (theirs)
      for (const kafka_client::ScramUser& one : *theirs) users_.insert(one.user);

    for (const std::string& name : users_) {
      if (name.empty() || name == "*" || name == metadata::kAnonymousUser) continue;
      const ScramCredentials known = co_await work_.home.broker().credentials_of(name);
      if (known.empty())
        list_.warns(
            "user", name,
            fmt::format(
                "The user '{}' needs a password, unless it has a certificate or a token. `kontiki user add` sets it.",
                name));
    }
  }

  Work& work_;
  const bool is_dry_run_;
  std::set<std::string> users_;
  std::map<std::string, std::size_t> added_;  // rules, by principal
  Checklist list_;
};

}  // namespace

Task<Checklist> copy_access(Work& work, bool is_dry_run) {
  AccessCopy copy(work, is_dry_run);
  const Task<Checklist> running = copy.run();
  co_return co_await running;
}

}  // namespace kontiki::mirror

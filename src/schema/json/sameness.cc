#include "schema/json/sameness.h"

#include "schema/json/keywords.h"

#include <algorithm>
#include <utility>

namespace kontiki::schema {

const Json* JsonSameness::target_of(const Json& ref) const {
  for (const RefTargets* targets : {&of_reader_, &of_writer_})
    if (const auto found = targets->find(&ref); found != targets->end()) return found->second;
  return nullptr;
}

bool JsonSameness::same_keywords(const Json* a, const Json* b) {
  if (a == nullptr || b == nullptr) return a == b;
  return a->key == b->key && holds({a, b, role_of(*a).value_or(Role::kData)});
}

// None for a member of a schema that constrains nothing.
std::optional<JsonSameness::Role> JsonSameness::role_of(const Json& member) {
  using Shape = Keyword::Shape;
  const Keyword* keyword = keyword_named(member.key);
  if (keyword == nullptr || member.key == "$defs" || member.key == "definitions") return std::nullopt;
  if (keyword->shape < Shape::kSchema) return Role::kData;
  const bool is_one =
      keyword->shape == Shape::kSchema || (keyword->shape == Shape::kSchemaOrSchemas && !member.is_array());
  return is_one ? Role::kSchema : Role::kSchemas;
}

// None if the two values differ by themselves.
std::optional<std::vector<JsonSameness::Pair>> JsonSameness::inner_pairs(const Pair& pair) {
  const auto [a, b, role] = pair;
  findings_.step(a->text.size() + 32 * (a->items.size() + b->items.size()));
  std::vector<Pair> inner;
  if (target_of(*a) != nullptr && target_of(*b) != nullptr) {
    inner.emplace_back(target_of(*a), target_of(*b), Role::kSchema);
    return inner;
  }
  if (a->kind != b->kind || a->text != b->text || target_of(*a) != target_of(*b)) return std::nullopt;
  const bool has_keywords = role == Role::kSchema && a->is_object();
  const std::optional<Role> of_items = role == Role::kSchemas ? Role::kSchema : Role::kData;
  const auto counts = [&](const Json& item) { return !has_keywords || role_of(item).has_value(); };
  if (std::ranges::count_if(a->items, counts) != std::ranges::count_if(b->items, counts)) return std::nullopt;
  for (std::size_t i = 0; i < a->items.size(); ++i) {
    const Json& item = a->items[i];
    const std::optional<Role> its_role = has_keywords ? role_of(item) : of_items;
    if (!its_role) continue;
    findings_.step(item.key.size());
    const Json* twin = a->is_array() ? &b->items[i] : b->find(item.key);
    if (twin == nullptr) return std::nullopt;
    inner.emplace_back(&item, twin, *its_role);
  }
  return inner;
}

bool JsonSameness::holds(const Pair& root) {
  std::vector<Pair> open;
  std::vector<Verdict*> different;
  const auto verdict_of = [&](const Pair& pair) -> Verdict& {
    const auto [entry, is_new] = verdicts_.try_emplace(pair);
    if (is_new) open.push_back(pair);
    return entry->second;
  };
  const Verdict& result = verdict_of(root);
  while (!open.empty()) {
    Verdict& outer = verdicts_.at(open.back());
    const auto inner = inner_pairs(open.back());
    open.pop_back();
    if (!inner) {
      different.push_back(&outer);
      continue;
    }
    for (const Pair& pair : *inner) {
      Verdict& one = verdict_of(pair);
      (one.differs ? different : one.dependents).push_back(&outer);
    }
  }
  while (!different.empty()) {
    Verdict& one = *different.back();
    different.pop_back();
    if (!std::exchange(one.differs, true))
      different.insert(different.end(), one.dependents.begin(), one.dependents.end());
  }
  return !result.differs;
}

}  // namespace kontiki::schema

#include "model/schema_page.h"

namespace kontiki {

std::size_t StoredSchema::bytes() const {
  std::size_t sum = kSchemaItemBytes + packed.size();
  for (const SchemaReference& one : references)
    sum += kSchemaItemBytes + one.name.size() + one.subject.size();
  return sum;
}

std::string schema_identity(std::string_view text, const std::vector<SchemaReference>& references) {
  std::string all(text);
  for (const SchemaReference& one : references) {
    all.append(one.name).append(one.subject);
    for (const int shift : {24, 16, 8, 0}) all += static_cast<char>(one.version >> shift);
  }
  return all;
}

SchemaSettings SchemaSettings::over(const SchemaSettings& global) const {
  SchemaSettings all = *this;
  for (const auto field :
       {&SchemaSettings::level, &SchemaSettings::policy, &SchemaSettings::normalize, &SchemaSettings::mode})
    if ((all.*field).empty()) all.*field = global.*field;
  if (all.level.empty()) all.level = kSchemaLevels.front();
  if (all.mode.empty()) all.mode = kSchemaModes.front();
  return all;
}

std::string_view topic_of_subject(std::string_view subject) {
  for (const std::string_view ending : {"-key", "-value"})
    if (subject.size() > ending.size() && subject.ends_with(ending))
      return subject.substr(0, subject.size() - ending.size());
  return subject;
}

}  // namespace kontiki

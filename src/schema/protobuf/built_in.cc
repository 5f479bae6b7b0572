#include "schema/protobuf/built_in.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace kontiki::schema {
namespace {

using Declarations = std::initializer_list<std::string_view>;

std::string numbered(std::string_view head, int number, Declarations members) {
  std::string text = fmt::format("{} {{", head);
  for (const std::string_view member : members) text += fmt::format("{} = {};", member, number++);
  return text + '}';
}

std::map<std::string_view, std::string> built_in_bodies() {
  const auto message = [](std::string_view name, Declarations fields) {
    return numbered(fmt::format("message {}", name), 1, fields);
  };
  const auto importing = [](std::string_view name) {
    return fmt::format("import 'google/protobuf/{}.proto';", name);
  };
  const auto meta = [](std::string_view owner, std::string_view name) {
    return fmt::format("extend google.protobuf.{}Options {{ Meta {}_meta = 1088; }}", owner, name);
  };
  const std::string decimal = message("Decimal", {"bytes value", "uint32 precision", "int32 scale"});
  return {
      {"google/type/calendar_period", numbered("enum CalendarPeriod", 0,
                                               {"CALENDAR_PERIOD_UNSPECIFIED", "DAY", "WEEK", "FORTNIGHT",
                                                "MONTH", "QUARTER", "HALF", "YEAR"})},
      {"google/type/color",
       importing("wrappers") +
           message("Color", {"float red", "float green", "float blue", "google.protobuf.FloatValue alpha"})},
      {"google/type/date", message("Date", {"int32 year", "int32 month", "int32 day"})},
      {"google/type/datetime",
       importing("duration") +
           "message DateTime { int32 year = 1; int32 month = 2; int32 day = 3; int32 hours = 4;"
           "int32 minutes = 5; int32 seconds = 6; int32 nanos = 7;" +
           numbered("oneof time_offset", 8, {"google.protobuf.Duration utc_offset", "TimeZone time_zone"}) +
           '}' + message("TimeZone", {"string id", "string version"})},
      {"google/type/dayofweek", numbered("enum DayOfWeek", 0,
                                         {"DAY_OF_WEEK_UNSPECIFIED", "MONDAY", "TUESDAY", "WEDNESDAY",
                                          "THURSDAY", "FRIDAY", "SATURDAY", "SUNDAY"})},
      {"google/type/decimal", message("Decimal", {"string value"})},
      {"google/type/expr",
       message("Expr", {"string expression", "string title", "string description", "string location"})},
      {"google/type/fraction", message("Fraction", {"int64 numerator", "int64 denominator"})},
      {"google/type/interval",
       importing("timestamp") + message("Interval", {"google.protobuf.Timestamp start_time",
                                                     "google.protobuf.Timestamp end_time"})},
      {"google/type/latlng", message("LatLng", {"double latitude", "double longitude"})},
      {"google/type/localized_text", message("LocalizedText", {"string text", "string language_code"})},
      {"google/type/money", message("Money", {"string currency_code", "int64 units", "int32 nanos"})},
      {"google/type/month",
       numbered("enum Month", 0,
                {"MONTH_UNSPECIFIED", "JANUARY", "FEBRUARY", "MARCH", "APRIL", "MAY", "JUNE", "JULY",
                 "AUGUST", "SEPTEMBER", "OCTOBER", "NOVEMBER", "DECEMBER"})},
      {"google/type/phone_number",
       fmt::format("message PhoneNumber {{ {} {} string extension = 3; }}",
                   message("ShortCode", {"string region_code", "string number"}),
                   numbered("oneof kind", 1, {"string e164_number", "ShortCode short_code"}))},
      {"google/type/postal_address",
       message("PostalAddress",
               {"int32 revision", "string region_code", "string language_code", "string postal_code",
                "string sorting_code", "string administrative_area", "string locality", "string sublocality",
                "repeated string address_lines", "repeated string recipients", "string organization"})},
      {"google/type/quaternion", message("Quaternion", {"double x", "double y", "double z", "double w"})},
      {"google/type/timeofday",
       message("TimeOfDay", {"int32 hours", "int32 minutes", "int32 seconds", "int32 nanos"})},
      {"confluent/meta",
       importing("descriptor") +
           message("Meta", {"string doc", "map<string, string> params", "repeated string tags"}) +
           meta("File", "file") + meta("Message", "message") + meta("Field", "field") + meta("Enum", "enum") +
           meta("EnumValue", "enum_value")},
      {"confluent/type/decimal", decimal},
      {"confluent/types/decimal",
       "import public 'confluent/type/decimal.proto';"},  // the path in Python and JavaScript
      {"confluent/type/variant", message("Variant", {"bytes metadata", "bytes value"})},
      {"confluent/types/variant", "import public 'confluent/type/variant.proto';"},
  };
}

}  // namespace

std::optional<std::string> built_in_proto(std::string_view path) {
  static const auto kBodies = built_in_bodies();
  const auto found = kBodies.find(path.substr(0, path.rfind('.')));
  if (found == kBodies.end() || !path.ends_with(".proto")) return std::nullopt;
  std::string package(path.substr(0, path.rfind('/')));
  std::ranges::replace(package, '/', '.');
  return fmt::format("syntax = 'proto3'; package {}; {}", package, found->second);
}

}  // namespace kontiki::schema

#include "unit/schema/cases.h"

namespace kontiki::schema {
namespace {

constexpr Cases kProto{Format::kProtobuf};

TEST(Protobuf, TheCanonicalTextKeepsEveryDeclaration) {
  const std::string text = requoted(R"(syntax = 'proto2';
package a;

import public 'confluent/meta.proto';

option java_package = 'b';

message M {
  reserved 8 to 9;
  reserved 'old';
  extensions 100 to max;
  required string s = 2 [(confluent.field_meta) = { doc: 'grün' tags: 'x' }, default = 'ü\n', json_name = 'S'];
  map<int32, .a.M> m = 1;
  message Inner {
  }
  repeated group G = 3 {
    optional .a.E e = 1 [default = B];
  }
  oneof o {
    float f = 4 [default = -inf];
  }
}
extend .a.M {
  repeated int32 x = 100 [packed = true];
}
enum E {
  B = 2;
  A = 1 [deprecated = true];
}
service S {
  rpc Call (stream .a.M) returns (.a.M) {
  }
}
)");
  EXPECT_EQ(kProto.must(text)->canonical(), text);
}

TEST(Protobuf, GeneratedCodeFindsItsFile) {
  EXPECT_EQ(
      kProto
          .must(
              "\xEF\xBB\xBFsyntax='proto3';\r\n// c\r\nmessage M { optional M b = 2; map<string,M> a = 1; }")
          ->lookup_key(),
      kProto
          .must("syntax='proto3'; message M { repeated .M.AEntry a = 1; optional .M b = 2 [json_name='b'];"
                "message AEntry { option map_entry = true; string key = 1; .M value = 2; } }")
          ->lookup_key());
}

TEST(Protobuf, CommonImportsNeedNoReference) {
  std::string text = "import 'confluent/types/decimal.proto'; import 'confluent/type/variant.proto';";
  for (const char* name : {"any", "api", "descriptor", "duration", "empty", "field_mask", "source_context",
                           "struct", "timestamp", "type", "wrappers"})
    text += fmt::format("import 'google/protobuf/{}.proto';", name);
  for (const char* name :
       {"calendar_period", "color", "date", "datetime", "dayofweek", "decimal", "expr", "fraction",
        "interval", "latlng", "money", "month", "phone_number", "postal_address", "quaternion", "timeofday"})
    text += fmt::format("import 'google/type/{}.proto';", name);
  EXPECT_EQ(
      kProto.refusal(
          text +
          "message M { optional confluent.type.Decimal d = 1 [(confluent.field_meta) = {params: [{key: 'scale', value: '2'}]}]; }"),
      "accepted");
}

TEST(Protobuf, ARefusalNamesThePlace) {
  kProto.expect_refusals(
      {{"message M {\n  optional int32 a = 1\n}", "line 3, column 1: Expected"},
       {"message M {\n  optional N a = 1; }", "line 2, column 12: \"N\" is not defined"},
       {"\nimport 'b.proto';", "line 2, column 1: the import 'b.proto' is unknown"},
       {"edition = '2023';", "editions"},
       {"YghlZGl0aW9ucwoBYQ==", "editions"},
       {"AAAA", "neither"},
       {"IhIKAU0SDQoBbRgBIAEoCjICLk0=", "a nested type of its own"},  // a group whose type is its own message
       {times(1000, "message M{{"), "deeper than 30"},
       {"option (a) = {" + times(1000, "a<"), "deeper than 30"},
       {"option " + times(1000, "(a)."), "60 parts"},
       {times(5001, "message M{}{{}}"), "5000 messages"}});
}

TEST(Protobuf, AVerdictNamesFieldAndReason) {
  kProto.expect_verdicts(
      "syntax='proto3'; enum E {{ Z = 0; }} message N {{}} message M {{ {} }}",
      {{"int32 a = 1; string b = 2; bool c = 3;", "E x = 1; repeated bytes b = 2; N d = 4;", "compatible"},
       {"int32 a = 1;", "sint32 a = 1;", "M.a: the new schema has sint32, which cannot read the int32"},
       {"M a = 1;", "N a = 1;", "has .N"},
       {"N a = 1;", "bytes a = 1;", "has bytes"},
       {"map<int32,N> a = 1;", "map<int64,N> b = 1;", "compatible"},
       {"map<int32,N> a = 1;", "map<int32,M> a = 1;", "has map<int32, .M>"},
       {"message I {}", "", "M.I: the old schema has this message"},
       {"optional int32 a = 1;", "repeated int32 a = 1;", "is repeated"},
       {"optional int32 a = 1;", "", "compatible"},
       {"oneof o { N a = 1; N b = 2; }", "oneof o { N a = 1; }", "M.b: the oneof 'o'"},
       {"oneof o { N a = 1; N b = 2; }", "oneof p { N a = 1; N b = 2; }", "compatible"},
       {"N a = 1;", "oneof o { N a = 1; N b = 2; }", "compatible"},
       {"N a = 1; N b = 2;", "oneof o { N a = 1; N b = 2; }", "M.b: "},
       {"N a = 1; oneof o { N b = 2; }", "oneof o { N a = 1; N b = 2; }", "M.a: "}});
  kProto.expect_verdicts("{}", {{"package a;", "package b;", "the package is 'b'"},
                                {"message M {}", "message M { required M a = 1; }", "required in the new"},
                                {"message M { required M a = 1; }", "message M {}", "required in the old"}});
  const auto with = [](const char* other) {
    return kProto.must("import 'n.proto'; message M { optional N n = 1; }", {{"n.proto", other}});
  };
  EXPECT_THAT(kProto.verdict(with("message N { optional float a = 1; }"),
                             with("message N { optional double a = 1; }")),
              HasSubstr("N.a: "));
}

TEST(Protobuf, ARecordNamesItsMessageByPosition) {
  const Parsed written = kProto.must(
      "syntax='proto3'; import 'google/protobuf/timestamp.proto'; message M { map<int32,bool> m = 3;"
      "message I { repeated sint64 n = 1; } google.protobuf.Timestamp t = 2; string s = 1; M next = 4; }");
  for (const Parsed& file : {written, kProto.must(written->normalized())})
    EXPECT_EQ(kProto.decoded(file, "04 00 02 0a020104"), R"({"n":[-1,2]})");
  EXPECT_EQ(kProto.decoded(written, "00 1a0408071001 1202083c 7801"),
            requoted("{'m':{'7':true},'t':'1970-01-01T00:01:00Z','s':'','@unknown':'eAE='}"));
  EXPECT_EQ(kProto.decoded(written, "04 00 00 0a0101"), R"({"n":[-1]})")
      << "a path that does not count the map";
  EXPECT_EQ(kProto.decoded(written, "0a0161"), R"({"m":{},"s":"a"})") << "no path";
  EXPECT_THAT(kProto.decoded(written, "02 02"), HasSubstr("no message at position 1"));
  EXPECT_THAT(kProto.decoded(written, "00 0a05"), HasSubstr("ends too early"));
  EXPECT_THAT(kProto.decoded(written, "00" + times(1000, "23")), HasSubstr("100 messages"));
}

}  // namespace
}  // namespace kontiki::schema

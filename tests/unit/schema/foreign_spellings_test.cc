// Schemas as other clients and registries write them.
#include "unit/schema/cases.h"

namespace kontiki::schema {
namespace {

constexpr Cases kSpelled{Format::kProtobuf};
constexpr std::string_view kShortMap = "map<int32,bool> m = 1;";
constexpr std::string_view kLongMap =
    "repeated MEntry m = 1; message MEntry { option map_entry = true; int32 key = 1; bool value = 2; }";
constexpr std::string_view kTwoKinds =
    "message In { int32 in = 1; } message Out { int32 out = 1; int32 fee = 2; }";

Parsed account_of(std::string_view first, std::string_view second) {
  return kSpelled.must(fmt::format("syntax='proto3'; message A {{ {} {} }}", first, second));
}

TEST(ForeignSpellings, ATextDeclaresTheMessagesThatItsSenderCounts) {
  const Parsed file = account_of(kShortMap, kTwoKinds);
  const Parsed java = account_of(kLongMap, kTwoKinds);
  const Parsed python = kSpelled.must(file->serialized());
  for (const std::string& text :
       {java->canonical(), java->normalized(), python->canonical(), python->folded()})
    EXPECT_LT(text.find("message MEntry"), text.find("message In")) << text;
  EXPECT_EQ(java->folded(), file->canonical());
  EXPECT_EQ(kSpelled.must(python->canonical())->canonical(), python->canonical());
  EXPECT_EQ(java->positions_in(*file, false), Positions::kSwapped);
  EXPECT_EQ(java->positions_in(*file, true), Positions::kSame);
  EXPECT_EQ(java->positions_in(*java, true), Positions::kSwapped);
  EXPECT_EQ(python->positions_in(*file, false), Positions::kShifted);

  const Parsed map_last = account_of(kTwoKinds, kShortMap);
  EXPECT_EQ(map_last->lookup_key(), java->lookup_key());
  EXPECT_EQ(file->positions_in(*map_last, false), Positions::kShifted);
  EXPECT_EQ(python->positions_in(*map_last, false), Positions::kSwapped);
  EXPECT_EQ(account_of(kTwoKinds, kLongMap)->positions_in(*map_last, false), Positions::kSame);
  EXPECT_EQ(kSpelled.must(map_last->serialized())->canonical(), map_last->canonical());
}

TEST(ForeignSpellings, ARecordThatFitsTwoMessagesIsNotDecoded) {
  EXPECT_EQ(kSpelled.decoded(account_of(kLongMap, kTwoKinds), "04 00 02 0805"), R"({"in":5})");
  const Parsed file = account_of(kShortMap, kTwoKinds);
  for (const Parsed& one : {file, kSpelled.must(file->serialized())}) {
    EXPECT_THAT(kSpelled.decoded(one, "04 00 02 0805"),
                testing::AllOf(HasSubstr("'A.In'"), HasSubstr("'A.Out'")));
    EXPECT_EQ(kSpelled.decoded(one, "04 00 02 0805 1001"), R"({"out":5,"fee":1})");
  }
}

TEST(ForeignSpellings, NamesThatTheLibraryRefusesComeBackAsSent) {
  const std::string text = requoted(R"(syntax = 'proto3';
package shop-db.2024;

message Row {
  int32 id = 1;
  optional .shop-db.2024.Row _id = 2;
  map<int32, bool> a_b = 3;
  map<int32, bool> ab = 4 [json_name = 'x-1.y 1e+2'];
}
)");
  const Parsed row = kSpelled.must(text);
  EXPECT_EQ(row->canonical(), text);
  EXPECT_THAT(kSpelled.decoded(row, "00 1200"), HasSubstr(R"("_id":{"id":0,"a_b":{},"ab":{}})"));
  EXPECT_THAT(kSpelled.verdict(row, kSpelled.must("package b;")), HasSubstr("'shop-db.2024'"));
  kSpelled.expect_refusals(
      {{"syntax='proto3'; message M { bool id = 1; bool _id = 2; bool _id = 3; }", "\"_id\""},
       {"package a-b; message M { optional a-b.N n = 1; }", "a-b.N"},
       {"message Zk0x9qH {}", "reserved"}});
  EXPECT_EQ(portable_proto_text("a = -1.5e+06, b = '1e+06' // 1e+06"), "a = -1.5e06, b = '1e+06' // 1e+06");
}

TEST(ForeignSpellings, ASuccessorKeepsOldFlawsAndAddsNone) {
  const auto expect = [](Format format, std::string_view frame, std::string_view good, std::string_view bad,
                         std::string_view kept) {
    const auto text = [&](std::string_view part) {
      return requoted(std::string(frame).replace(frame.find('!'), 1, part));
    };
    const auto old = std::make_shared<const Source>(Source{format, text(""), {}});
    EXPECT_FALSE(parse(*old, Age::kNew));
    const auto next = parse({format, text(good), {}, old}, Age::kNew);
    ASSERT_TRUE(next) << next.error().message;
    EXPECT_THAT((*next)->canonical(), HasSubstr(kept));
    EXPECT_TRUE(parse({format, (*next)->serialized(), {}}, Age::kKnown));
    EXPECT_EQ(Cases::verdict(parse(*old, Age::kKnown).value(), *next), "compatible");
    EXPECT_FALSE(parse({format, text(bad), {}, old}, Age::kNew));
  };
  expect(Format::kAvro,
         "{'type':'record','name':'a-b','fields':[!{'name':'1st','type':'int','default':'x','order':'up'}]}",
         "{'name':'n','type':'int','default':1},", "{'name':'n','type':'int','default':'x'},", "1st");
  expect(Format::kJson, "{!'properties':{'a':{'required':true},'b':{'$ref':'gone.json'}}}", "'title':'x',",
         "'minimum':'1',", "gone");
  expect(Format::kProtobuf, "message M { optional M a = 1 [(p.q) = {least: -1}, deprecated = true]; ! }",
         "optional M b = 2 [(p.q) = 1.5];", "optional M b = 2 [(p.r) = 1];", "(p.q) = { least : -1 }");
  const auto invented =
      parse({Format::kProtobuf, "message M { optional N n = 1; }", {{"r", "option (p) = 1;"}}}, Age::kKnown);
  EXPECT_FALSE(invented);
}

}  // namespace
}  // namespace kontiki::schema

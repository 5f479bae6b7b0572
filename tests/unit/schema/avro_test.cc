#include "unit/schema/cases.h"

namespace kontiki::schema {
namespace {

constexpr Cases kAvro{Format::kAvro};

TEST(Avro, TheCanonicalTextKeepsDocsDefaultsAndDigits) {
  EXPECT_EQ(kAvro.must("\xEF\xBB\xBF{\r\n'type': /* c */ 'string'}\r\n")->canonical(), "\"string\"");
  const Parsed order = kAvro.must(
      "{'z':1,'name':'shop.Order','a':2,'type':'record','doc':'gr\\u00fcn','fields':["
      "{'default':0.1,'name':'p','type':'double'},{'name':'n','type':['null','shop.Order'],'default':null}]}");
  EXPECT_EQ(
      order->canonical(),
      requoted(
          "{'type':'record','name':'Order','namespace':'shop','doc':'grün','fields':[{'name':'p','type':'double',"
          "'default':0.1},{'name':'n','type':['null','Order'],'default':null}],'z':1,'a':2}"));
  EXPECT_THAT(order->normalized(),
              HasSubstr(requoted("['null','shop.Order'],'default':null}],'a':2,'z':1}")));
}

TEST(Avro, AReferenceThatIsWrittenOutHasTheSameLookupKey) {
  const std::string id = "{'type':'fixed','name':'a.Id','size':4}";
  const Parsed referring = kAvro.must("['null','a.Id']", {{"a.Id", id}});
  EXPECT_EQ(referring->canonical(), requoted("['null','a.Id']"));
  EXPECT_EQ(referring->lookup_key(), kAvro.must(fmt::format("['null',{}]", id))->lookup_key());
  EXPECT_NE(referring->lookup_key(),
            kAvro.must("['null',{'type':'fixed','name':'a.Id','size':5}]")->lookup_key());
}

TEST(Avro, ARefusalNamesThePlace) {
  constexpr std::string_view kBadDefault =
      "{'type':'record','name':'R','fields':[\n{'name':'ü','type':'int','default':null}]}";
  kAvro.expect_refusals({{kBadDefault, "line 2, column 36: the default of the field 'ü'"},
                         {"['int',\r\n  'strng']", "line 2, column 3: the type 'strng' is unknown"},
                         {"{\n'type' 1}", "line 2, column 8: this is not valid JSON"},
                         {"'int' x", "not valid JSON"},
                         {"['int'", "not valid JSON"},
                         {" ", "empty"},
                         {"['int','int']", "has int twice"},
                         {"{'type':'int','type':'long'}", "occurs twice"},
                         {"{'type':'enum','name':'E','symbols':['a-b']}", "must consist of"},
                         {"{'type':'fixed','name':'F','size':-1}", "whole number"},
                         {std::string(100'000, '['), "deeper than 200"},
                         {std::string(kTextBytesMax + 1, '1'), "1048576 bytes"}});
  EXPECT_EQ(kAvro.refusal(kBadDefault, Age::kKnown), "accepted");
  Source many{Format::kAvro, "\"int\"", {}};
  while (many.references.size() <= kReferencesMax)
    many.references.push_back({std::to_string(many.references.size()), many.text});
  EXPECT_TRUE(parse(many, Age::kNew).error().too_large);
}

TEST(Avro, AVerdictNamesFieldAndReason) {
  kAvro.expect_verdicts(
      "{{'type':'record','name':'R','fields':[{{'name':{}}}]}}",
      {{"'a','type':'int'", "'a','type':['null','double']", "compatible"},
       {"'a','type':'long'", "'a','type':'int'",
        "a: the new schema has int, which cannot read the long of the old schema"},
       {"'a','type':'int'", "'b','type':'int'", "b: the field has no default in the new schema"},
       {"'a','type':'int'", "'b','type':'int','aliases':['a']", "compatible"},
       {"'a','type':'int'", "'b','type':['null','R'],'default':null", "compatible"},
       {"'a','type':['int','R']", "'a','type':['int']", "no branch for the record 'R'"}});
  EXPECT_THAT(incompatibilities(*kAvro.must("'long'"), *kAvro.must("'int'"), Direction::kForward).at(0),
              HasSubstr("the old schema has int"));
  EXPECT_THAT(kAvro.verdict(kAvro.must("'int'"), Cases{Format::kJson}.must("{}")), HasSubstr("is JSON"));
}

// B seems readable while x.A is tried as a branch. That trial fails, so B is not readable either.
TEST(Avro, AFailedTrialLeavesNoAssumptionBehind) {
  constexpr const char* kRecord =
      "{{'type':'record','name':'x.A','fields':[{{'name':'b','type':{{'type':'record','name':'B','fields':["
      "{{'name':'a','type':['null','A']}}]}}}}{}]}}";
  const std::string before = fmt::format(kRecord, "");
  const std::string fails = fmt::format(kRecord, ",{'name':'n','type':'int'}");
  const std::string holds = "{'type':'record','name':'y.A','fields':[]}";
  // The failing branch is tried in its place, in the search of the union, and not at all.
  for (const std::string& after : {fails + "," + holds, "'null'," + holds + "," + fails, holds + "," + fails})
    kAvro.expect_verdicts(
        "{{'type':'record','name':'R','fields':[{{'name':'u','type':[{}]}},{{'name':'b','type':'x.B'}}]}}",
        {{before, after, "b.a.n: "}});
}

TEST(Avro, TypesThatDoubleAtEachLevelTakeLittleWork) {
  const std::string types = fmt::format(
      "[{{'type':'record','name':'T0','fields':[]}}{}]",
      times(
          60,
          ",{{'type':'record','name':'T{1}','fields':[{{'name':'a','type':'T{0}'}},{{'name':'b','type':'T{0}'}}]}}"));
  const Parsed top = kAvro.must("'T60'", {{"T60", types}});
  EXPECT_EQ(kAvro.verdict(top, top), "compatible");
  EXPECT_THAT(kAvro.decoded(top, ""), HasSubstr("bytes of JSON"));
}

TEST(Avro, DataIsDecodedOrRefused) {
  for (const Row& row : std::initializer_list<Row>{
           {"'long'", "feffffffffffffffff01", "9223372036854775807"},
           {"'float'", "cdcccc3d", "0.1"},
           {"{'type':'map','values':['null','bytes']}", "01 0a 0261 02 02ff 00", R"({"a":"/w=="})"},
           {"{'type':'fixed','name':'D','size':2,'logicalType':'decimal','scale':3}", "ff00", "-0.256"},
           {"'string'", "0661", "ends too early"},
           {"'string'", "02ff", "not UTF-8"},
           {"'int'", "0000", "bytes left: 1"},
           {"['int']", "01", "no branch has the number -1"},
           {"{'type':'array','items':'null'}", "feffffffffffffffff01", "bytes of JSON"},
           {"{'type':'record','name':'R','fields':[{'name':'r','type':'R'}]}", "",
            "in the field 'r', the limit of 200"}})
    EXPECT_THAT(kAvro.decoded(kAvro.must(row[0]), row[1]), HasSubstr(row[2]));
}

}  // namespace
}  // namespace kontiki::schema

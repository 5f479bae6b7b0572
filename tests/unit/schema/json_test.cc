#include "unit/schema/cases.h"

namespace kontiki::schema {
namespace {

constexpr Cases kJson{Format::kJson};

TEST(JsonSchema, TextsLoseOnlyTheirWhiteSpace) {
  const Parsed price = kJson.must("{ 'type': 'number',\r\n 'multipleOf': 0.01 }");
  EXPECT_EQ(price->canonical(), requoted("{'type':'number','multipleOf':0.01}"));
  EXPECT_EQ(price->normalized(), requoted("{'multipleOf':0.01,'type':'number'}"));
  EXPECT_EQ(price->decode("[ 1.10,\n\"ü \\\" b\" ]").value(), "[1.10,\"ü \\\" b\"]");
  EXPECT_FALSE(price->decode("[1"));
}

TEST(JsonSchema, ARefusalNamesThePlace) {
  kJson.expect_refusals({{"{'items':\n{'type':'text'}}", "line 2, column 9: 'type' must be"},
                         {"[]", "must be an object"},
                         {"{'properties':{'a':'string'}}", "column 20: a schema must be"},
                         {"{'$ref':'other.json'}", "nothing is fetched"},
                         {"{'$ref':'#/$defs/a'}", "column 9"},
                         {"{'minimum':'1'}", "a number"}});
}

TEST(JsonSchema, ASchemaThatAcceptsMoreIsCompatibleAndNotTheReverse) {
  for (const Row& row : std::initializer_list<Row>{
           {"'type':'integer'", "'type':'number'", "takes integer, and the old schema allows number"},
           {"'type':'string'", "'oneOf':[{'type':'null'},{'type':'string'}]", "allows null"},
           {"'anyOf':[{'type':'null'},{'type':'string'}]", "'type':['null','string','array']",
            "no branch for the array"},
           {"'oneOf':[{'minimum':1},{'maximum':5}]", "'anyOf':[{'maximum':5},{'minimum':1}]", "stricter"},
           {"'allOf':[{'minimum':1},{'maximum':5}]", "'allOf':[{'maximum':5}]", "'minimum'"},
           {"'const':1.0", "'enum':[1,2]", "lacks the value '2'"},
           {"'maxLength':5", "'maxLength':6", "maxLength is '5' in the new schema, and '6'"},
           {"'minItems':1", "'title':'x'", "'minItems'"},
           {"'pattern':'a'", "", "'pattern'"},
           {"'exclusiveMaximum':5", "'maximum':5", "excludes the bound"},
           {"'multipleOf':0.3", "'multipleOf':0.1", "multipleOf"},
           {"'uniqueItems':true", "", "uniqueItems"},
           {"'items':{'type':'null'}", "", "[]: "},
           {"'prefixItems':[{}],'items':false", "'items':[{},{}],'additionalItems':false", "1: "},
           {"'not':{'type':'number'}", "'not':{'type':'integer'}", "'not'"},
           {"'if':{'minimum':1},'then':{'maximum':2}", "'if':{'minimum':1},'then':{'maximum':3}", "then: "},
           {"'required':['a']", "", "a: the new schema requires"},
           {"'dependentRequired':{'a':['b']}", "", "requires 'b'"},
           {"'properties':{'a':{'type':'null'}}", "",
            "a: only the new schema has this property, and the open object"},
           {"'additionalProperties':false", "'additionalProperties':false,'properties':{'a':{}}",
            "a: only the old schema"},
           {"'additionalProperties':false", "", "additionalProperties: "},
           {"'additionalProperties':false,'properties':{'x1':{'const':1}}",
            "'additionalProperties':false,'patternProperties':{'^x':{'type':'number'}}", "x1: "}})
    kJson.expect_verdicts(
        "{{{}}}", {{row[0], row[1], "compatible"}, {row[0], row[0], "compatible"}, {row[1], row[0], row[2]}});
}

TEST(JsonSchema, ADefaultOrTheLenientPolicyAllowsMore) {
  const Parsed with = kJson.must("{'properties':{'a':{'type':'integer','default':1}},'required':['a']}");
  EXPECT_EQ(kJson.verdict(kJson.must("{'properties':{'a':{'type':'integer'}}}"), with), "compatible");
  EXPECT_EQ(kJson.verdict(kJson.must("{}"), with, Policy::kLenient), "compatible");
}

TEST(JsonSchema, AChangeBehindAReferenceIsFound) {
  for (const std::string_view ref :
       {"lib/b.json#/$defs/a~1b", "./lib/../lib/b.json#it", "urn:b#/%24defs/a~1b"}) {
    const auto with = [&](int most) {
      return kJson.must(
          fmt::format("{{'properties':{{'next':{{'$ref':'#'}},'n':{{'$ref':'{}'}}}}}}", ref),
          {{"lib/b.json",
            fmt::format("{{'$id':'urn:b','$defs':{{'a/b':{{'$anchor':'it','maximum':{}}}}}}}", most)}});
    };
    EXPECT_EQ(kJson.verdict(with(1), with(2)), "compatible");
    EXPECT_THAT(kJson.verdict(with(2), with(1)), testing::StartsWith("n: maximum"));
    EXPECT_NE(with(1)->lookup_key(), with(2)->lookup_key());
  }
}

TEST(JsonSchema, TheWorkOfAComparisonIsBounded) {
  const auto chain = [](int length, std::string_view link, int most) {
    return kJson.must(
        fmt::format("{{'$ref':'#/{}','0':{{'maximum':{}}}{}}}", length, most, times(length, link)));
  };
  constexpr std::string_view kFork =
      ",'{1}':{{'anyOf':[{{'items':{{'$ref':'#/{0}'}}}},{{'items':{{'$ref':'#/{0}'}}}}]}}";
  EXPECT_THAT(kJson.verdict(chain(40, kFork, 2), chain(40, kFork, 1)), HasSubstr("maximum is"));
  constexpr std::string_view kLink = ",'{1}':{{'items':{{'$ref':'#/{0}'}}}}";
  EXPECT_THAT(kJson.verdict(chain(700, kLink, 1), chain(700, kLink, 2)), HasSubstr("too complex"));
  EXPECT_EQ(kJson.verdict(chain(700, kLink, 1), chain(700, kLink, 1)), "compatible");
}

}  // namespace
}  // namespace kontiki::schema

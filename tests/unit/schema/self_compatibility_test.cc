// Every schema is compatible with itself, and with a copy that differs only in descriptions.
#include "unit/schema/cases.h"

#include <random>
#include <set>

namespace kontiki::schema {
namespace {

// In a pattern, % is a nested schema, ^ a fresh number, ~ the latest such number, and @ a place for a description.
struct SchemaGrammar {
  std::vector<std::string_view> leaves;
  std::vector<std::string_view> branches;
  std::string_view description;
};

class RandomSchema {
 public:
  RandomSchema(const SchemaGrammar& grammar, unsigned seed) : grammar_(grammar), random_(seed) {}

  // In JSON Schema, & stands for up to three different keywords.
  std::string expanded(std::string_view pattern, int depth) {
    const auto& choices = depth > 0 && random_() % 5 > 0 ? grammar_.branches : grammar_.leaves;
    std::string out;
    for (const char c : pattern) {
      if (c == '^') ++number_;
      if (c == '%')
        out += expanded(choices[random_() % choices.size()], depth - 1);
      else if (c == '&')
        out += keywords(choices, depth);
      else
        out += c == '^' || c == '~' ? std::to_string(number_) : std::string(1, c);
    }
    return out;
  }

  std::string described(std::string_view text) {
    std::string out;
    for (const char c : text)
      if (c != '@')
        out += c;
      else if (random_() % 2 == 0)
        out += fmt::format(fmt::runtime(grammar_.description), random_());
    return out;
  }

 private:
  std::string keywords(const std::vector<std::string_view>& choices, int depth) {
    std::string out;
    std::set<std::string_view> used;
    for (auto left = 1 + random_() % 3; left > 0; --left)
      if (const auto one = choices[random_() % choices.size()];
          used.insert(one.substr(0, one.find(':'))).second)
        out.append(out.empty() ? "{@" : ",").append(expanded(one, depth - 1));
    return out + '}';
  }

  const SchemaGrammar& grammar_;
  std::mt19937 random_;
  int number_ = 0;
};

// `change` replaces the ! of `frame` in the new schema, and must be backward compatible.
void expect_self_compatible(Format format, const SchemaGrammar& grammar, std::string_view frame,
                            std::string_view change, unsigned seeds) {
  const Cases cases{format};
  for (unsigned seed = 1; seed <= seeds; ++seed) {
    RandomSchema random(grammar, seed);
    const std::string text = random.expanded(frame, 3);
    SCOPED_TRACE(fmt::format("seed {}: {}", seed, text));
    const auto with = [&](std::string_view part) {
      return cases.must(random.described(std::string(text).replace(text.find('!'), 1, part)));
    };
    const Parsed first = with("");
    const Parsed copy = with("");
    ASSERT_EQ(cases.verdict(first, first), "compatible");
    ASSERT_EQ(cases.verdict(first, copy), "compatible");
    ASSERT_EQ(cases.verdict(copy, first), "compatible");
    ASSERT_EQ(cases.verdict(first, with(change)), "compatible") << "an unchanged part is no reason to refuse";
  }
}

TEST(SelfCompatibility, OfJsonSchemas) {
  const SchemaGrammar grammar{
      {"'type':'string'", "'type':['integer','null']", "'type':'object'", "'enum':[1,'a',{'title':^}]",
       "'const':^", "'minimum':^", "'multipleOf':0.1", "'pattern':'(?=a)'", "'required':['title']",
       "'$ref':'#/$defs/a'", "'uniqueItems':true", "'items':false"},
      {"'oneOf':[&,&]", "'anyOf':[&,&]", "'allOf':[&,&]", "'not':&", "'if':&,'then':&", "'contains':&",
       "'items':&", "'items':[&]", "'prefixItems':[&]", "'properties':{'title':&,'b':&}",
       "'patternProperties':{'(?=b)':&}", "'additionalProperties':&", "'unevaluatedProperties':false",
       "'unevaluatedItems':&", "'propertyNames':&", "'dependencies':{'a':['b'],'c':&}",
       "'dependentSchemas':{'a':&}", "'$ref':'#/$defs/a'"},
      "'description':'{}',"};
  expect_self_compatible(Format::kJson, grammar,
                         "{@'$defs':{'a':&},'additionalProperties':false,'properties':{!'old':&}}",
                         "'new':{},", 300);
}

TEST(SelfCompatibility, OfAvroSchemas) {
  const SchemaGrammar grammar{
      {"'int'", "'bytes'", "'top.Root'", "['double','long','null']",
       "{@'type':'enum','name':'n^.T','symbols':['A','B']}", "{@'type':'fixed','name':'n^.T','size':~}"},
      {"{@'type':'array','items':%}", "['null',{'type':'map','values':%}]",
       "{@'type':'record','name':'n^.T','fields':[{@'name':'a','type':%},{'name':'b','aliases':['a'],'type':%}]}",
       "[{'type':'record','name':'n^.T','fields':[{@'name':'a','type':%}]},{'type':'record','name':'n^.T','fields':[{'name':'a','type':%}]}]"},
      "'doc':'{}',"};
  expect_self_compatible(Format::kAvro, grammar,
                         "{@'type':'record','name':'top.Root','fields':[!{'name':'old','type':%}]}",
                         "{'name':'new','type':'int','default':0},", 100);
}

TEST(SelfCompatibility, OfProtobufSchemas) {
  const SchemaGrammar grammar{
      {"@ optional int32 f^ = ~;", "repeated Root f^ = ~;", "@ map<string, Root> f^ = ~;",
       "oneof o^ { @ bool f^ = ~; bytes f^ = ~; }", "enum E^ { @ V~ = 0; } E~ f~ = ~;", "reserved ^;",
       "repeated F^Entry f~ = ~; message F~Entry { option map_entry = true; int32 key = 1; .a-b.Root value = 2; }"},
      {"% %", "@ M^ f~ = ~; message M~ { % % } %"},
      "/* {} */"};
  expect_self_compatible(Format::kProtobuf, grammar, "syntax='proto3'; package a-b; message Root { ! % }",
                         "bool new = 9999;", 50);
}

TEST(SelfCompatibility, OfWideChoices) {
  const Parsed avro = Cases{Format::kAvro}.must(
      fmt::format("[{}'null']", times(3000, "{{'type':'fixed','name':'F{}','size':1}},")));
  EXPECT_EQ(Cases::verdict(avro, avro), "compatible");
  const Parsed json = Cases{Format::kJson}.must(
      fmt::format("{{'allOf':[{}true]}}", times(3000, "{{'not':{{'const':{}}}}},")));
  EXPECT_EQ(Cases::verdict(json, json), "compatible");
}

TEST(SelfCompatibility, OnlyAnnotationsAreIgnored) {
  Cases{Format::kJson}.expect_verdicts(
      "{{{}}}", {{"'const':{'title':1}", "'const':{'title':2}", "lacks the value"},
                 {"'if':{'properties':{'title':true}}", "'if':{'properties':{'title':false}}", "'if'"},
                 {"'if':{'title':'a'},'minimum':1", "'if':{'title':'b'}", "compatible"},
                 {"'if':{'$ref':'#/a'},'a':{'items':{'$ref':'#/a'},'minimum':1}",
                  "'if':{'$ref':'#/a'},'a':{'items':{'$ref':'#/a'}}", "'if'"},
                 {"'oneOf':[{'anyOf':[{'const':1},{'const':2}]}]",
                  "'oneOf':[{'type':'null'},{'anyOf':[{'const':1},{'const':2}]}]", "compatible"}});
}

}  // namespace
}  // namespace kontiki::schema

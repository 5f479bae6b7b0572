// The keys stand in the order in which Avro's Java library writes them.
#include "schema/avro/avro_schema.h"

#include <algorithm>

namespace kontiki::schema {
namespace {

class AvroPrinter {
 public:
  // kFlat is normalized. It lists the definitions behind the root, whichever text had them.
  enum class Style : std::uint8_t { kCanonical, kNormalized, kFlat };

  explicit AvroPrinter(Style style) : style_(style), sorts_(style != Style::kCanonical) {}

  std::string print(const AvroType& root) {
    use(root, "");
    for (; !waiting_.empty(); waiting_.pop_front()) define(*waiting_.front(), "");
    return std::move(out_);
  }

 private:
  using Keys = std::initializer_list<std::string_view>;

  void use(const AvroType& type, std::string_view space) {
    if (type.is_named()) return use_named(type, space);
    if (type.kind == AvroKind::kUnion) {
      out_ += '[';
      for (const AvroType* branch : type.inner) {
        separate();
        use(*branch, space);
      }
      out_ += ']';
    } else if (type.json->items.size() <= 1) {
      out_ += json_string(type.kind_name());
    } else {
      out_ += '{';
      copy(*type.json, "type");
      const std::string_view inner = type.inner.empty()            ? "type"
                                     : type.kind == AvroKind::kMap ? "values"
                                                                   : "items";
      if (!type.inner.empty()) {
        key(inner);
        use(*type.inner[0], space);
      }
      copy_others(*type.json, {"type", inner});
      out_ += '}';
    }
  }

  void use_named(const AvroType& type, std::string_view space) {
    if ((style_ == Style::kFlat || !type.is_referenced) && defined_.insert(type.full_name).second) {
      if (style_ != Style::kFlat) return define(type, space);
      waiting_.push_back(&type);
    }
    const bool is_short =
        !sorts_ && type.space() == space && std::ranges::count(kAvroKindNames, type.name()) == 0;
    out_ += json_string(is_short ? type.name() : std::string_view(type.full_name));
  }

  void define(const AvroType& type, std::string_view space) {
    const Json& json = *type.json;
    out_ += '{';
    copy(json, "type");
    put("name", json_string(sorts_ ? std::string_view(type.full_name) : type.name()));
    if (type.space() != space && (!sorts_ || type.space().empty()))
      put("namespace", json_string(type.space()));
    copy(json, "doc");
    const std::string_view body = type.kind == AvroKind::kRecord ? "fields"
                                  : type.kind == AvroKind::kEnum ? "symbols"
                                                                 : "size";
    if (type.kind == AvroKind::kRecord) {
      put(body, "[");
      for (const AvroType::Field& field : type.fields) print_field(field, type.space());
      out_ += ']';
    } else {
      copy(json, body);
    }
    copy(json, "default");
    copy_others(json, {"type", "name", "namespace", "doc", body, "default", "aliases"});
    std::set<std::string> aliases;
    for (const std::string& alias : type.aliases)
      aliases.insert(fmt::format("{}{}", alias.contains('.') || type.space().empty() ? "" : ".", alias));
    print_aliases(json, aliases);
    out_ += '}';
  }

  void print_field(const AvroType::Field& field, std::string_view space) {
    const Json& json = *field.json;
    separate();
    out_ += '{';
    copy(json, "name");
    key("type");
    use(*field.type, space);
    copy(json, "doc");
    if (const Json* value = json.find("default")) put("default", default_text(*field.type, *value));
    if (const Json* order = json.find("order"); order != nullptr && order->text != "ascending")
      copy(json, "order");
    std::set<std::string> aliases;
    for (const Json& alias : json.items_of("aliases")) aliases.insert(alias.text);
    print_aliases(json, aliases);
    copy_others(json, {"name", "type", "doc", "default", "order", "aliases"});
    out_ += '}';
  }

  // Clients print a schema again before they look it up, and 1.0 becomes 1 in JavaScript.
  std::string default_text(const AvroType& type, const Json& value) const {
    if (style_ == Style::kFlat && value.is_number() && type.kind != AvroKind::kLong)
      return fmt::format("{:.19g}", value.number());
    return compact(value, sorts_);
  }

  void print_aliases(const Json& json, const std::set<std::string>& sorted) {
    if (sorted.empty()) return;
    if (!sorts_) return copy(json, "aliases");
    put("aliases", "[");
    for (const std::string& alias : sorted) {
      separate();
      out_ += json_string(alias);
    }
    out_ += ']';
  }

  void separate() {
    if (out_.back() != '[' && out_.back() != '{') out_ += ',';
  }
  void key(std::string_view name) {
    separate();
    out_ += json_string(name) + ':';
  }
  void put(std::string_view name, std::string_view text) {
    key(name);
    out_ += text;
  }
  void copy(const Json& json, std::string_view name) {
    if (const Json* member = json.find(name); member != nullptr && !member->is_null())
      put(name, compact(*member, sorts_));
  }
  void copy_others(const Json& json, Keys printed) {
    for (std::size_t i = 0; i < json.items.size(); ++i)
      if (const Json& member = json.items[sorts_ ? json.by_key[i] : i];
          std::ranges::count(printed, member.key) == 0)
        put(member.key, compact(member, sorts_));
  }

  const Style style_;
  const bool sorts_;
  std::string out_;
  std::set<std::string_view> defined_;
  std::deque<const AvroType*> waiting_;
};

}  // namespace

std::string AvroSchema::canonical() const {
  return AvroPrinter(AvroPrinter::Style::kCanonical).print(*root_);
}

std::string AvroSchema::normalized() const {
  return AvroPrinter(AvroPrinter::Style::kNormalized).print(*root_);
}

std::string AvroSchema::lookup_key() const {
  return AvroPrinter(AvroPrinter::Style::kFlat).print(*root_);
}

}  // namespace kontiki::schema

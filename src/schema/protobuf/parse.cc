#include "base/printable.h"
#include "sasl/crypto.h"
#include "schema/protobuf/bounds.h"
#include "schema/protobuf/built_in.h"
#include "schema/protobuf/newer_options.h"
#include "schema/protobuf/proto_schema.h"
#include "schema/protobuf/spelling.h"

#include <algorithm>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <map>

namespace kontiki::schema {
namespace {

// Keeps the first error of the parser or the linker.
class ProtoErrors final : public pb::io::ErrorCollector, public pb::DescriptorPool::ErrorCollector {
 public:
  void AddError(int line, int column, const std::string& message) override {
    if (first_) return;
    std::string text = printable(short_text(message, 600));
    if (text.ends_with('.')) text.pop_back();
    first_ = Fault{std::move(text), {line + 1, column + 1}};
  }
  void AddError(const std::string&, const std::string& element, const pb::Message* part,
                ErrorLocation location, const std::string& message) override {
    if (!first_) has_unknown_option = location == OPTION_NAME && message.contains("\" unknown");
    int line = -1;
    int column = 0;
    if (!places.Find(part, location, &line, &column) && !places.Find(part, NAME, &line, &column))
      places.FindImport(part, element, &line, &column);
    AddError(line, column, line >= 0 ? message : fmt::format("{}: {}", cited(element), message));
  }
  void check(bool has_succeeded) const {
    if (first_ || !has_succeeded) throw first_.value_or(Fault{"this is not a valid .proto file"});
  }

  void clear() { first_.reset(); }

  pb::compiler::SourceLocationTable places;
  bool has_unknown_option = false;  // as the first error

 private:
  std::optional<Fault> first_;
};

const pb::FileDescriptor* library_file(const std::string& path) {
  return path.starts_with("google/protobuf/") ? pb::DescriptorPool::generated_pool()->FindFileByName(path)
                                              : nullptr;
}

struct LinkedProto {
  const pb::FileDescriptor* file = nullptr;
  bool is_text = false;
  std::set<std::string> declared_entries =
      {};  // the full names of the entries of maps that a text spells out
  std::map<std::string, Place> option_places = {};  // of the first use of each option's name
};

// The parser leaves each written option uninterpreted, and sets map_entry itself for `map<>`.
void find_declared_entries(const pb::DescriptorProto& message, const std::string& scope, LinkedProto& into) {
  const std::string name = scope + message.name();
  if (!message.options().map_entry() && is_map_entry(message)) into.declared_entries.insert(name);
  for (const pb::DescriptorProto& nested : message.nested_type())
    find_declared_entries(nested, name + '.', into);
}

class ProtoLinker {
 public:
  explicit ProtoLinker(pb::DescriptorPool& pool) : pool_(pool) {}

  LinkedProto add(const std::string& path, std::string_view text) {
    text = bare_text(text);
    ProtoErrors errors;
    pb::FileDescriptorProto file;
    const bool is_text = !read_descriptor(text, file);
    if (is_text) {
      check_no_escapes(text);
      read_text(with_escaped_packages(text), file, errors);
    }
    file.set_name(path);
    file.clear_source_code_info();
    bounds_.check_file(file, is_text);
    escape_names(file);
    for (const std::string& imported : file.dependency()) {
      if (provide(imported)) continue;
      Place place;
      errors.places.FindImport(&file, imported, &place.line, &place.column);
      throw Fault{fmt::format("the import {} is unknown; no file is read, so add a reference of that name",
                              cited(imported)),
                  {place.line + 1, place.column + 1}};
    }
    // Most pools need no descriptor.proto, and some bring their own under another path.
    if (file.package() != "google.protobuf" &&
        pool_.FindMessageTypeByName("google.protobuf.FileOptions") == nullptr &&
        may_have_newer_options(text, file))
      provide("google/protobuf/descriptor.proto");
    LinkedProto linked{pool_.BuildFileCollectingErrors(file, &errors), is_text};
    if (errors.has_unknown_option) {
      // The library then keeps unknown options as they are written. It also invents unknown types, which the printer refuses.
      pool_.AllowUnknownDependencies();
      errors.clear();
      linked.file = pool_.BuildFileCollectingErrors(file, &errors);
      for_each_written_option(file, [&](const pb::UninterpretedOption& option) {
        Place place;
        errors.places.Find(&option, ProtoErrors::OPTION_NAME, &place.line, &place.column);
        linked.option_places.emplace(written_name_of(option), Place{place.line + 1, place.column + 1});
      });
    }
    errors.check(linked.file != nullptr);
    for (const pb::DescriptorProto& message : file.message_type())
      find_declared_entries(message, file.package().empty() ? "" : file.package() + '.', linked);
    return linked;
  }

 private:
  // No .proto file is valid base64, since each statement has a ';' or a brace.
  bool read_descriptor(std::string_view text, pb::FileDescriptorProto& file) {
    const auto bytes = sasl::from_base64(text.substr(0, text.find_last_not_of(" \r\n") + 1));
    if (!bytes) return false;
    bounds_.check_descriptor(*bytes);
    check_no_escapes(*bytes);
    if (!file.ParseFromString(*bytes) ||
        (!file.has_name() && file.message_type().empty() && file.enum_type().empty()))
      throw Fault{"this is neither a .proto file nor a FileDescriptorProto in base64", {1, 1}};
    if (file.syntax() == "editions")
      throw Fault{"Protobuf editions are not supported; use the syntax proto2 or proto3"};
    return true;
  }

  void read_text(std::string_view text, pb::FileDescriptorProto& file, ProtoErrors& errors) {
    const auto with_tokens = [&](const auto& read) {
      pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
      pb::io::Tokenizer tokens(&input, &errors);
      errors.check(read(tokens));
    };
    with_tokens([&](pb::io::Tokenizer& tokens) {
      bounds_.check_tokens(tokens);
      return true;
    });
    pb::compiler::Parser parser;
    parser.RecordErrorsTo(&errors);
    parser.RecordSourceLocationsTo(&errors.places);
    with_tokens([&](pb::io::Tokenizer& tokens) { return parser.Parse(&tokens, &file); });
    // Kafka Connect writes these options without their import.
    const auto is_meta = [](const std::string& path) { return path.ends_with("confluent/meta.proto"); };
    bool uses_meta = false;
    if (text.contains("(confluent."))
      with_tokens([&](pb::io::Tokenizer& tokens) {
        while (tokens.Next())
          uses_meta |= tokens.previous().text == "(" && tokens.current().text == "confluent";
        return true;
      });
    if (uses_meta && std::ranges::none_of(file.dependency(), is_meta))
      file.add_dependency("confluent/meta.proto");
  }

  bool provide(const std::string& path) {
    if (pool_.FindFileByName(path) != nullptr) return true;
    const pb::FileDescriptor* known = library_file(path);
    if (known == nullptr) {
      const auto text = built_in_proto(path);
      if (text) in_reference(path, [&] { add(path, *text); });
      return text.has_value();
    }
    pb::FileDescriptorProto file;
    known->CopyTo(&file);
    if (known == pb::FileOptions::descriptor()->file()) add_newer_options(file);
    for (const std::string& imported : file.dependency()) provide(imported);
    ProtoErrors errors;
    errors.check(pool_.BuildFileCollectingErrors(file, &errors) != nullptr);
    return true;
  }

  pb::DescriptorPool& pool_;
  ProtoBounds bounds_;
};

void note_unknown_options(LinkedProto& linked, Flaws& flaws) {
  if (flaws.are_ignored()) return;
  pb::FileDescriptorProto file;
  linked.file->CopyTo(&file);
  for_each_written_option(file, [&](const pb::UninterpretedOption& option) {
    const std::string name = written_name_of(option);
    flaws.note(linked.option_places[name],
               fmt::format("the option {} is unknown; import the file that declares it", cited(name)));
  });
}

}  // namespace

ProtoSchema::ProtoSchema(const Source& source, Flaws& flaws, bool was_descriptor) {
  // The library would write its remarks on users' input to standard error.
  [[maybe_unused]] static pb::LogHandler* const kReplaced = pb::SetLogHandler(nullptr);
  ProtoLinker linker(pool_);
  std::map<std::string_view, std::string> texts;
  Allowance bytes(kSourceBytesMax, "bytes of a schema with its references");
  for (const Referenced& one : source.references) {
    if (library_file(one.name) != nullptr || pool_.FindFileByName(one.name) != nullptr) continue;
    in_reference(one.name, [&] {
      const pb::FileDescriptor* file = linker.add(one.name, one.text).file;
      if (!built_in_proto(one.name))
        bytes.spend(texts.emplace(one.name, print(*file, ProtoStyle::kKey)).first->second.size());
    });
  }
  LinkedProto linked = linker.add("default", source.text);
  note_unknown_options(linked, flaws);
  file_ = linked.file;
  is_descriptor_ = was_descriptor || !linked.is_text;
  for (int i = 0; i < file_->message_type_count(); ++i)
    find_implied(*file_->message_type(i), linked.declared_entries);
  has_descriptor_note_ = declares_entries_ && (is_descriptor_ || source.text.ends_with(kDescriptorNote));
  const std::string_view note = has_descriptor_note_ ? kDescriptorNote : "";
  canonical_ = print(*file_, ProtoStyle::kCanonical).append(note);
  normalized_ = print(*file_, ProtoStyle::kNormalized).append(note);
  folded_ = declares_entries_ && !is_descriptor_ ? print(*file_, ProtoStyle::kFolded) : normalized_;
  key_ = print(*file_, ProtoStyle::kKey);
  for (const auto& [name, text] : texts) key_.append(name).append(text);
}

std::string ProtoSchema::serialized() const {
  pb::FileDescriptorProto file;
  file_->CopyTo(&file);
  file_->CopyJsonNameTo(&file);
  unescape_names(file);
  return sasl::to_base64(file.SerializeAsString());
}

}  // namespace kontiki::schema

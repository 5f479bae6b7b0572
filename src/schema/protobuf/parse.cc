#include "base/printable.h"
#include "sasl/crypto.h"
#include "schema/protobuf/bounds.h"
#include "schema/protobuf/built_in.h"
#include "schema/protobuf/newer_options.h"
#include "schema/protobuf/proto_schema.h"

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
    int line = -1;
    int column = 0;
    if (!places.Find(part, location, &line, &column) && !places.Find(part, NAME, &line, &column))
      places.FindImport(part, element, &line, &column);
    AddError(line, column, line >= 0 ? message : fmt::format("{}: {}", cited(element), message));
  }
  void check(bool has_succeeded) const {
    if (first_ || !has_succeeded) throw first_.value_or(Fault{"this is not a valid .proto file"});
  }

  pb::compiler::SourceLocationTable places;

 private:
  std::optional<Fault> first_;
};

const pb::FileDescriptor* library_file(const std::string& path) {
  return path.starts_with("google/protobuf/") ? pb::DescriptorPool::generated_pool()->FindFileByName(path)
                                              : nullptr;
}

class ProtoLinker {
 public:
  explicit ProtoLinker(pb::DescriptorPool& pool) : pool_(pool) {}

  const pb::FileDescriptor* add(const std::string& path, std::string_view text) {
    text = bare_text(text);
    ProtoErrors errors;
    pb::FileDescriptorProto file;
    const bool is_text = !read_descriptor(text, file);
    if (is_text) read_text(text, file, errors);
    file.set_name(path);
    file.clear_source_code_info();
    bounds_.check_file(file, is_text);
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
    const pb::FileDescriptor* linked = pool_.BuildFileCollectingErrors(file, &errors);
    errors.check(linked != nullptr);
    return linked;
  }

 private:
  // No .proto file is valid base64, since each statement has a ';' or a brace.
  bool read_descriptor(std::string_view text, pb::FileDescriptorProto& file) {
    const auto bytes = sasl::from_base64(text.substr(0, text.find_last_not_of(" \r\n") + 1));
    if (!bytes) return false;
    bounds_.check_descriptor(*bytes);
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

}  // namespace

ProtoSchema::ProtoSchema(const Source& source) {
  // The library would write its remarks on users' input to standard error.
  [[maybe_unused]] static pb::LogHandler* const kReplaced = pb::SetLogHandler(nullptr);
  ProtoLinker linker(pool_);
  std::map<std::string_view, std::string> texts;
  Allowance bytes(kSourceBytesMax, "bytes of a schema with its references");
  for (const Referenced& one : source.references) {
    if (library_file(one.name) != nullptr || pool_.FindFileByName(one.name) != nullptr) continue;
    in_reference(one.name, [&] {
      const pb::FileDescriptor* file = linker.add(one.name, one.text);
      if (!built_in_proto(one.name))
        bytes.spend(texts.emplace(one.name, print(*file, true)).first->second.size());
    });
  }
  for (const auto& [name, text] : texts) referenced_.append(name).append(text);
  file_ = linker.add("default", source.text);
  canonical_ = print(*file_, false);
  normalized_ = print(*file_, true);
}

std::string ProtoSchema::serialized() const {
  pb::FileDescriptorProto file;
  file_->CopyTo(&file);
  file_->CopyJsonNameTo(&file);
  return sasl::to_base64(file.SerializeAsString());
}

}  // namespace kontiki::schema

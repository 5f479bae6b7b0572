// The bytes of the registry and of its command. Format: docs/format/metadata-snapshot.md.
#include "base/fields.h"
#include "metadata/schemas/handles.h"
#include "metadata/schemas/registry.h"

namespace kontiki::metadata {
namespace {

struct RegistryFields {
  void fields(auto& io, Is<SchemaReference> auto& self) const { io(self.name, self.subject, self.version); }
  void fields(auto& io, Is<StoredSchema> auto& self) const {
    io(self.id, self.guid, self.type, self.packed, self.references);
  }
  void fields(auto& io, Is<SchemaSettings> auto& self) const {
    io(self.level, self.policy, self.normalize, self.mode);
  }
  void fields(auto& io, Is<SchemaVersion> auto& self) const {
    io(self.subject, self.version, self.id, self.is_deleted);
  }
  void fields(auto& io, Is<SubjectHead> auto& self) const {
    io(self.subject, self.settings, self.last_version);
  }
  void fields(auto& io, Is<SchemaPage> auto& self) const {
    io(self.subjects, self.versions, self.schemas, self.highest_id);
  }
  void fields(auto& io, Is<SchemaChange> auto& self) const {
    io(self.action, self.subject, self.revision, self.version, self.is_forced, self.schema, self.settings,
       self.page, self.mirror);
    io.require(self.action >= SchemaChange::kRegister && self.action <= SchemaChange::kImport);
  }
  void fields(auto& io, Is<Registry::Version> auto& self) const { io(self.id, self.is_deleted); }
  void fields(auto& io, Is<Registry::Subject> auto& self) const {
    io(self.settings, self.last_version, self.revision, self.versions);
  }
};

}  // namespace

void ChangeSchemas::write(ByteWriter& out) const {
  write_fields(out, RegistryFields{}, *change);
}

bool ChangeSchemas::read(ByteReader& in) {
  const auto filled = std::make_shared<SchemaChange>();
  change = filled;
  return read_fields(in, RegistryFields{}, *filled);
}

void Registry::write(ByteWriter& out) const {
  FieldWriter writer(out, RegistryFields{});
  writer(revision_, highest_id_, followed_, opted_out_, subjects_);
  writer.keyed(schemas_, &StoredSchema::id);
}

bool Registry::read(ByteReader& in) {
  FieldReader reader(in, RegistryFields{});
  reader(revision_, highest_id_, followed_, opted_out_, subjects_);
  reader.keyed(schemas_, &StoredSchema::id);
  for (const auto& [name, its] : subjects_) {
    bytes_ += kSchemaItemBytes + name.size();
    reader.require(its.revision > 0 && its.revision <= revision_ && its.last_version >= 0 &&
                   check_form(its.settings));
    for (const auto& [number, one] : its.versions) {
      reader.require(!name.empty() && number >= 1 && number <= its.last_version && schemas_.contains(one.id));
      index({name, number}, one.id);
    }
  }
  for (const auto& [id, one] : schemas_) {
    reader.require(id >= 0 && id <= highest_id_ && places_.contains(id));
    index(one);
  }
  return in.ok() && revision_ >= 0 && highest_id_ >= 0 && bytes_ <= kSchemasBytesMax;
}

}  // namespace kontiki::metadata

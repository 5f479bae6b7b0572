// The handles, and the part of Cluster that uses them.
#include "metadata/schemas/handles.h"

#include "metadata/cluster.h"
#include "metadata/replay_levels.h"
#include "metadata/schemas/registry.h"
#include "model/era.h"

namespace kontiki::metadata {

bool ChangeSchemas::operator==(const ChangeSchemas& other) const {
  return *change == *other.change;
}

HeldRegistry::HeldRegistry() = default;
HeldRegistry::HeldRegistry(const HeldRegistry& other)
    : registry_(other.registry_ ? std::make_unique<Registry>(*other.registry_) : nullptr) {}
HeldRegistry::HeldRegistry(HeldRegistry&& other) noexcept = default;
HeldRegistry& HeldRegistry::operator=(HeldRegistry&& other) noexcept = default;
HeldRegistry::~HeldRegistry() = default;

HeldRegistry& HeldRegistry::operator=(const HeldRegistry& other) {
  if (this != &other) *this = HeldRegistry(other);
  return *this;
}

const Registry& HeldRegistry::get() const {
  static const Registry kBlank;
  return registry_ ? *registry_ : kBlank;
}

Registry& HeldRegistry::edit() {
  if (!registry_) registry_ = std::make_unique<Registry>();
  return *registry_;
}

bool HeldRegistry::operator==(const HeldRegistry& other) const {
  return get() == other.get();
}

// The proposer asks the registry for the reason of a refusal.
Error Cluster::check_command(const ChangeSchemas& command) const {
  if (level_ < kLevelOfSchemas) return Error::kInvalidRequest;
  if (!command.change->mirror.is_zero()) {
    const Mirror* copier = mirror(command.change->mirror);
    if (copier == nullptr) return Error::kUnknownMirror;
    if (copier->phase == MirrorPhase::kPromoted) return Error::kPromoted;
  }
  return registry().check(*command.change, level_) ? Error::kNone : Error::kNotAsExpected;
}

void Cluster::execute(const ChangeSchemas& command, ApplyResult&) {
  registry_.edit().apply(*command.change);
}

void Cluster::tell_registry(const ChangeMirror& command) {
  using enum ChangeMirror::Step;
  if (level_ < kLevelOfSchemas) return;
  const Mirror* known = mirror(command.id);
  if (command.step == kDelete && registry().follows(command.id)) registry_.edit().skip_ids();
  if (command.step == kDelete) return registry_.edit().forget_mirror(command.id);
  if (known != nullptr && (known->phase == MirrorPhase::kPromoted || command.step == kCreate)) return;
  if (command.copies_schemas) registry_.edit().set_copying(command.id, *command.copies_schemas);
  // After a promotion of some topics, the source still gives the ids.
  if (!registry().is_copied_by(command.id) || !command.only.empty()) return;
  const std::int32_t further = level_ >= kLevelOfSkippedNumbers ? place_in_era(kTermOfPromotion) : 0;
  if (command.step == kForcePromotion) registry_.edit().skip_ids(further);
  if (command.step == kForcePromotion && level_ >= kLevelOfSkippedNumbers && registry().follows(command.id))
    registry_.edit().skip_versions(further);
  if (command.step == kForcePromotion || command.step == kFinishPromotion)
    registry_.edit().forget_mirror(command.id);
}

}  // namespace kontiki::metadata

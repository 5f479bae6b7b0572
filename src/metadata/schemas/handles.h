// The registry and its command as Cluster and Command hold them. Most files include those two, and need not read the
// registry's headers. Values.
#pragma once

#include "base/bytes_io.h"

#include <memory>

namespace kontiki {
struct SchemaChange;
}

namespace kontiki::metadata {

class Registry;

struct ChangeSchemas {
  std::shared_ptr<const SchemaChange> change = {};  // null only before read()

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);
  bool operator==(const ChangeSchemas& other) const;
};

// It takes no memory before the first change.
class HeldRegistry {
 public:
  HeldRegistry();
  HeldRegistry(const HeldRegistry& other);
  HeldRegistry(HeldRegistry&& other) noexcept;
  HeldRegistry& operator=(const HeldRegistry& other);
  HeldRegistry& operator=(HeldRegistry&& other) noexcept;
  ~HeldRegistry();

  const Registry& get() const;
  Registry& edit();
  bool operator==(const HeldRegistry& other) const;

 private:
  std::unique_ptr<Registry> registry_;
};

}  // namespace kontiki::metadata

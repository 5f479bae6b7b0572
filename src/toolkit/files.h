// Files that commands read and write. Each is owned by one command.
#pragma once

#include "toolkit/shared.h"

#include <cstdio>
#include <memory>
#include <string>
#include <string_view>

namespace kontiki::toolkit {

struct FileCloser {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using OpenFile = std::unique_ptr<std::FILE, FileCloser>;

Outcome<OpenFile> open_input(const std::string& path);

// A new file that only its owner may read. It gets its name in finish(), once all of it is on disk.
class NewFile {
 public:
  // Also creates the folders above it.
  static Outcome<NewFile> create(const std::string& path);
  // Appends to a file that was finished before. That one has its name all the time.
  static Outcome<NewFile> extend(const std::string& path);
  Outcome<void> write(std::string_view bytes);
  Outcome<void> finish();

 private:
  struct Remover {
    void operator()(std::string* path) const;
  };

  std::string path_;
  // The temporary name, until finish() has replaced it. A file that keeps it is deleted with this object.
  std::unique_ptr<std::string, Remover> partial_path_;
  OpenFile file_;
};

// Replaces the file as a whole, or not at all.
Outcome<void> write_file(const std::string& path, std::string_view bytes);

}  // namespace kontiki::toolkit

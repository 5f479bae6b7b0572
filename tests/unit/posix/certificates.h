// Certificates: authorities and what they sign, as files in a folder of their own, made by the program
// openssl.
#pragma once

#include "posix/tls/tls_context.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

namespace kontiki::posix {

class Certificates {
 public:
  Certificates() {
    std::string name = (std::filesystem::temp_directory_path() / "kontiki-tls-XXXXXX").string();
    EXPECT_NE(::mkdtemp(name.data()), nullptr);
    folder_ = name;
  }
  ~Certificates() { std::filesystem::remove_all(folder_); }
  Certificates(const Certificates&) = delete;
  Certificates& operator=(const Certificates&) = delete;

  std::string file(const std::string& name) const { return folder_ + "/" + name + ".pem"; }
  std::string key(const std::string& name) const { return folder_ + "/" + name + ".key"; }

  void make_authority(const std::string& name) const {
    run("req -x509 " + new_key(name) + " -out " + file(name) + " -days 30 -subj /CN=" + name);
  }
  // One that `above` has signed.
  void make_authority(const std::string& name, const std::string& above) const {
    std::ofstream(folder_ + "/extensions") << "basicConstraints=critical,CA:TRUE\n";
    make(name, above, 30, " -extfile " + folder_ + "/extensions");
  }
  void make(const std::string& name, const std::string& authority, int days = 30,
            const std::string& more = "") const {
    run("req " + new_key(name) + " -out " + folder_ + "/csr -subj /CN=" + name);
    run("x509 -req -in " + folder_ + "/csr -CA " + file(authority) + " -CAkey " + key(authority) +
        " -CAcreateserial -days " + std::to_string(days) + " -out " + file(name) + more);
  }
  // A file with the certificates of both.
  void join(const std::string& name, const std::string& one, const std::string& other) const {
    std::ofstream(file(name)) << std::ifstream(file(one)).rdbuf() << std::ifstream(file(other)).rdbuf();
  }
  TlsFiles of(const std::string& name, const std::string& trusted = "") const {
    return {.certificate = file(name), .key = key(name), .authorities = trusted.empty() ? "" : file(trusted)};
  }

 private:
  std::string new_key(const std::string& name) const {
    return "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout " + key(name);
  }
  static void run(const std::string& arguments) {
    ASSERT_EQ(std::system(("openssl " + arguments + " 2>/dev/null").c_str()), 0) << arguments;
  }
  std::string folder_;
};

}  // namespace kontiki::posix

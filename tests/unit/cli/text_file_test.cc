// What people save and type means the same, whatever their editor, system and shell make of it.
#include "cli/text_file.h"

#include "cli/whole_number.h"

#include <CLI/CLI.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <unistd.h>

namespace kontiki::cli {
namespace {

using ::testing::HasSubstr;
using namespace std::string_view_literals;

class TextFile : public ::testing::Test {
 protected:
  TextFile() { std::filesystem::create_directory(folder_); }
  ~TextFile() override { std::filesystem::remove_all(folder_); }

  std::string read(std::string_view bytes) {
    std::ofstream(folder_ / "file", std::ios::binary) << bytes;
    return read_text(folder_ / "file", "it").value_or("an error");
  }

  const std::filesystem::path folder_ =
      std::filesystem::temp_directory_path() / ("kontiki-text-" + std::to_string(::getpid()));
};

TEST_F(TextFile, IsTheSameFromEveryEditor) {
  for (const std::string_view bytes : {"a=\xc3\xa9\nb\n"sv, "a=\xc3\xa9\r\nb\r\n"sv, "a=\xc3\xa9\rb\r"sv,
                                       "\xef\xbb\xbf"
                                       "a=\xc3\xa9\r\nb\n"sv,
                                       "\xff\xfe"
                                       "a\0=\0\xe9\0\n\0b\0\n\0"sv,
                                       "\xfe\xff\0a\0=\0\xe9\0\r\0\n\0b\0\n"sv})
    EXPECT_EQ(read(bytes), "a=\xc3\xa9\nb\n");
  EXPECT_EQ(read("a\rb\n"), "a\rb\n") << "within a line it is a byte like others";
  EXPECT_EQ(read(""), "");
}

TEST_F(TextFile, InUtf16IsReadWholeOrNotAtAll) {
  EXPECT_EQ(read("\xff\xfe\x3d\xd8\x00\xde"sv), "\xf0\x9f\x98\x80");
  EXPECT_EQ(read("\xfe\xff\xd8\x3d\xde\x00"sv), "\xf0\x9f\x98\x80");
  EXPECT_EQ(read("\xff\xfe"), "");
  for (const std::string_view damaged :
       {"\xff\xfex\0y"sv, "\xff\xfex\0\x3d\xd8"sv, "\xfe\xff\xd8\x3d\0x"sv, "\xfe\xff\xde\x00"sv}) {
    EXPECT_EQ(read(damaged), "an error");
    EXPECT_EQ(read_text(folder_ / "file", "the users").error_or(""),
              "is damaged or incomplete UTF-16; save the users again as UTF-8");
  }
}

TEST_F(TextFile, ThatCannotBeReadIsTold) {
  EXPECT_THAT(read_text(folder_, "the users").error(), HasSubstr("is a folder, not the users"));
  EXPECT_THAT(read_text(folder_ / "none", "the users").error(),
              HasSubstr("cannot read the users; does the file"));
}

TEST_F(TextFile, PathsBeginInTheHomeFolderUnlessThereIsAnotherOfThatName) {
  ::setenv("HOME", "/ann", 1);
  EXPECT_EQ(path_of("~/kontiki"), "/ann/kontiki");
  EXPECT_EQ(path_of("~"), "/ann");
  EXPECT_EQ(path_of("data/~"), "data/~");
  EXPECT_THAT(path_of("~bob/kontiki").error(), HasSubstr("must be a whole path"));
  const auto before = std::filesystem::current_path();
  std::filesystem::current_path(folder_);
  std::filesystem::create_directories("~/kontiki");
  EXPECT_EQ(path_of("~/kontiki"), "~/kontiki") << "data of a broker that took it by its letters";
  std::filesystem::current_path(before);
}

std::string parse(const char* word, std::int64_t& number) {
  CLI::App app;
  whole_number(app.add_option("-n", number), 1, 5000);
  const char* words[] = {"kontiki", "-n", word};
  try {
    app.parse(3, words);
  } catch (const CLI::ParseError& error) {
    return error.what();
  }
  return {};
}

TEST(WholeNumber, IsDecimalAndInItsRange) {
  std::int64_t number = 0;
  EXPECT_EQ(parse("010", number), "");
  EXPECT_EQ(number, 10);
  EXPECT_EQ(parse("+0099", number), "");
  EXPECT_EQ(number, 99);
  for (const char* wrong : {"0", "5001", "1.5", "0x10", "1e3", "1,000", "ten", "99999999999999999999"})
    EXPECT_THAT(parse(wrong, number),
                HasSubstr("must be a whole number from 1 to 5000, not '" + std::string(wrong)));
}

}  // namespace
}  // namespace kontiki::cli

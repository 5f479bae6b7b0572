"""`make check` refuses a folder of src/ with more than 70 files."""
import unittest

import check_layers
import house_test


class FolderSizeTest(house_test.TreeTest):
    def setUp(self):
        super().setUp()
        self.write("tools/layers.txt", "kafka:\nconsole:\n")

    def fill(self, folder, count, suffix=".h"):
        for number in range(count):
            self.write(f"src/{folder}/file_{number}{suffix}", "")

    def test_one_file_too_many_is_refused(self):
        self.fill("kafka/codecs", 70)
        self.expect(check_layers.check(self.root))
        self.write("src/kafka/codecs/more.cc", "")
        self.expect(check_layers.check(self.root), "src/kafka/codecs: has 71 files, at most 70")

    def test_files_of_any_kind_count(self):
        self.fill("console", 71, ".js")
        self.expect(check_layers.check(self.root), "src/console: has 71 files")

    def test_an_inner_folder_counts_by_itself(self):
        self.fill("kafka", 70)
        self.fill("kafka/codecs", 70)
        self.expect(check_layers.check(self.root))

    def test_only_the_messages_of_kafka_may_be_more(self):
        self.fill("kafka/messages", 71)
        self.fill("console/messages", 71)
        self.expect(check_layers.check(self.root), "src/console/messages: has 71 files")


if __name__ == "__main__":
    unittest.main()

"""Messages arrive whole with each codec of a producer or a topic, also from a batch that is larger unpacked than an
answer may be."""
import unittest

from _table import Column


class Compression(Column):
    def cell(self, way):
        way.create()
        for codec in "gzip", "snappy", "lz4", "zstd":
            way.feed(self.admin.producer(compression_type=codec, linger_ms=100), way.records(codec, 20, padding=1000))
        large = [{**one, "partition": 0} for one in way.records("large", 44, padding=100_000)]
        way.feed(self.admin.producer(compression_type="zstd", linger_ms=1000, batch_size=10 << 20,
                                     message_max_bytes=10 << 20), large)
        way.finish()
        for topic in way.topics:
            self.admin.do(f"topic alter {topic} --set compression.type=lz4")
        way.write(way.records("by-topic", 20, padding=1000))
        way.verify()

    def test_all_codecs(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()

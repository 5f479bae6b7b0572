"""Kafka Streams counts exactly once, although an instance and a broker are killed."""
import unittest

from _programs import OnKafka, ProgramTest, compiled, version
from kafka import class_path

KINDS = {"apple": "fruit", "pear": "fruit", "leek": "vegetable"}
WORDS = list(KINDS) * 200  # written at a time


class Streams(ProgramTest):
    def test_each_word_counts_once(self):
        self.paste("Kafka Streams")
        self.send("kinds", *({"key": word, "value": kind} for word, kind in KINDS.items()))
        for name in ("first", "second"):
            self.start(name, *compiled("Streams", class_path(version("Kafka Streams"))), f"stores-{name}")
        self.write("words", WORDS)
        self.wait_for_values("counts", len(WORDS))
        self.write("words", WORDS)
        self.kill("first")
        self.wait_for_values("counts", 2 * len(WORDS))
        self.write("words", WORDS)
        self.kill_leader("counts")
        self.wait_for_values("counts", 3 * len(WORDS))
        found = {}
        for one in self.records("counts"):
            found.setdefault(one["key"], []).append(int(one["value"]))
        written = [KINDS[word] for word in 3 * WORDS]
        self.assertEqual(found, {kind: list(range(1, written.count(kind) + 1)) for kind in set(written)})


class StreamsOnKafka(OnKafka, Streams):
    pass


if __name__ == "__main__":
    unittest.main()

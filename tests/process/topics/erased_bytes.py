"""No file of the data folder has the bytes of a message whose time is over. See docs/learn/guarantees.md."""
import time
import unittest

from kafka.record.util import calc_crc32c

from _cluster import wait_until
from _commands import CommandTest

# The brokers have three minutes to notice an expired message. A restart shortens that.
SLOW_SECONDS = 200
PLACES = ("visits", "users", "jobs", "letters", "results", "errors", "deleted")


class ErasedBytes(CommandTest):
    def restart(self, broker):
        """Retention trusts the time in the file `clock` at once (docs/format/age.md)."""
        broker.kill()
        known = b"KTCK\1\0" + int(time.time() * 1000).to_bytes(8, "little")
        (broker.data / "clock").write_bytes(known + calc_crc32c(known).to_bytes(4, "little"))
        broker.start()
        broker.wait_ready()

    @staticmethod
    def secrets_in(broker):
        found = set()
        for path in broker.files():
            try:
                content = path.read_bytes()
            except FileNotFoundError:
                return {"a file has moved"}
            found.update(place for place in PLACES if f"secret of {place}".encode() in content)
        return found

    def work(self, queue, *words):
        self.do(f"queue work {queue} --exit-at-end", *words)

    def test_every_kind_of_message(self):
        broker = self.one_broker("--shards", "1", "--erase-within", "4s")
        self.use(broker)
        self.do("topic create visits --set retention.ms=1s")
        self.do("topic create users --set cleanup.policy=compact --set max.compaction.lag.ms=1s")
        self.do("topic create deleted")
        self.do("topic create photos")
        self.do("queue create jobs --keep 1s --results 1s")
        self.do("queue create letters --keep 1s --tries 1")
        self.do("topic alter dlq.letters --yes --set retention.unfinished=false --set retention.ms=1s")
        photos = [f"{number:04}" * 25_000 for number in range(40)]
        self.do("produce photos", stdin="\n".join(photos[:20]))
        for place in ("visits", "jobs", "letters", "deleted"):
            self.do(f"produce {place}", stdin=f"secret of {place}\n")
        self.send("users", {"key": "ada", "value": "secret of users"}, {"key": "ada", "value": None})
        self.work("jobs", "--result", "--exec", "echo secret of results")
        self.work("letters", "--exec", "echo secret of errors >&2; false")
        wait_until("the letter is there", lambda: self.values("dlq.letters"))
        self.do("produce photos", stdin="\n".join(photos[20:]))
        self.assertEqual(self.secrets_in(broker), set(PLACES))
        self.do("topic delete deleted --yes")

        self.restart(broker)
        wait_until("only the error may be left", lambda: self.secrets_in(broker) <= {"errors"}, SLOW_SECONDS)
        self.restart(broker)
        wait_until("no file has a secret", lambda: not self.secrets_in(broker), SLOW_SECONDS, 0.5)
        self.assertIn(".kept", {path.suffix for path in broker.files()})
        self.restart(broker)
        self.assertEqual(sorted(self.values("photos")), photos)

    def test_the_files_of_a_recovery(self):
        broker = self.one_broker()
        aside = broker.data / "recovered" / "one" / "shard-0"
        aside.mkdir(parents=True)
        (aside / "remains.wal").write_text("secret of visits")
        self.restart(broker)
        wait_until("the broker has seen them", lambda: list(broker.data.glob("recovered/one.seen-*")))
        self.restart(broker)
        self.assertEqual(self.secrets_in(broker), {"visits"})
        broker.options = (*broker.options, "--keep-recovered", "1ms")
        self.restart(broker)
        wait_until("they are gone", lambda: not self.secrets_in(broker), SLOW_SECONDS)


if __name__ == "__main__":
    unittest.main()

"""A base for tests of tiered topics. The topic is called t, and the test keeps a ledger of its messages."""
import json
import struct
from contextlib import closing

from _bucket import BucketTest, error
from _cluster import HANG_SECONDS, Brokers, wait_until
from _login_wire import Wire, compact, numbers, text
from _metrics import series

TIER = "s3://safe/tier"
WITH_BUCKET = ("--bucket", TIER, "--bucket-upload-every", "1s", "--bucket-object-size", "256KiB")
SMALL = ("--shards", "1", "--offsets.topic.num.partitions", "1")
TIERED = "--set remote.storage.enable=true --set local.retention.bytes=1 --set segment.bytes=1MiB"
STORAGE_ERROR = 56
LOCAL_START = -4
# Local retention lets new records rest for up to two minutes.
REST_SECONDS = 180


def away(_request, _serve):
    return error(503, "ServiceUnavailable")


class TierTest(BucketTest):
    def setUp(self):
        super().setUp()
        self.ledger = []

    def begin(self, count=1, options=WITH_BUCKET):
        """Goes on with a new cluster."""
        first = len(self.brokers) + 1
        self.nodes = list(self.use(*self.cluster(*range(first, first + count), options=(*SMALL, *options))))
        return self.nodes

    def create(self, flags="", topic="t"):
        self.do(f"topic create {topic} -p 1 {TIERED} {flags}")

    def lose_cluster(self):
        for broker in self.nodes:
            broker.kill()

    def launch(self, *brokers):
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready(HANG_SECONDS)

    def eventually(self, what, condition, seconds=HANG_SECONDS):
        return wait_until(what, condition, seconds, 0.1)

    def write(self, count=1200, size=1000):
        """The batches are small, so that these messages fill several objects."""
        values = [f"{number}:".ljust(size, "x") for number in range(len(self.ledger), len(self.ledger) + count)]
        self.kcat(self.at[1], "-P", "-t", "t", "-p", "0", "-X", "batch.size=50000", "-X", "enable.idempotence=true",
                  stdin="".join(value + "\n" for value in values).encode())
        self.ledger += values

    def read(self, *words, topic="t", partition=0):
        """Returns offsets and values, as librdkafka reads them. A reset of its offset fails the test."""
        out = self.kcat(self.at[1], "-C", "-t", topic, "-p", str(partition), "-e", "-f", "%o %s\n",
                        "-X", "auto.offset.reset=error", *(words or ("-o", "beginning")))
        return [(int(line.split()[0]), line.split()[1]) for line in out.decode().splitlines()]

    def assert_same(self, found, wanted):
        """A failure shows only the beginning of each value."""
        self.assertEqual([str(one)[:30] for one in found], [str(one)[:30] for one in wanted])
        self.assertTrue(found == wanted)

    def assert_whole(self):
        self.assert_same([value for _, value in self.read()], self.ledger)

    def objects(self, topic="t"):
        return sorted(name for name in list(self.bucket.objects) if name.startswith(f"tier/{topic}."))

    @staticmethod
    def offsets_of(name):
        first, end = name.rpartition("/")[2].split("-")[:2]
        return int(first), int(end)

    def await_upload(self, topic="t"):
        self.eventually("all messages are uploaded",
                        lambda: all(one.get("upload_lag_messages") == 0 for one in self.describe(self.nodes, topic)))

    def running(self):
        return [broker for broker in self.nodes if broker.process]

    def local_start(self):
        request = numbers("ib", -1, 0) + b"\2" + compact("t") + b"\2" + numbers("iiq", 0, -1, LOCAL_START) + b"\0\0"
        with closing(Wire(self.leader_of(self.running(), "t"))) as wire:
            return struct.unpack_from(">ihqq", wire.call(2, 8, request, flexible=True), 9)[3]

    def offload(self, least_bytes=900_000):
        """Waits until only the bucket has the oldest messages. A restart shortens their rest."""
        self.await_upload()
        self.lose_cluster()
        self.launch(*self.nodes)

        # Local retention takes a segment's size at once, and may leave less than that.
        def has_left_the_disks():
            sizes = [series([broker], "kontiki_topic_size_bytes").get('topic="t"', 0) for broker in self.nodes]
            return self.local_start() > 0 and max(sizes) < sum(map(len, self.ledger)) - least_bytes
        self.eventually("the disks lack the old messages", has_left_the_disks, REST_SECONDS)

    def begin_offloaded(self, count=3, *options):
        self.begin(count, (*WITH_BUCKET, *options))
        self.create(f"-r {count}")
        self.write()
        self.offload()

    def assert_restorable(self, left_out=()):
        self.await_upload()
        had = sorted([*self.read(), *left_out])
        self.lose_cluster()
        self.begin(options=())
        self.do(f"restore --bucket {TIER}")
        self.assert_same(self.read(), had)

    def fetch_error(self, offset):
        request = numbers("iiiibi", -1, 100, 1, 1 << 20, 0, 1) + text("t") + numbers("iiqqi", 1, 0, offset, -1, 1 << 20)
        with closing(Wire(self.leader_of(self.running(), "t"))) as wire:
            return struct.unpack_from(">h", wire.call(1, 6, request), 19)[0]

    def findings(self):
        """Returns their texts by kind."""
        out = Brokers.try_kontiki("cluster", "health", "--json", *self.at)[1]
        return {one["kind"]: json.dumps(one) for one in json.loads(out or "{}").get("findings", [])}

    def health_text(self):
        return Brokers.try_kontiki("cluster", "health", *self.at)[1]

    def await_finding(self, kind):
        return self.eventually(f"the health has {kind}", lambda: self.findings().get(kind))

"""A broker repairs a segment from its write-ahead log. So a test of a loss must empty that log first."""
from _cluster import wait_until


def empty_wal(test, broker):
    """The deletion of a large topic does that. The broker has one shard, and is stopped before and after."""
    old = [path for path in broker.files() if path.suffix == ".wal"]
    broker.start()
    broker.wait_ready()
    test.create_topic([broker], "filler")
    test.kcat(broker, "-P", "-t", "filler", stdin=(b"x" * 500_000 + b"\n") * 3)
    test.kontiki("topic", "delete", "filler", "--yes", "-b", broker.kafka)
    wait_until("the write-ahead log is emptied", lambda: not any(path.exists() for path in old))
    broker.stop()

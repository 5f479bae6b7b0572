"""Runs one column of the table of crossings (docs/develop/testing.md) for all rows, side by side.

ROWS="stream delay" runs only these rows.
"""
import inspect
import os
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from unittest import mock

from _clients import User
from _bucket import KEY, SECRET, Bucket
from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _known import known_causes
from _login_wire import Wire, numbers
from _metrics import series
from _rows import ROWS, Backup
from _stepped_clock import MINUTE, SteppedClock

OPTIONS = ("--group.initial.rebalance.delay.ms", "0", "--offsets.topic.num.partitions", "2",
           "--auto-create-topics", "false")
BUCKET = {"--bucket": "s3://safe/tier", "--bucket-upload-every": "1s", "--bucket-object-size": "256KiB"}
ELECT_LEADERS = 43
STEPS_MAX = 90


class Column(ProcessTest):
    """A cell is a generator that gets a row's Way. It yields an event, which runs once when all cells have yielded it.

    Each cell expects the right data, and must end with Way.verify(). In the rows of `told` the user cannot get it
    without doing something. So an error, an exit code or an alert must have told the user before that.
    """
    cannot_occur = {}  # the reason, by row
    told = frozenset()
    clock = None

    def setUp(self):
        super().setUp()
        self.bucket = Bucket()
        self.addCleanup(self.bucket.close)
        others = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        own = {"AWS_ENDPOINT_URL": self.bucket.url, "AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET}
        self.enterContext(mock.patch.dict(os.environ, others | own, clear=True))
        self.awaited = []

    def start(self, count=1, options=(), admin=None, prepare=lambda broker: None):
        self.nodes = self.make_brokers(*range(1, count + 1), options=(*OPTIONS, *options))
        for broker in self.nodes:
            broker.defaults.update(BUCKET)
            prepare(broker)
        self.start_nodes()
        self.admin = User(self.nodes, self.folder, admin, self.clock)

    def start_with_clock(self, count=1, flags=()):
        """Starts brokers with a stepped clock, and ends the five minutes in which a new folder deletes nothing."""
        def prepare(broker):
            self.clock.govern(broker)
            broker.defaults.update(flags)
        self.clock = SteppedClock(self.folder)
        self.start(count, ("--heal-after", "0", "--shards", "1"), prepare=prepare)
        self.clock.step(6 * MINUTE)

    def start_nodes(self, *brokers):
        for broker in brokers or self.nodes:
            broker.start()
        for broker in brokers or self.nodes:
            broker.wait_ready(HANG_SECONDS)

    def restart_nodes(self, *brokers):
        """Stops and starts one broker after the other."""
        for broker in brokers or self.nodes:
            self.assertEqual(broker.stop(), 0)
            self.start_nodes(broker)

    def pass_time(self, least_steps=1):
        """Lets minutes pass until the conditions in `awaited` hold. Each cell checks its own afterwards."""
        for step in range(1, STEPS_MAX):
            self.clock.step(2 * MINUTE)
            self.awaited = [holds for holds in self.awaited if not holds()]
            if not self.awaited and step >= least_steps:
                break
        self.awaited = []

    def prefer_last_broker(self, way):
        for topic in way.topics:
            self.admin.do(f"topic reassign {topic} -p 0 --replicas 3,1,2")

    def elect_last_broker(self, ways):
        def leads():
            with closing(Wire(self.nodes[0])) as wire:
                wire.call(ELECT_LEADERS, 0, numbers("ii", -1, 5000))
            shown = self.look_up(self.nodes, "topic", "describe", *(topic for way in ways for topic in way.topics))
            return {topic["partitions"][0]["leader"] for topic in shown} == {3}
        wait_until("broker 3 leads", leads, HANG_SECONDS, 0.5)

    def findings(self):
        """Returns the kinds of the findings that an alert reads."""
        return {re.search('kind="(.*?)"', labels)[1] for labels, count in series(self.nodes, "kontiki_findings").items()
                if count and 'severity="note"' not in labels}

    def way(self, row, name):
        way = ROWS[row](name, self.admin)
        self.addCleanup(way.stop)
        if isinstance(way, Backup):
            way.spare = self.start_spare()
        return way

    def start_spare(self):
        if not hasattr(self, "spare"):
            spare, = self.make_brokers(9, options=OPTIONS)
            self.start_nodes(spare)
            self.spare = User([spare], self.folder)
        return self.spare

    def cross(self, cell):
        self.assertLessEqual(self.cannot_occur.keys() | self.told, ROWS.keys())
        script, case = Path(inspect.getfile(type(self))).stem, self._testMethodName.removeprefix("test_")
        known = known_causes(script, case)
        self.assertFalse(known.keys() & self.cannot_occur.keys(), "known.txt lists cells that cannot occur")
        # A child process dies with the thread that has started it, so the threads last until the ways have stopped.
        pool = self.enterContext(ThreadPoolExecutor(len(ROWS)))
        rows = [row for row in os.environ.get("ROWS", "").split() or ROWS if not self.cannot_occur.get(row)]
        ways = {row: self.way(row, row) for row in rows}

        def steps(row, way):
            try:
                yield from cell(way) or ()
                assert way.is_verified, "the cell is neither run to its end nor listed in cannot_occur"
                assert way.is_told or row not in self.told, "nothing has told the user"
            except Exception as error:
                way.stop()
                if row not in known:
                    raise
                print(f"{script}.{case} {row} fails as known ({known[row]}): {error}", flush=True)
            else:
                assert row not in known, "this cell passes, so delete its line in tests/crossings/known.txt"
        running = {row: steps(row, way) for row, way in ways.items()}
        while running:
            events = {}
            for row, step in {row: pool.submit(next, one, None) for row, one in running.items()}.items():
                with self.subTest(f"{script}.{case} {row}", expects="to be told" if row in self.told else "right data"):
                    events[row] = step.result()
            running = {row: running[row] for row, event in events.items() if event}
            self.assertLessEqual(len({events[row] for row in running}), 1, "the cells wait for different events")
            if running:
                self.ways = [ways[row] for row in running]
                events[next(iter(running))]()

"""A broker that a signal ends says so, and a filter of system calls does not end it."""
import ctypes
import resource
import shutil
import signal
import socket
import subprocess
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, die_with_parent
from _commands import CommandTest

UNIT = Path(__file__).parents[3] / "packaging" / "kontiki.service"
ALLOW, KILL = 0x7FFF0000, 0x80000000
API_VERSIONS = b"\0\0\0\x0a\0\x12\0\0\0\0\0\1\xff\xff"


def calls_of(name):
    if not name.startswith("@"):
        return {name}
    lines = subprocess.run(["systemd-analyze", "syscall-filter", name], capture_output=True, text=True,
                           check=True).stdout.splitlines()[1:]
    return set().union(*(calls_of(line.strip()) for line in lines if line.strip() and "#" not in line))


def deadly_filter(*lines):
    """For the lines of SystemCallFilter. Returns the function that applies them."""
    allowed = set()
    for line in lines:
        named = set().union(*map(calls_of, line.lstrip("~").split()))
        allowed = allowed - named if line.startswith("~") else allowed | named
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(library.seccomp_init(ctypes.c_uint32(KILL)))
    for number in (library.seccomp_syscall_resolve_name(name.encode()) for name in allowed):
        if number >= 0:
            library.seccomp_rule_add(rules, ctypes.c_uint32(ALLOW), number, 0)
    return lambda: library.seccomp_load(rules)


class LastWords(CommandTest):
    def start(self, prepare=lambda: None):
        broker, = self.use(*self.make_brokers(len(self.brokers) + 1, options=("--shards", "2")))
        return self.run_broker(broker, prepare)

    @staticmethod
    def run_broker(broker, prepare):
        def in_child():
            die_with_parent()
            resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
            prepare()

        with open(broker.log, "ab") as log:
            broker.process = subprocess.Popen(broker.command(), stdout=log, stderr=log, preexec_fn=in_child)
        return broker

    def assert_last_line(self, broker, number):
        self.assertEqual(broker.process.wait(HANG_SECONDS), -number)
        line = broker.log_text().splitlines()[-1]
        self.assertIn(f"ended by {number.name} ", line)
        self.assertIn(self.kontiki("--version").split(maxsplit=1)[1].strip(), line)
        self.assertRegex(line, r"backtrace:( \S+\+0x[0-9a-f]+){3}")
        return line

    def test_each_fatal_signal_leaves_a_line(self):
        for number in (signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGFPE, signal.SIGTRAP, signal.SIGABRT,
                       signal.SIGSYS, signal.SIGXCPU):
            with self.subTest(number.name):
                broker = self.start()
                broker.wait_ready()
                broker.process.send_signal(number)
                self.assert_last_line(broker, number)

    def test_a_limit_on_file_size_leaves_a_line(self):
        broker = self.start()
        broker.wait_ready()
        self.do("topic create t")
        resource.prlimit(broker.process.pid, resource.RLIMIT_FSIZE, (100_000, 100_000))
        (self.home / "lines").write_text("x" * 200_000)
        self.spawn("produce t -f lines")
        self.assertIn("ulimit -f", self.assert_last_line(broker, signal.SIGXFSZ))

    @unittest.skipUnless(shutil.which("systemd-analyze"), "needs systemd")
    def test_the_broker_works_under_the_filters_of_systemd(self):
        shipped = [line.split("=")[1] for line in UNIT.read_text().splitlines() if line.startswith("SystemCallFilter=")]
        self.assertEqual(shipped[0], "@system-service")
        for more in ("~@resources", "~@resources @aio"):
            with self.subTest(more):
                apply_filter = deadly_filter(*shipped, more)
                broker = self.start(apply_filter)
                broker.wait_ready()
                self.do("produce t", stdin=("x" * 999 + "\n") * 3000)
                host, port = broker.kafka.split(":")
                clients = [self.enterContext(socket.create_connection((host, port), HANG_SECONDS)) for _ in range(200)]
                for _ in range(60):  # so many requests make the broker change its scheduling
                    for client in clients:
                        client.send(API_VERSIONS)
                    self.assertTrue(all([client.recv(4096) for client in clients]))
                self.assertEqual(broker.stop(), 0)
                self.run_broker(broker, apply_filter).wait_ready()
                self.assertEqual(len(self.values("t")), 3000)  # from the files


if __name__ == "__main__":
    unittest.main()

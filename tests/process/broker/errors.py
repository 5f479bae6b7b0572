"""A broken environment: each mistake is one clear sentence and an exit code of its own, and nothing is left behind."""
import os
import socket
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from _cluster import HANG_SECONDS, KONTIKI, ProcessTest, wait_until

USAGE, INPUT_OUTPUT = 2, 7
PORT_IN_USE, NOT_WRITABLE, OWNED, MISMATCH = 10, 11, 12, 13


class StartErrors(ProcessTest):
    def expect_end(self, broker, code, *words):
        """The broker ends at once, with this code and a sentence that has these words."""
        broker.start()
        self.assertEqual(broker.process.wait(timeout=HANG_SECONDS), code, broker.log_text())
        broker.process = None
        sentence = [line for line in broker.log_text().splitlines() if line.startswith("kontiki: ")][-1]
        for word in words:
            self.assertIn(word, sentence)
        self.assertNotIn("CHECK failed", broker.log_text())

    def test_each_listening_address_in_use(self):
        for which in ("kafka", "peer", "http"):
            with self.subTest(which), socket.socket() as taken:
                taken.bind(("127.0.0.1", 0))
                taken.listen()
                address = f"127.0.0.1:{taken.getsockname()[1]}"
                # The peer address is opened only where there are peers.
                broker, other = self.make_brokers(1, 2)
                setattr(broker, which, address)
                broker.seeds = f"{broker.peer},{other.peer}"
                self.expect_end(broker, PORT_IN_USE, f"--{which} {address}")

    def test_a_file_in_place_of_the_data_folder(self):
        broker, = self.make_brokers(1)
        broker.data.write_text("not a folder")
        self.expect_end(broker, NOT_WRITABLE, str(broker.data))

    def test_a_read_only_data_folder(self):
        broker, = self.make_brokers(1)
        self.mount(broker.data, "-o", "ro", "-t", "tmpfs", "tmpfs")
        self.expect_end(broker, NOT_WRITABLE, str(broker.data))

    def test_a_folder_that_another_live_process_owns(self):
        first = self.one_broker()
        second, = self.make_brokers(1)
        second.data = first.data
        second.log = Path(self.folder) / "second.log"
        self.expect_end(second, OWNED, str(first.data))
        first.wait_ready()

    def test_the_folder_of_another_node(self):
        broker = self.one_broker()
        self.assertEqual(broker.stop(), 0)
        broker.node_id = 2
        self.expect_end(broker, MISMATCH, str(broker.data), "1", "2")
        broker.node_id = 1
        broker.start()
        broker.wait_ready()

    def test_seeds_without_the_own_address(self):
        broker, other = self.make_brokers(1, 2)
        broker.seeds = f"{other.peer},127.0.0.1:1"
        self.expect_end(broker, USAGE, broker.peer, "--seeds")

    def test_bad_flags_and_files(self):
        config = Path(self.folder) / "kontiki.yaml"
        config.write_text("node-id: 1\nnode_id: 2\n")
        for words, sentence in ((("--config", str(config)), f"{config}:2: unknown key 'node_id'"),
                                (("--node-id", "x"), "--node-id must be a whole number"),
                                (("--nonsense",), "--nonsense"),
                                (("--config", self.folder), "is a folder"),
                                (("--config", "/nonexistent"), "cannot read the configuration file")):
            with self.subTest(words):
                done = subprocess.run([KONTIKI, "server", *words], capture_output=True, text=True, timeout=HANG_SECONDS,
                                      check=False)
                self.assertEqual(done.returncode, USAGE)
                self.assertIn(sentence, done.stderr)
                self.assertEqual(done.stderr.count("\n"), 1, done.stderr)

    def test_a_full_disk_refuses_messages_until_there_is_room(self):
        broker, = self.make_brokers(1)
        self.mount(broker.data, "-o", "size=64m", "-t", "tmpfs", "tmpfs")
        broker.start()
        broker.wait_ready()
        for topic in ("old", "t"):
            self.create_topic([broker], topic)
        self.kcat(broker, "-P", "-t", "old", stdin=b"\n".join([b"x" * 1000] * 20_000))
        verifier = self.start_producing([broker], "t", "--bytes-max", "20000")

        def is_full():
            return "\nkontiki_disk_full 1" in broker.get("/metrics")[1]
        wait_until("the disk is nearly full", is_full, 60)
        self.assertIn(f"the disk of {broker.data} is nearly full", broker.log_text())
        self.assertEqual(len(self.kcat(broker, "-C", "-t", "old", "-c", "10").splitlines()), 10)
        end = self.ends([broker], "t")
        self.kontiki("topic", "delete", "old", "-b", broker.kafka)
        wait_until("there is room", lambda: not is_full(), 60)
        wait_until("the producer goes on by itself", lambda: self.ends([broker], "t") > end, 60)
        self.check_acknowledged([broker], "t", self.finish_producing(verifier), "--bytes-max", "20000")

    def test_a_broker_stops_and_starts_on_a_disk_without_any_room(self):
        broker, = self.make_brokers(1)
        self.mount(broker.data, "-o", "size=64m", "-t", "tmpfs", "tmpfs")
        broker.start()
        broker.wait_ready()
        self.create_topic([broker], "t")
        self.kcat(broker, "-P", "-t", "t", stdin=b"hello\n")
        subprocess.run(["dd", "if=/dev/zero", f"of={broker.data}/somebody", "bs=64k"], capture_output=True, check=False)
        wait_until("the health says where room has to come from", lambda: "Free space outside the data folder"
                   in self.try_kontiki("cluster", "health", "-b", broker.kafka)[1], 60)
        self.assertEqual(broker.stop(), 0)
        broker.start()
        broker.wait_ready()
        self.assertEqual(self.kcat(broker, "-C", "-t", "t", "-e"), b"hello\n")
        (broker.data / "somebody").unlink()
        self.kcat(broker, "-P", "-t", "t", stdin=b"again\n")


class ClientErrors(ProcessTest):
    def test_an_unreachable_cluster_is_told_by_every_command(self):
        commands = (("topic", "list"), ("topic", "create", "t"), ("cluster",), ("produce", "t"), ("consume", "t"))
        with ThreadPoolExecutor(len(commands)) as pool:
            answers = list(pool.map(lambda words: self.try_kontiki(*words, "-b", "127.0.0.1:1"), commands))
        for words, (code, _, err) in zip(commands, answers):
            with self.subTest(words):
                self.assertEqual(code, 3)
                self.assertIn("127.0.0.1:1", err)
                self.assertEqual(err.count("\n"), 1, err)

    def test_a_cluster_without_a_majority_is_told_by_who_is_missing(self):
        brokers = self.cluster(1, 2, 3)
        brokers[1].kill()
        brokers[2].kill()
        for words in ("cluster",), ("topic", "list"), ("produce", "t"):
            with self.subTest(words):
                code, _, err = self.try_kontiki(*words, "-b", self.addresses(brokers))
                self.assertEqual(code, 3)
                self.assertIn(f"{brokers[0].kafka} answers, but does not reach brokers 2, 3,", err)
                self.assertEqual(err.count("\n"), 1, err)

    def test_unknown_and_existing_topics(self):
        broker = self.one_broker("--auto-create-topics", "false")
        at = ("-b", broker.kafka)
        for words, code in ((("consume", "nosuch", "-e"), 4), (("produce", "nosuch"), 4),
                            (("topic", "describe", "nosuch"), 4), (("topic", "delete", "nosuch"), 4)):
            with self.subTest(words):
                got, _, err = self.try_kontiki(*words, *at, stdin="a\n")
                self.assertEqual(got, code, err)
                self.assertIn("nosuch", err)
        self.kontiki("topic", "create", "t", *at)
        code, _, err = self.try_kontiki("topic", "create", "t", *at)
        self.assertEqual(code, 5)
        self.assertIn("TOPIC_ALREADY_EXISTS", err)
        code, _, err = self.try_kontiki("topic", "create", "three", "-r", "3", *at)
        self.assertEqual(code, 5)
        self.assertIn("INVALID_REPLICATION_FACTOR", err)

    def test_output_that_is_lost_is_told(self):
        broker = self.one_broker()
        at = ("-b", broker.kafka)
        self.kontiki("topic", "create", "t", "-p", "100", *at)
        self.kontiki("produce", "t", *at, stdin="a\n")
        # The last but one writes more than is held back until the end.
        # Whoever closes a pipe, as head does, has what it wants.
        for words in (("version",), ("--help",), ("topic", "list", *at), ("group", "list", "--json", *at), ("cluster", *at),
                      ("consume", "t", *at), ("consume", "t", "--group", "g", *at), ("topic", "describe", "t", *at),
                      ("produce", "t", "--json", *at)):
            for output, said in ((lambda: open("/dev/full", "wb"), 1), (self.pipe_without_reader, 0)):
                with self.subTest(words), output() as lost:
                    done = subprocess.run([KONTIKI, *words], input="b\n", stdout=lost, stderr=subprocess.PIPE, text=True,
                                          timeout=HANG_SECONDS, check=False)
                    self.assertEqual(done.returncode, INPUT_OUTPUT, done.stderr)
                    self.assertEqual(done.stderr.count("standard output"), said, done.stderr)
                    self.assertEqual(done.stderr.count("\n"), said, done.stderr)
            with self.subTest(words), self.pipe_without_reader() as lost:
                done = subprocess.run([KONTIKI, *words], input=b"b\n", stdout=lost, stderr=lost, timeout=HANG_SECONDS,
                                      check=False)
                self.assertEqual(done.returncode, INPUT_OUTPUT)
        with self.pipe_without_reader() as lost:
            done = subprocess.run([KONTIKI, "nonsense"], stdout=lost, stderr=lost, timeout=HANG_SECONDS, check=False)
            self.assertEqual(done.returncode, USAGE)

    @staticmethod
    def pipe_without_reader():
        reader, writer = os.pipe()
        os.close(reader)
        return open(writer, "wb")

    def test_log_dump_tells_why_it_cannot_look(self):
        loop = Path(self.folder) / "loop"
        loop.symlink_to(loop)
        code, _, err = self.try_kontiki("log", "dump", str(loop))
        self.assertEqual(code, INPUT_OUTPUT)
        self.assertIn(str(loop), err)
        self.assertEqual(err.count("\n"), 1, err)

    def test_log_dump_reads_the_files_of_a_broker_and_tells_damage(self):
        broker = self.one_broker()
        self.kontiki("produce", "t", "-b", broker.kafka, stdin="".join(f"line {i}\n" for i in range(100)))
        self.assertEqual(broker.stop(), 0)
        files = [path for path in broker.files() if path.suffix in (".wal", ".seg")]
        self.assertTrue(files)
        for path in files:
            self.assertIn("byte", self.kontiki("log", "dump", str(path)))
        holder = next(path for path in files if b"line 50" in path.read_bytes())
        content = bytearray(holder.read_bytes())
        content[content.index(b"line 50")] ^= 1
        copy = Path(self.folder) / f"damaged{holder.suffix}"
        copy.write_bytes(content)
        code, out, _ = self.try_kontiki("log", "dump", str(copy))
        self.assertEqual(code, 14, out)
        code, _, err = self.try_kontiki("log", "dump", "/nonexistent")
        self.assertEqual(code, 4)
        self.assertIn("/nonexistent", err)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("not root: the tests that need a mount are skipped")
    unittest.main()

"""Burrow and Kafka's console consumer read __consumer_offsets, and go on when its leader is killed.

The case of Burrow needs `burrow` on the PATH, in the version that the manual names.
"""
import json
import shlex
import shutil
import unittest
import urllib.request
from typing import Any

from _programs import OnKafka, ProgramTest, java

import kafka
from _cluster import free_ports

HEADING = "Burrow and other readers of commits"
CONSOLE_CONSUMER = "org.apache.kafka.tools.consumer.ConsoleConsumer"


class OffsetReaders(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.paste(HEADING)
        self.do("acl allow app read --group *")
        self.do("acl allow app read --topic orders")
        self.do("topic create orders -p 1")
        self.write("orders", range(10))

    def succeed(self, line: str) -> None:
        self.wait(line, lambda: self.attempt(line)[0] == 0)

    def commit(self, group: str, offset: int) -> None:
        self.succeed(f"group reset-offsets {group} --topic orders --to-offset {offset}")

    def kill_coordinator(self, group: str) -> None:
        self.servers[self.ask(f"group describe {group}")[0]["coordinator"] - 1].kill()

    def console_consumer(self, name: str, *words: str) -> None:
        self.start(name, *java(kafka.class_path()), CONSOLE_CONSUMER, *words)

    def printed_offsets(self, name: str) -> dict[str, int]:
        """The formatter prints JSON objects without a separator. The last one may be cut."""
        rest, table = (self.home / f"{name}.out").read_text(), {}
        while rest := rest.lstrip():
            try:
                record, end = json.JSONDecoder().raw_decode(rest)
            except json.JSONDecodeError:
                break
            key, rest = record["key"]["data"], rest[end:]
            if key["topic"] == "orders":
                table[key["group"]] = record["value"] and record["value"]["data"]["offset"]
        return {group: offset for group, offset in table.items() if offset is not None}

    def test_the_console_consumer(self) -> None:
        for group in ("billing", "shipping"):
            self.commit(group, 1)
        words = shlex.split(self.printed(HEADING, "bash").replace("\\\n", ""))[1:]
        self.console_consumer("classic", *words)
        self.console_consumer("newer", *words, "--command-property", "group.protocol=consumer")

        def await_offsets(**wanted: int) -> None:
            for name in ("classic", "newer"):
                self.wait(f"{name} shows {wanted}", lambda name=name: self.printed_offsets(name) == wanted)

        await_offsets(billing=1, shipping=1)
        self.commit("billing", 2)
        await_offsets(billing=2, shipping=1)
        self.kill_coordinator("billing")
        self.commit("billing", 3)
        self.succeed("group delete shipping")
        await_offsets(billing=3)

    def ask_burrow(self, path: str) -> dict[str, Any]:
        """Returns nothing while Burrow does not listen yet, or does not know the group."""
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/v3/kafka/local/{path}", timeout=30) as answer:
                return json.load(answer)
        except OSError:
            return {}

    def await_partition(self, group: str, **wanted: object) -> None:
        def is_shown() -> bool:
            partitions = self.ask_burrow(f"consumer/{group}").get("topics", {}).get("orders", [])
            return any(wanted.items() <= one.items() for one in partitions)
        self.wait(f"Burrow shows {wanted} for {group}", is_shown)

    @unittest.skipUnless(shutil.which("burrow"), "burrow is not on the PATH")
    def test_burrow(self) -> None:
        self.commit("billing", 1)
        [self.port] = free_ports(1)
        servers = json.dumps(self.bootstrap.split(","))
        settings = self.printed(HEADING, "toml").replace(f'["{self.bootstrap}"]', servers)
        self.save("burrow.toml", settings.replace("localhost:8000", f"127.0.0.1:{self.port}"))
        self.start("burrow", "burrow")
        self.await_partition("billing", **{"current-lag": 9})
        for protocol in ("classic", "consumer"):
            self.commit(protocol, 0)  # Burrow forgets the owners of a group that is asked for before its first commit
            self.console_consumer(protocol, "--bootstrap-server", self.bootstrap, "--topic", "orders",
                                  "--group", protocol, "--command-config", "client.properties",
                                  "--command-property", f"group.protocol={protocol}")
        self.await_partition("classic", client_id="console-consumer")
        self.await_owner_in_newer_protocol()
        self.kill_coordinator("billing")
        self.commit("billing", 7)
        self.await_partition("billing", **{"current-lag": 3})
        self.succeed("group delete billing")
        self.wait("Burrow forgets the group", lambda: "billing" not in self.ask_burrow("consumer")["consumers"])

    def await_owner_in_newer_protocol(self) -> None:
        self.await_partition("consumer", client_id="console-consumer")


class OffsetReadersOnKafka(OnKafka, OffsetReaders):
    def await_owner_in_newer_protocol(self) -> None:
        """Burrow cannot read Kafka's records of such a group."""


if __name__ == "__main__":
    unittest.main()

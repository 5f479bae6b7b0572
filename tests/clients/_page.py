"""docs/reference/kafka-support.md, made of what a running broker answers and of the results of the last full run of all clients.

    python3 -B tests/clients/_page.py            # writes it;  --check: exit code 1 if it is not up to date
"""
import json
import re
import socket
import struct
import sys
from pathlib import Path

import _run
from _cluster import Brokers

ROOT = Path(__file__).resolve().parent.parent.parent
RESULTS = Path(__file__).resolve().parent / "results.json"
PAGE = ROOT / "docs/reference/kafka-support.md"
API_VERSIONS = 18
MARKS = {"works": "", "lacks": "", "fails": "**fails:** "}


def api_names():
    """Names by API key; the protocol has numbers only."""
    text = (ROOT / "src" / "kafka" / "api.h").read_text()
    return {int(key): name for key, name in re.findall(r"^  API\((\d+), (\w+),", text, re.MULTILINE)}


def ask_versions(address):
    """[(key, lowest, highest)] as ApiVersions version 0 has them."""
    host, port = address.rsplit(":", 1)
    with socket.create_connection((host, int(port)), timeout=10) as connection:
        body = struct.pack(">hhih", API_VERSIONS, 0, 1, -1)
        connection.sendall(struct.pack(">i", len(body)) + body)
        stream = connection.makefile("rb")
        answer = stream.read(struct.unpack(">i", stream.read(4))[0])
    _, error, count = struct.unpack_from(">ihi", answer)
    assert error == 0, error
    return [struct.unpack_from(">hhh", answer, 10 + 6 * i) for i in range(count)]


def served_versions():
    brokers = Brokers()
    try:
        address = brokers.one_broker().kafka
        return ask_versions(address)
    finally:
        brokers.remove()


def row(cells):
    return "| " + " | ".join(cells) + " |"


def span(low, high):
    return str(low) if low == high else f"{low}-{high}"


def clients_part(results):
    """The tables of clients, which name only those that do not plainly pass, with numbered notes."""
    clients = results["clients"]
    notes = []

    def mark(client, outcome):
        if outcome is None:
            return f"**not run:** {client}"
        text = MARKS[outcome["outcome"]] + client
        if not outcome["note"]:
            return text
        if outcome["note"] not in notes:
            notes.append(outcome["note"])
        return f"{text} ({notes.index(outcome['note']) + 1})"
    found = {(one["capability"], one["client"]): one for one in results["outcomes"]}
    lines = [row(["client", "version", "from"]), row(["---"] * 3)]
    lines += [row([one["name"], one["version"], one["origin"]]) for one in clients]
    for section in dict.fromkeys(one["section"] for one in results["capabilities"]):
        lines += ["", f"### {section}", "", row(["scenario", "clients that cannot", "passes with a note"]), row(["---"] * 3)]
        for capability in results["capabilities"]:
            if capability["section"] == section:
                cannot, noted = [], []
                for one in clients:
                    outcome = found.get((capability["name"], one["key"]))
                    if outcome is None or outcome["outcome"] != "works":
                        cannot.append(mark(one["name"], outcome))
                    elif outcome["note"]:
                        noted.append(mark(one["name"], outcome))
                lines.append(row([capability["text"], ", ".join(cannot), ", ".join(noted)]))
    lines += [""] + [f"{number}. {note}." for number, note in enumerate(notes, 1)]
    return lines


def page(served, results):
    names = api_names()
    lines = ["# What of Kafka is there", "",
             "<!-- Written by `make kafka-support`; do not edit. -->", "",
             "The first table is what a running broker answers to ApiVersions. The others are results of real clients against a",
             "cluster of three brokers (`make clients`). **Each client passes each scenario, unless its row names it.**",
             "A number points to the reason at the end of the page.", "",
             "## APIs and the versions served", "", row(["key", "API", "versions"]), row(["---"] * 3)]
    lines += [row([str(key), names.get(key, "?"), span(low, high)]) for key, low, high in sorted(served)]
    lines += ["", "Versions 0 to 2 of Produce are listed and refused, as in Kafka: without them librdkafka up to 2.11.0 does not",
              "compress.", "",
              "`kafka-features.sh describe` shows `group.version`, `share.version`, `transaction.version` and",
              "`kontiki.queue.version`. That tool cannot change them.", "",
              "Fetch 13, Produce 13, OffsetCommit 10 and OffsetFetch 10 name topics by id. A broker answers UNKNOWN_TOPIC_ID only",
              "when its metadata is up to date. If a topic is deleted and recreated, a group with `group.protocol=consumer` reads",
              "all of the new one, some records perhaps twice. Classic consumers of Java, franz-go and librdkafka keep their old",
              "position and commit it. Stop them before you delete the topic. `kontiki consume` notices the new topic within about a",
              "second, commits nothing more, and ends with exit code 4. With `--group`, it reads the new topic instead if the group",
              "gave up the old partitions while the topic was missing.", "",
              "Burrow and other tools can [read `__consumer_offsets`](../build/frameworks.md#burrow-and-other-readers-of-commits).",
              "Cruise Control needs a plugin inside the broker.", "",
              "## Clients", ""]
    lines += clients_part(results)
    return "\n".join(lines) + "\n"


def main():
    text = page(served_versions(), json.loads(RESULTS.read_text()))
    if "--check" in sys.argv:
        if text == PAGE.read_text():
            return 0
        print("docs/reference/kafka-support.md is not what the broker and the results say: run `make kafka-support`", file=sys.stderr)
        return 1
    PAGE.write_text(text)
    return 0


assert _run  # puts the process tests' helpers on the path

if __name__ == "__main__":
    sys.exit(main())

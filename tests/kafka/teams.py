"""Three teams leave a Kafka with logins and rules under load, by the commands of docs/learn/from-kafka.md."""
import re
import shlex
import subprocess
import threading
import unittest

from confluent_kafka import Consumer, Producer

from _beside import HERE, START_SECONDS
from _certificates import write_settings
from _cluster import die_with_parent, free_ports, wait_until
from _commands import NOT_FOUND, REFUSED
from _mirrors import MirrorTest
from kafka import prepare_servers

TEAMS = ("billing", "shop", "mail")
PASSWORD = "a-long-secret"
PAGE = (HERE.parents[1] / "docs/learn/from-kafka.md").read_text()
RIGHTS, BEGIN, USER, MOVE, END, _IMPORT_SCHEMAS = re.findall(r"```sh\n(.*?)```", PAGE, re.S)


def login(user):
    return {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.username": user,
            "sasl.password": PASSWORD}


class Team:
    """A producer, and consumers in the team's own group and in one that all teams share. Their lists are the ledger."""

    def __init__(self, name):
        self.name, self.topic = name, f"{name}.events"
        self.sent, self.errors, self.read = 0, [], {name: [], "audit": []}
        self.stopped, self.writes, self.thread = threading.Event(), True, None

    def start(self, address, reset):
        self.stopped.clear()
        settings = {"bootstrap.servers": address, "log_level": 0, **login(self.name)}
        self.thread = threading.Thread(target=self.run, args=(settings, reset))
        self.thread.start()

    def stop(self):
        self.stopped.set()
        self.thread.join()

    def run(self, settings, reset):
        producer = Producer({**settings, "enable.idempotence": True})
        consumers = {group: Consumer({**settings, "group.id": group, "auto.offset.reset": reset,
                                      "partition.assignment.strategy": "cooperative-sticky",
                                      "heartbeat.interval.ms": 500, **(login(group))}) for group in self.read}
        for consumer in consumers.values():
            consumer.subscribe([self.topic])
        while not self.stopped.wait(0.1):
            for partition in range(3 if self.writes else 0):
                producer.produce(self.topic, str(self.sent), partition=partition,
                                 on_delivery=lambda error, _: self.errors.append(error))
                self.sent += 1
            producer.poll(0)
            for group, consumer in consumers.items():
                for one in consumer.consume(1000, 0):
                    self.errors.append(one.error()) if one.error() else self.read[group].append(int(one.value()))
        for consumer in consumers.values():
            consumer.close()
        producer.produce(self.topic, str(self.sent), on_delivery=lambda error, _: self.errors.append(error))
        self.sent += 1  # so each group has a backlog when it moves
        producer.flush(START_SECONDS)

    def await_reading(self, more):
        wanted = set(range(self.sent + more))
        wait_until(f"the groups of {self.name} read on", lambda: all(wanted <= set(one) for one in self.read.values()),
                   START_SECONDS, 0.2)


class Teams(MirrorTest):
    def start_kafka(self):
        inside, self.door, controller = (f"127.0.0.1:{port}" for port in free_ports(3))
        users = " ".join(f'user_{user}="{PASSWORD}"' for user in (*TEAMS, "audit", "mirror"))
        (self.home / "kafka").mkdir()
        command, = prepare_servers(
            self.home / "kafka", [inside], [controller], "400M", logins=[self.door], sasl_enabled_mechanisms="PLAIN",
            listener_name_login_plain_sasl_jaas_config=(
                f"org.apache.kafka.common.security.plain.PlainLoginModule required {users};"),
            offsets_topic_num_partitions=2, group_initial_rebalance_delay_ms=0)
        with open(self.home / "kafka/log", "wb") as log:
            server = subprocess.Popen(command, stdout=log, stderr=log,
                                      stdin=subprocess.DEVNULL, preexec_fn=die_with_parent)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.source_at = ("-b", inside)
        with self.source():
            wait_until("Kafka answers", lambda: self.attempt("topic list")[0] == 0, START_SECONDS, 1)
        return server

    def paste(self, block, team="billing"):
        for theirs, ours in (("billing", team), ("kafka1:9092", self.door), ("kafka.conf", f"{self.home}/kafka.conf")):
            block = block.replace(theirs, ours)
        return "".join(self.do("", *shlex.split(line, comments=True)[1:], stdin=PASSWORD + "\n")
                       for line in block.strip().splitlines())

    def test_no_message_is_lost_skipped_or_read_twice(self):
        kafka = self.start_kafka()
        self.use_secured_broker("--group.initial.rebalance.delay.ms", "0")
        write_settings(self.home / "kafka.conf", login("mirror"))
        teams = [Team(name) for name in TEAMS]
        with self.source():
            self.paste(RIGHTS)
            self.do("topic create tmp.scratch")
            self.do("quota set --user shop --produce 10MB")
            self.do("acl allow audit read --topic * --group audit")
            for team in teams:
                self.do(f"topic create {team.topic} -p 3")
                self.do(f"acl allow {team.name} read,write --topic {team.name}.*")
                self.do(f"acl allow {team.name} read --group {team.name}")
            rules, quotas = self.ask("acl list"), self.ask("quota list")
        for team in teams:
            team.start(self.door, "earliest")
            self.addCleanup(team.stop)
        named = re.findall(r"The user '(\w+)' needs a password", self.paste(BEGIN))
        self.assertCountEqual(named, (*TEAMS, "audit", "mirror"))
        self.assertCountEqual(self.ask("acl list"), rules)
        self.assertEqual(self.ask("quota list"), quotas)
        for user in (*TEAMS, "audit"):
            self.paste(USER, user)
        for team in teams:
            for each in teams:
                each.await_reading(30)
            self.fails(f"mirror promote old --topics {team.name}.*", REFUSED, f"'{team.topic}' is still written to")
            team.stop()
            self.paste(MOVE, team.name)
            team.start(self.at[1], "error")
        self.paste(END)
        kafka.kill()
        for team in teams:
            team.await_reading(30)
            team.writes = False
            team.await_reading(0)
        for team in teams:
            team.stop()
            self.assertEqual(team.errors, [None] * team.sent)
            self.assertEqual(sorted(map(int, self.values(team.topic))), list(range(team.sent)))
            for values in team.read.values():
                self.assertEqual(sorted(values), list(range(team.sent - 1)))
        self.fails("topic describe tmp.scratch", NOT_FOUND, "does not exist")
        self.log_in("shop", PASSWORD)
        self.assertIn("uthoriz", self.attempt("consume billing.events -e")[2].lower())


if __name__ == "__main__":
    unittest.main()

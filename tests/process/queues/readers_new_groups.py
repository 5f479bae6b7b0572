"""An HTTP worker that may only read starts its new group at the oldest message, and moves no other start."""
import unittest
from concurrent.futures import ThreadPoolExecutor

from _commands import REFUSED, CommandTest
from _http import Http

OLD = [f"old-{number}" for number in range(12)]


class ReadersNewGroups(CommandTest):
    def start(self, node_ids=(1,)):
        (self.home / "users").write_text("admin:secret\n")
        options = "--users", str(self.home / "users"), "--acls", "true"
        for broker in self.use(*self.make_brokers(*node_ids, options=options)):
            broker.start()
        for broker in self.brokers:
            broker.wait_ready()
        self.log_in("admin", "secret")
        self.do("user add worker", stdin="secret\n")
        for topic in "orders", "refunds":
            self.do(f"topic create {topic} -p 3")
            self.do(f"produce {topic} -K :", stdin="".join(f"{value}:{value}\n" for value in OLD))
        self.do("acl allow worker read --topic orders --topic refunds --group g")
        self.do("topic create dlq.g -c errors.deadletterqueue.group.enable=true")
        self.do("group alter g --set errors.deadletterqueue.topic.name=dlq.g")
        self.workers = [Http(broker, "worker:secret") for broker in self.brokers]

    def drain(self, topic="orders", worker=0):
        """Returns the values, and the warnings as one text."""
        values, warnings = [], ""
        while True:
            answer = self.workers[worker].post(f"/queues/{topic}/g/take?max=100&wait=2s&lock=1h")
            values += [one["value"] for one in answer["messages"]]
            warnings += answer.get("warning", "")
            if not answer["messages"]:
                return values, warnings

    def assert_starts_at_the_end(self, topic="orders"):
        values, warnings = self.drain(topic)
        self.do(f"produce {topic}", stdin="new\n")
        self.assertEqual((values, self.drain(topic)[0]), ([], ["new"]))
        return warnings

    def test_workers_that_start_together_get_each_message_once(self):
        self.start(node_ids=(1, 2, 3))
        with ThreadPoolExecutor(3) as pool:
            values, warnings = zip(*pool.map(lambda worker: self.drain(worker=worker), range(3)))
        self.assertCountEqual(sum(values, []), OLD)
        self.assertEqual("".join(warnings), "")
        self.log_in("worker", "secret")
        self.fails("group alter g --set share.auto.offset.reset=earliest", REFUSED, "permission")

    def test_a_worker_that_may_read_the_settings_starts_at_the_oldest_message_too(self):
        self.start()
        self.do("acl allow worker describe-configs --group g")
        self.assertCountEqual(self.drain()[0], OLD)

    def test_a_start_that_somebody_has_set_stays(self):
        self.start()
        self.do("group alter g --set share.auto.offset.reset=latest")
        self.assert_starts_at_the_end()

    def test_an_existing_group_stays_as_it_is(self):
        self.start()
        self.do("consume orders --at-most-once --share g --from end -e")
        self.assert_starts_at_the_end()
        self.assert_starts_at_the_end("refunds")

    def test_a_command_that_asks_for_the_end_gets_it(self):
        self.start()
        self.do("acl allow worker describe-configs --group g")
        self.log_in("worker", "secret")
        self.assertEqual(self.values("orders --share g --from end"), [])
        self.assertEqual(self.drain()[0], [])


if __name__ == "__main__":
    unittest.main()

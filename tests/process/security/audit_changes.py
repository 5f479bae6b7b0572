"""Requests that change the cluster only in some of their forms leave a line in the audit log."""
import json
import unittest

from _cluster import wait_until
from _commands import CommandTest
from _http import Http
from _login_wire import Wire, array, numbers, text


class AuditChanges(CommandTest):
    def changes(self, request, subject):
        lines = (self.home / "audit").read_text().split("\n")[:-1]
        return [event for event in map(json.loads, lines) if event["event"] == "change"
                and event["request"] == request and f'"{subject}"' in json.dumps(event["details"])]

    def test_each_change_has_a_line(self):
        broker, = self.use(self.one_broker("--audit-log", str(self.home / "audit")))
        wire = Wire(broker)
        self.addCleanup(wire.close)
        self.do("produce made-by-use", stdin="x\n")
        producer = self.begin_transaction("stuck", "made-by-use", b"x")
        self.do("transaction abort stuck")
        del producer
        self.do("group reset-offsets by-command --topic made-by-use --to-earliest")
        Http(broker).post("/api/group/rewind?name=by-command", {"topic": "made-by-use", "to": "end"})
        wire.call(13, 3, text("static") + array(text("") + text("instance-1")))
        for request, subject, client in (("Metadata", "made-by-use", "kontiki"), ("InitProducerId", "stuck", "kontiki"),
                                         ("OffsetCommit", "by-command", "kontiki"),
                                         ("OffsetCommit", "by-command", "kontiki-http"),
                                         ("LeaveGroup", "instance-1", "wire")):
            with self.subTest(request=request, client=client):
                wait_until("the line is there",
                           lambda: client in [e["client_id"] for e in self.changes(request, subject)])

        def commit(group, generation):
            wire.call(8, 2, text(group) + numbers("i", generation) + text("") + numbers("q", -1)
                      + array(text("made-by-use") + array(numbers("iq", 0, 0) + text(""))))

        for _ in range(30):
            commit("alone", -1)
        commit("member", 1)
        commit("last", -1)
        wait_until("the last line is there", lambda: self.changes("OffsetCommit", "last"))
        self.assertEqual([len(self.changes("OffsetCommit", group)) for group in ("alone", "member")], [20, 0])


if __name__ == "__main__":
    unittest.main()

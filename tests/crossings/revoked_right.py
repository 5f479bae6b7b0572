"""A user loses the rights to read and write. Its open reader and its writer are refused with the reason, and get
nothing through. With the rights back, it misses nothing."""
import unittest
from pathlib import Path

from _table import Column  # first: it finds the helpers of tests/process
from _clients import Refused, User
from _rows import ROWS

REASON = "(?i)authoriz|permission|may not|not allowed"


class RevokedRight(Column):
    told = set(ROWS)

    def cell(self, way):
        way.create()
        if way.name in ("share-session", "http-queue"):
            # The user may not create the topic for the dead letters of a new share group.
            self.admin.do(f"group create {way.group} --topic {way.topic}")
        way.user = User(self.nodes, self.folder, way.name)
        topics = " ".join(f"--topic {topic}" for topic in way.topics + way.further_topics)
        self.admin.do(f"user add {way.name}", way.name)
        self.admin.do(f"acl allow {way.name} all --group *")
        self.admin.do(f"acl allow {way.name} describe describe-configs {topics}")
        self.admin.do(f"acl allow {way.name} read write {topics}")
        way.pass_on("before")
        if way.holds:
            way.begin(way.records("during"))
        got = way.got.copy()

        self.admin.do(f"acl remove {way.name} read write {topics}")
        self.assertRegex(way.refusal(), REASON)
        with self.assertRaisesRegex(Refused, REASON):
            way.write(way.records("refused"), patient=False)
        secret = way.records("secret")
        way.feed(self.admin.producer(), secret, is_due=False)
        self.assertRegex(way.refusal(), REASON)
        self.assertEqual(way.got, got)

        self.admin.do(f"acl allow {way.name} read write {topics}")
        way.due.update(one["value"] for one in secret)
        way.verify()

    def test_rights_are_taken_away_and_given_back(self):
        users = Path(self.folder, "users")
        users.write_text("admin:admin\n")
        self.start(options=("--users", str(users), "--acls", "true"), admin="admin")
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()

"""An endpoint that has the name of the bucket works, and finds the objects where 0.6.0 has put them."""
import os
import unittest

from _bucket import PLACE, error
from _cluster import HANG_SECONDS, wait_until
from backup_schedule import ScheduleTest

DOUBLED = "s3://safe/safe/site/one"
WARNING = f"ends in the name of the bucket, so the objects of {PLACE} lie at {DOUBLED}/."


class NamedEndpoint(ScheduleTest):
    def route(self, path_of):
        """The bucket then serves each request at another path, and checks no signature."""
        def serve_moved(request, serve):
            request.path = path_of(request.path)
            return serve() if request.path else error(404, "NoSuchKey")
        self.bucket.refusal = lambda _: None
        self.bucket.trouble = serve_moved

    def back_up_and_restore(self):
        self.start()
        self.do("produce t", stdin="message\n")
        saved = self.ask(f"backup {PLACE} --records")["backup"]
        self.assertEqual([(one["backup"], one["state"]) for one in self.backups()], [(saved, "whole")])
        self.do(f"restore {saved} --topic t --as copy")
        self.assertEqual(self.values("copy"), ["message"])

    def assert_objects_below(self, prefix):
        self.assertEqual({name[:len(prefix)] for name in self.bucket.objects}, {prefix})

    def test_the_name_at_its_end_is_warned_of(self):
        os.environ["AWS_ENDPOINT_URL"] += "/safe/"
        self.back_up_and_restore()
        self.assert_objects_below("safe/site/one/")
        for command in "backup", "restore":
            self.assertIn(f"AWS_ENDPOINT_URL {WARNING}", self.attempt(f"{command} {PLACE}")[2])
        os.environ["AWS_ENDPOINT_URL"] = self.bucket.url
        self.assertEqual([one["state"] for one in self.backups(DOUBLED)], ["whole", "whole"])
        self.assertNotIn("ends in", self.attempt(f"restore {DOUBLED}")[2])

    def test_a_broker_starts_and_rotates(self):
        broker = self.start("--backup-to", PLACE, "--bucket", "s3://safe/tier", "--backup-every", "1s",
                            "--backup-keep", "1", "--bucket-endpoint", f"{self.bucket.url}/safe")
        wait_until("a backup is deleted", lambda: "deleted the old backup" in broker.log_text(), HANG_SECONDS, 0.1)
        self.assertIn(f"--bucket-endpoint {WARNING}", broker.log_text())
        self.assertIn("lie at s3://safe/safe/tier/.", broker.log_text())
        self.await_findings("newest_backup")

    def test_the_name_in_its_host(self):
        os.environ["AWS_ENDPOINT_URL"] = self.bucket.url.replace("127.0.0.1", "safe.localhost")
        self.route(lambda path: "/safe" + path)
        self.back_up_and_restore()
        self.assert_objects_below("safe/site/one/")

    def test_a_proxy_whose_path_has_the_name_by_chance(self):
        os.environ["AWS_ENDPOINT_URL"] += "/safe"
        self.route(lambda path: path.removeprefix("/safe") if path.startswith("/safe/safe/") else "")
        self.back_up_and_restore()
        self.assert_objects_below("site/one/")


if __name__ == "__main__":
    unittest.main()

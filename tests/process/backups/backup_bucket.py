"""`kontiki backup` and `kontiki restore` with a bucket that works, fails or refuses."""
import itertools
import json
import unittest

from _bucket import KEY, PLACE, SECRET, BucketTest, error
from _cluster import UNREACHABLE
from _commands import DAMAGED, NOT_FOUND, REFUSED, USAGE

LARGE = [f"{number}:" + "x" * 900_000 for number in range(40)]  # three parts


class Backups(BucketTest):
    def setUp(self):
        super().setUp()
        self.start()
        self.do("queue create jobs")
        self.do("produce jobs", stdin="done\nopen\n")
        self.do("consume jobs --at-most-once --share jobs -n 1")

    def back_up(self):
        return self.ask(f"backup {PLACE} --records")["backup"]

    def listed(self, place=PLACE):
        code, out, err = self.attempt(f"restore {place} --json")
        self.assertEqual(code, USAGE, err)
        return [(one["backup"], one["state"], one["messages"]) for one in json.loads(out)]

    def test_lines_that_span_parts_come_back_through_failures(self):
        def trouble(_, serve):
            """Requests are lost, refused, served without an answer, and served."""
            return next(turns)(serve)
        turns = itertools.cycle([lambda _: error(503, "SlowDown"), lambda serve: serve() and None,
                                 lambda serve: serve(), lambda _: None, lambda serve: serve()])
        self.do("produce large -p 0", stdin="\n".join(LARGE))
        self.bucket.trouble = trouble
        backup = self.back_up()
        self.assertEqual(sum("large.jsonl" in name for name in self.bucket.objects), 3)
        self.assertLess(sum(map(len, self.bucket.objects.values())), 100_000)
        self.start()
        self.do(f"restore {backup}")
        self.assertTrue(self.values("large") == LARGE)
        self.assertEqual(self.values("jobs --share jobs"), ["open"])

    def test_the_prefix_lists_its_backups_and_restores_none(self):
        self.bucket.objects["site/one/notes/read.me"] = b""
        made = sorted(self.back_up() for _ in range(3))
        del self.bucket.objects[made[1].removeprefix("s3://safe/") + "/cluster.json"]
        self.assertEqual(self.listed(), [(made[0], "whole", 2), (made[1], "unfinished", None), (made[2], "whole", 2)])
        self.fails(f"restore {made[1]}", NOT_FOUND, "is not a finished backup")
        self.assertTrue(all(name.startswith("site/one/") for name in self.bucket.objects))

    def test_a_copy_of_the_objects_restores_from_a_folder(self):
        name = self.back_up().rpartition("/")[2]
        for key, body in self.bucket.objects.items():
            (self.home / key).parent.mkdir(parents=True, exist_ok=True)
            (self.home / key).write_bytes(body)
        self.assertEqual(self.listed(self.home / "site/one"), [(f"{self.home}/site/one/{name}", "whole", 2)])
        self.start()
        self.assertEqual(self.ask(f"restore {self.home}/site/one/{name}")["messages"], 2)

    def test_a_damaged_or_missing_part_restores_nothing(self):
        backup = self.back_up()
        part, = (name for name in self.bucket.objects if "/jobs.jsonl" in name)
        self.start()
        self.bucket.objects[part] = self.bucket.objects[part][:-1]
        self.fails(f"restore {backup}", DAMAGED, "jobs.jsonl.000000.zst is damaged")
        del self.bucket.objects[part]
        self.fails(f"restore {backup}", NOT_FOUND, "jobs.jsonl.000000.zst")
        self.assertEqual(self.ask("topic list"), [])

    def test_a_failed_backup_deletes_its_parts(self):
        self.do("produce other", stdin="last\n")
        self.bucket.trouble = lambda request, serve: error(403, "AccessDenied") if "other" in request.path else serve()
        self.fails(f"backup {PLACE} --records", REFUSED, "AccessDenied")
        self.assertTrue(self.bucket.used)
        self.assertEqual(self.bucket.objects, {})

    def test_a_manifest_without_an_answer_keeps_its_parts(self):
        def trouble(request, serve):
            answer = serve()
            return error(403, "AccessDenied") if "cluster.json" in request.path else answer
        self.bucket.trouble = trouble
        self.fails(f"backup {PLACE} --records", REFUSED, "cluster.json")
        self.bucket.mend()
        (backup, _, _), = self.listed()
        self.start()
        self.assertEqual(self.ask(f"restore {backup}")["messages"], 2)

    def test_each_failure_names_its_cause(self):
        self.fails("backup s3://missing/one", NOT_FOUND, "NoSuchBucket")
        self.fails("restore s3://missing/one", NOT_FOUND, "NoSuchBucket")
        self.bucket.trouble = lambda *_: None
        self.fails(f"backup {PLACE}", UNREACHABLE, self.bucket.url)
        self.bucket.trouble = lambda *_: error(301, "PermanentRedirect")
        self.fails(f"restore {PLACE}", REFUSED, "set AWS_REGION")
        self.bucket.trouble = lambda request, serve: (200, b"<html/>") if "?" in request.path else serve()
        self.fails(f"restore {PLACE}", REFUSED, "does not answer as S3 does")
        self.bucket.mend()
        self.bucket.keys[KEY] = ("another", None)
        code, _, err = self.attempt(f"backup {PLACE}")
        self.assertEqual(code, REFUSED)
        self.assertRegex(err, f"SignatureDoesNotMatch.*{KEY} of AWS_ACCESS_KEY_ID")
        self.assertNotIn(SECRET, err)

    def test_a_wrong_address_is_refused_and_makes_no_folder(self):
        for line, text in (("gs://safe/one", "a folder or s3://"), ("s3://", "the name of a bucket"),
                           ("s3://safe/a/../b", "'..'"), ("s3://safe/a?b", "letters, digits"),
                           (f"{PLACE} --bucket-endpoint minio:9000", "https://"),
                           (f"folder --bucket-endpoint {self.bucket.url}", "need backups at s3://")):
            backup = self.spawn(f"backup {line}")
            self.assertIn(text, backup.communicate()[1])
            self.assertEqual(backup.returncode, USAGE)
        self.set_variables()
        self.fails(f"backup {PLACE}", USAGE, "the bucket needs keys")
        self.assertEqual(([*self.home.glob("*:"), *self.home.glob("folder")], self.bucket.used), ([], []))


if __name__ == "__main__":
    unittest.main()

"""The mistakes of the first day with a bucket are named, and a listing tells the truth about each backup."""
import os
import shutil
import unittest

from _bucket import KEY, PLACE, SECRET, error
from _cluster import HANG_SECONDS, wait_until
from _commands import NOT_DELIVERED, REFUSED, USAGE
from backup_schedule import ScheduleTest, dated


class FirstBucket(ScheduleTest):
    def states(self, place=PLACE):
        return [one["state"] for one in self.backups(place)]

    def test_an_address_never_becomes_a_folder(self):
        self.start()
        before = set(os.listdir(self.home))
        for place in (f'"{PLACE}"', f"'{PLACE}'", f"\u201c{PLACE}\u201d", f" {PLACE}", "s3:/safe/one", "S3:safe",
                      "s3//safe/one", "arn:aws:s3:::safe/one", f"to={PLACE}", "id.r2.cloudflarestorage.com/safe"):
            for line in "backup", "restore", "server --check --backup-to":
                with self.subTest(place=place, line=line):
                    if line.startswith("server"):
                        code, _, err = self.try_kontiki(*line.split(), place)
                    else:
                        process = self.spawn(line, place)
                        err, code = process.communicate()[1], process.returncode
                    self.assertEqual(code, USAGE, err)
                    self.assertIn("s3://NAME/PREFIX", err)
        self.assertEqual(set(os.listdir(self.home)), before)
        process = self.spawn("backup ./s3:/folder")
        process.communicate()
        self.assertTrue((self.home / "s3:/folder/cluster.json").exists())

    def test_the_right_region_is_named(self):
        def redirect(request, _):
            def with_region(name, value):
                del request.send_header
                request.send_header("x-amz-bucket-region", "eu-south-2")
                request.send_header(name, value)
            request.send_header = with_region
            return error(301, "PermanentRedirect")
        self.bucket.trouble = lambda *_: (
            400, b"<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region></Error>")
        self.fails(f"restore {PLACE}", REFUSED, "is in eu-west-1, not in us-east-1: set AWS_REGION=eu-west-1")
        self.bucket.trouble = redirect
        self.fails(f"restore {PLACE}", REFUSED, "set AWS_REGION=eu-south-2")

    def test_an_unused_profile_is_named(self):
        for variables in {}, {"AWS_ACCESS_KEY_ID": KEY}, {"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": "no"}:
            self.set_variables(**variables)
            self.assertNotIn("AWS_PROFILE", self.attempt(f"restore {PLACE}")[2])
            os.environ["AWS_PROFILE"] = "work"
            self.assertIn("AWS_PROFILE is set, but Kontiki does not use it", self.attempt(f"restore {PLACE}")[2])

    def test_a_key_in_place_of_a_file_is_not_shown(self):
        broker = self.start("--backup-to", PLACE, "--bucket", "s3://safe/tier", "--bucket-keys", f"{KEY}:{SECRET}")
        told = self.await_findings("backup_fails")[1]["backup_fails"]
        self.assertIn("--bucket-keys names no file", told)
        self.assertNotIn(SECRET, told + broker.log_text())
        self.set_variables(AWS_ROLE_ARN="role", AWS_WEB_IDENTITY_TOKEN_FILE=SECRET,
                           AWS_ENDPOINT_URL_STS=self.bucket.url)
        told = self.attempt(f"restore {PLACE}")[2]
        self.assertIn("AWS_WEB_IDENTITY_TOKEN_FILE names no file", told)
        self.assertNotIn(SECRET, told)

    def test_stray_text_in_a_refused_key_is_named_and_not_shown(self):
        path = self.home / "keys"
        for key, secret in ((f'"{KEY}"', f'"{SECRET}"'), (KEY, f"{SECRET} # live"), (f"{KEY} {SECRET}", "x"),
                            (SECRET, KEY), (KEY, "wrong")):
            path.write_text(f"[default]\naws_access_key_id = {key}\naws_secret_access_key = {secret}\n")
            code, _, told = self.attempt(f"restore {PLACE} --bucket-keys {path}")
            self.assertEqual((code, "a part of the key" in told), (REFUSED, secret not in (KEY, "wrong")), told)
            self.assertNotIn(SECRET, told)

    def test_a_200_with_an_error_is_an_error(self):
        self.start()
        self.do("produce t", stdin="message\n")
        for answer, text in (error(200, "AccessDenied"), "AccessDenied"), ((200, b"<html>Log in</html>"), "as S3 does"):
            self.bucket.trouble = lambda request, serve: answer if ".zst" in request.path else serve()
            self.fails(f"backup {PLACE} --records", REFUSED, text)
        passing = [error(200, "InternalError")]
        self.bucket.trouble = lambda _, serve: passing.pop() if passing else serve()
        self.do(f"backup {PLACE} --records")
        self.assertEqual(self.states(), ["whole"])

    def test_only_a_missing_key_makes_a_backup_unfinished(self):
        self.start()
        self.do("produce t", stdin="message\n")
        name = self.ask(f"backup {PLACE} --records")["backup"].rpartition("/")[2]
        for answer, state in ((404, b"no route"), "unreadable"), (error(404, "NoSuchKey"), "unfinished"):
            self.bucket.trouble = lambda request, serve: answer if f"{name}/cluster" in request.path else serve()
            self.assertEqual(self.states(), [state])

    def test_a_folder_of_deleted_versions_is_not_listed(self):
        def with_deleted_folder(request, serve):
            status, body = serve()
            row = f"<CommonPrefixes><Prefix>site/one/{dated(3, 'own')}/</Prefix></CommonPrefixes></ListBucketResult>"
            return status, body.replace(b"</ListBucketResult>", row.encode()) if "delimiter" in request.path else body
        self.start()
        self.do(f"backup {PLACE}")
        self.bucket.trouble = with_deleted_folder
        self.assertEqual(self.states(), ["whole"])

    def test_a_backup_that_has_lost_a_part_is_named_and_replaced(self):
        broker = self.start()
        self.do("produce t", stdin="message\n")
        folder = self.home / "backups"
        for place in PLACE, str(folder):
            self.restart(broker, "--backup-to", place)
            first = self.await_backup(place, 1)
            part = f"{first}/records/t.jsonl.000000.zst"
            self.bucket.objects.pop(part.removeprefix("s3://safe/")) if place == PLACE else os.remove(part)
            self.assertEqual(self.states(place), ["damaged"])
            self.restart(broker, *broker.options)
            self.assertIn(part, self.await_findings("newest_backup", "backup_fails")[1]["backup_fails"])
            self.assertCountEqual(self.states(place), ["damaged", "whole"])

    def test_a_copy_and_its_original_keep_their_backups_apart(self):
        def made_by(is_copy):
            return {one["backup"] for one in self.backups()
                    if one["state"] == "whole" and ("." in one["backup"]) == is_copy}
        original = self.start("--backup-to", PLACE, "--backup-keep", "1")
        self.await_backup()
        self.assertEqual(original.stop(), 0)
        kept = made_by(False)
        shutil.copytree(original.data, self.home / "snapshot")
        options = (*original.options, "--backup-every", "1s")

        original.options = [*options, "--accept-old-copy", "true"]
        original.start()
        wait_until("the copy deletes none of its own", lambda: len(made_by(True)) > 2, HANG_SECONDS, 0.1)
        flagged = made_by(True)
        self.restart(original, *options)
        wait_until("the confirmed copy deletes its own", lambda: not made_by(True) & flagged, HANG_SECONDS, 0.1)
        self.assertEqual(original.stop(), 0)
        self.assertEqual(made_by(False), kept)
        self.assertEqual(len({one["cluster_id"] for one in self.backups()}), 1)

        of_copy = made_by(True)
        shutil.rmtree(original.data)
        shutil.move(self.home / "snapshot", original.data)
        original.start()
        wait_until("the original replaces its own", lambda: not made_by(False) & kept, HANG_SECONDS, 0.1)
        self.assertEqual(made_by(True), of_copy)

    def test_a_user_who_may_not_see_every_topic_gets_an_incomplete_backup(self):
        self.use_secured_broker()
        self.do("produce seen", stdin="message\n")
        self.do("user add backup", stdin="secret\n")
        self.do("acl allow backup describe,describe-configs --group * --cluster")
        for number, (rule, is_whole) in enumerate((("allow backup read,describe-configs --topic seen", False),
                                                   ("allow backup read,describe-configs --topic *", True),
                                                   ("deny other all --topic seen", True),
                                                   ("deny backup all --topic seen", False))):
            self.log_in("admin", "secret")
            self.do(f"acl {rule}")
            self.log_in("backup", "secret")
            saved = self.home / f"saved-{number}"
            code, _, err = self.attempt(f"backup {saved}")
            self.assertEqual(code, 0 if is_whole else NOT_DELIVERED, f"{rule}: {err}")
            for text in err, (saved / "cluster.json").read_text():
                self.assertEqual("may not describe every topic" in text, not is_whole, text)


if __name__ == "__main__":
    unittest.main()

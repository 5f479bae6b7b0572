"""Each source of a bucket's keys, against a mock on the loopback."""
import json
import time
import unittest
from urllib.parse import parse_qsl

from _bucket import KEY, PLACE, SECRET, BucketTest, Mock, error
from _commands import REFUSED, USAGE

ROLE = "arn:aws:iam::1:role/backup"


class Keys(BucketTest):
    def setUp(self):
        super().setUp()
        self.start()
        for topic in "abc":
            self.do(f"produce {topic}", stdin="message\n")
        self.asked, self.life_seconds = [], 3600
        self.agent = Mock(self.answer)
        self.addCleanup(self.agent.close)
        self.token = self.home / "token"
        self.token.write_text("first\n")

    def answer(self, request):
        if request.path == "/latest/api/token":
            return (200, b"session") if request.headers["X-aws-ec2-metadata-token-ttl-seconds"] else (400, b"")
        if request.path.startswith("/latest") and request.headers["X-aws-ec2-metadata-token"] != "session":
            return 401, b""
        if request.path.endswith("/security-credentials/"):
            return 200, b"backup-role"
        self.asked.append((request.path, request.headers["Authorization"], dict(parse_qsl(request.body.decode()))))
        key = f"ROLE{len(self.asked)}"
        self.bucket.keys[key] = (f"secret-{key}", f"token-{key}")
        keys = {"AccessKeyId": key, "SecretAccessKey": f"secret-{key}",
                "SessionToken" if request.command == "POST" else "Token": f"token-{key}",
                "Expiration": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + self.life_seconds))}
        if request.command != "POST":
            return 200, json.dumps(keys).encode()
        text = "".join(f"<{name}>{value}</{name}>" for name, value in keys.items())
        for name in "Credentials", "AssumeRoleWithWebIdentityResult", "AssumeRoleWithWebIdentityResponse":
            text = f"<{name}>{text}</{name}>"
        return 200, text.encode()

    def back_up(self, flags=""):
        """The keys of its four requests."""
        self.bucket.used.clear()
        self.do(f"backup {PLACE} --records {flags}")
        return self.bucket.used

    def after_first_request(self, action):
        def trouble(_, serve):
            answer = serve()
            self.bucket.mend()
            action()
            return answer
        self.bucket.trouble = trouble

    def use_web_identity(self):
        self.set_variables(AWS_ROLE_ARN=ROLE, AWS_WEB_IDENTITY_TOKEN_FILE=str(self.token),
                           AWS_ENDPOINT_URL_STS=self.agent.url)

    def test_a_file_comes_first_and_is_read_again_after_a_refusal(self):
        def rotate(key):
            self.bucket.keys = {key: ("secret", None)}
            file.write_text(f"[other]\naws_access_key_id = NO\n\n[default]\r\naws_access_key_id = {key}\r\n"
                            "aws_secret_access_key=secret\n[last]\naws_secret_access_key = no\n")
        file = self.home / "keys"
        rotate("OLD")
        self.after_first_request(lambda: rotate("NEW"))
        self.assertEqual(self.back_up(f"--bucket-keys {file}"), ["OLD", "NEW", "NEW", "NEW"])

    def test_a_source_that_is_set_wrongly_has_no_successor(self):
        self.fails(f"backup {PLACE} --bucket-keys {self.token}", USAGE, "aws_access_key_id")
        self.set_variables(AWS_ACCESS_KEY_ID=KEY, AWS_CONTAINER_CREDENTIALS_FULL_URI=self.agent.url)
        self.fails(f"backup {PLACE}", USAGE, "AWS_SECRET_ACCESS_KEY")
        self.assertEqual((self.asked, self.bucket.used), ([], []))

    def test_variables_may_have_a_token(self):
        self.bucket.keys[KEY] = (SECRET, "token")
        self.set_variables(AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET, AWS_SESSION_TOKEN="token")
        self.assertEqual(self.back_up(), [KEY] * 4)

    def test_a_web_identity_reads_its_token_again_when_the_keys_have_expired(self):
        def expire():
            self.token.write_text("second")
            self.bucket.keys["ROLE1"] = ("", "expired")
        self.use_web_identity()
        self.after_first_request(expire)
        self.assertEqual(self.back_up(), ["ROLE1", "ROLE2", "ROLE2", "ROLE2"])
        self.assertEqual([(form["RoleArn"], form["RoleSessionName"], form["WebIdentityToken"])
                          for _, _, form in self.asked], [(ROLE, "kontiki", "first"), (ROLE, "kontiki", "second")])

    def test_keys_are_renewed_ahead_and_outlast_a_failed_renewal(self):
        self.use_web_identity()
        self.life_seconds = 600
        self.assertEqual(self.back_up(), ["ROLE1", "ROLE2", "ROLE3", "ROLE4"])
        self.after_first_request(lambda: setattr(self.agent, "answer", lambda _: error(503, "Unavailable")))
        self.assertEqual(self.back_up(), ["ROLE5"] * 4)

    def test_a_refusal_does_not_show_the_token(self):
        self.use_web_identity()
        self.agent.answer = lambda _: (403, b"<ErrorResponse><Error><Code>AccessDenied</Code>"
                                            b"<Message>first is wrong</Message></Error></ErrorResponse>")
        code, _, err = self.attempt(f"backup {PLACE}")
        self.assertEqual(code, REFUSED)
        self.assertIn("AccessDenied", err)
        self.assertNotIn("first", err)

    def test_a_container_sends_its_token(self):
        self.set_variables(AWS_CONTAINER_CREDENTIALS_FULL_URI=f"{self.agent.url}/keys",
                           AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=str(self.token))
        self.assertEqual(self.back_up(), ["ROLE1"] * 4)
        self.assertEqual(self.asked, [("/keys", "first", {})])

    def test_only_the_flag_chooses_the_role_of_the_instance(self):
        self.set_variables(AWS_EC2_METADATA_SERVICE_ENDPOINT=self.agent.url)
        self.fails(f"backup {PLACE}", USAGE, "the bucket needs keys")
        self.set_variables(AWS_EC2_METADATA_SERVICE_ENDPOINT=self.agent.url, AWS_ACCESS_KEY_ID=KEY,
                           AWS_SECRET_ACCESS_KEY=SECRET)
        self.assertEqual(self.back_up("--bucket-instance-role true"), ["ROLE1"] * 4)
        self.assertEqual([path for path, _, _ in self.asked],
                         ["/latest/meta-data/iam/security-credentials/backup-role"])


if __name__ == "__main__":
    unittest.main()

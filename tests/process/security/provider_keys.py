"""A valid token is never called invalid, whichever provider has issued it and whatever the state of its keys."""
import json
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from urllib.parse import parse_qs

from _certificates import write_settings
from _cluster import wait_until
from _commands import DEGRADED, USAGE, CommandTest
from _http import Http
from _login_wire import Wire
from _provider import SECRET, Key, Provider

SASL_AUTHENTICATION_FAILED = 58


class GuardedProvider(Provider):
    """It can ask for a bearer token before it shows its keys, and it notes the forms that it gets."""
    wanted = None

    def answer(self, path, authorization):
        if self.wanted and authorization != "Bearer " + self.wanted:
            return 403, {}
        return super().answer(path, authorization)

    def handler(self):
        forms = self.forms = []

        class Handler(super().handler()):
            def do_POST(self):
                forms.append(parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode()))
                del self.headers["Content-Length"]
                self.do_GET()

        return Handler


class ProviderKeys(CommandTest):
    def provider(self, name):
        (self.home / name).mkdir()
        provider = GuardedProvider(self.home / name)
        self.addCleanup(provider.stop)
        return provider

    def start(self, issuers, *options):
        self.use_secured_broker("--oauth-issuer", issuers, "--oauth-audience", "kontiki", *options)
        self.broker, = self.brokers

    def by_kafka(self, token):
        with closing(Wire(self.broker)) as wire:
            return wire.log_in("OAUTHBEARER", f"n,,\1auth=Bearer {token}\1\1")

    def by_http(self, token):
        """(status, the user or the reason)"""
        status, answer = Http(self.broker).ask("GET", "/api/session", Authorization="Bearer " + token)
        return status, answer["user" if status == 200 else "message"]

    def test_tokens_of_several_providers(self):
        plain, cognito, kubernetes = map(self.provider, ("plain", "cognito", "kubernetes"))
        kubernetes.wanted = "of-the-pod"
        (self.home / "pod-token").write_text("of-the-pod\n")
        self.start(f"{plain.issuer}, {cognito.issuer},{kubernetes.issuer}", "--oauth-audience-claim", ",client_id,",
                   "--oauth-keys-token", f",,{self.home}/pod-token", "--oauth-name-prefix", ",aws/,k8s/",
                   "--oauth-groups-claim", ",cognito:groups,kubernetes.io.namespace")
        wait_until("all keys are there", lambda: self.attempt("cluster health")[0] == 0)

        def of_cognito(provider, client):
            claims = provider.claims(client_id=client, **{"cognito:groups": ["ops"]})
            del claims["aud"]
            return provider.keys[0].sign(claims)

        of_pod = kubernetes.token(aud=["kontiki"], **{"kubernetes.io": {"namespace": "pay"}})
        self.do("topic create t")
        for token, user, group in ((plain.token(), "billing", "ops"), (of_pod, "k8s/billing", "k8s/pay"),
                                   (of_cognito(cognito, "kontiki"), "aws/billing", "aws/ops")):
            with self.subTest(user):
                self.assertEqual((self.by_kafka(token), self.by_http(token)), (0, (200, user)))
                client = Http(self.broker, headers={"Authorization": "Bearer " + token})
                self.assertEqual(client.get("/topics"), [])
                self.do(f"acl allow Group:{group} describe --topic t")
                wait_until("the group's rule applies", lambda: client.get("/topics") == ["t"])
        for reason, token in (("audience", of_cognito(cognito, "other")),
                              ("--oauth-audience-claim", of_cognito(plain, "kontiki")),
                              ("signature", plain.token(iss=kubernetes.issuer)), ("issuer", plain.token(iss="other"))):
            with self.subTest(reason):
                self.assertEqual(self.by_kafka(token), SASL_AUTHENTICATION_FAILED)
                self.assertIn(reason, self.by_http(token)[1])

        self.at = (*self.at[:2], "-F", write_settings(self.home / "auth0.conf", {
            "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
            "sasl.oauthbearer.token.endpoint.url": plain.issuer + "/token", "sasl.oauthbearer.client.id": "billing",
            "sasl.oauthbearer.client.secret": SECRET, "sasl.oauthbearer.audience": "https://kontiki/a b"}))
        self.do("topic list")
        self.assertEqual(plain.forms[0]["audience"], ["https://kontiki/a b"])

    def test_lists_that_do_not_fit_the_issuers_are_refused(self):
        (self.home / "users").write_text("admin:secret\n")
        two = "https://127.0.0.1:1,https://127.0.0.1:2"
        for issuers, flag, value in ((two, "--oauth-keys", "https://127.0.0.1:1/keys"),
                                     (two, "--oauth-keys-token", str(self.home / "users")),
                                     (two, "--oauth-user-claim", "a,b,c"), (two + ",", "--oauth-issuer", None)):
            code, _, err = self.try_kontiki("server", "--check", "--users", str(self.home / "users"), "--oauth-issuer",
                                            issuers, "--oauth-audience", "a", *((flag, value) if value else ()))
            self.assertEqual(code, USAGE)
            self.assertIn(flag + " must", err)

    def test_a_new_key_is_awaited_after_a_search_in_vain(self):
        provider = self.provider("one")
        self.start(provider.issuer)
        withdrawn = Key(self.folder, "withdrawn", "ES256").sign(provider.claims())
        self.assertEqual(self.by_kafka(withdrawn), SASL_AUTHENTICATION_FAILED)
        provider.keys.append(Key(self.folder, "new", "ES256"))
        fetches = provider.paths.count("/keys")
        with ThreadPoolExecutor() as pool:
            kafka, http = pool.submit(self.by_kafka, provider.token()), pool.submit(self.by_http, provider.token())
        self.assertEqual((kafka.result(), http.result()), (0, (200, "billing")))
        self.assertEqual(provider.paths.count("/keys"), fetches + 1)

    def test_missing_keys_are_shown_and_clients_come_again(self):
        provider = self.provider("one")
        provider.wanted = "nobody has it"
        self.start(provider.issuer)
        token, admin = provider.token(), Http(self.broker, "admin:secret")
        keys, failures = (f'kontiki_oauth_keys{end}{{issuer="{provider.issuer}"}}' for end in ("", "_failures"))
        self.assertIsNone(self.by_kafka(token))
        with Http(self.broker).open("GET", "/api/topics", Authorization="Bearer " + token) as answer:
            self.assertEqual((answer.status, answer.headers["Retry-After"]), (503, "1"))
        self.fails("cluster health", DEGRADED, f"broker 1 has no keys of the identity provider {provider.issuer}")
        self.assertIn("has no keys", json.dumps(admin.get("/api/cluster")["problems"]))
        self.assertEqual(admin.metric(keys), 0)
        self.assertGreater(admin.metric(failures), 0)

        provider.wanted = None
        wait_until("the keys are there", lambda: admin.metric(keys) == 1 and admin.metric(failures) == 0)
        self.assertEqual((self.by_kafka(token), self.by_http(token)), (0, (200, "billing")))
        self.do("cluster health")


if __name__ == "__main__":
    unittest.main()

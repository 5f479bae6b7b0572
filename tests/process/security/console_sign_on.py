"""The console's single sign-on over plain HTTP: its flags, its rules, and each bad input."""
import json
import unittest
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import parse_qsl, urlsplit

from _certificates import Certificates
from _cluster import HANG_SECONDS, wait_until
from _commands import USAGE
from _http import Http
from _provider import SECRET, Key, base64url
from _sign_on import CALLBACK, CLIENT, CONSOLE, SignOnTest, Visitor
from _stepped_clock import SteppedClock

NOT_LOGGED_IN, FORBIDDEN = 40101, 40301
NOT_BEGUN = "this browser has not begun this login"


class Flags(SignOnTest):
    def test_a_broker_does_not_start_with_wrong_flags(self):
        (self.home / "empty").write_text("\n")
        two = {"oauth_issuer": f"{self.provider.issuer},{self.provider.issuer}/b", "oauth_name_prefix": "a/,b/"}
        for changes, words in [
            ({"oauth_issuer": None}, "needs both --oauth-issuer"),
            ({"oauth_console_url": None}, "needs --oauth-console-url"),
            ({"oauth_console_client": None}, "needs --oauth-console-client"),
            ({"users": None, "acls": None}, "needs --users"),
            ({"acls": None}, "needs --acls true"),
            ({"acls": "prepare"}, "needs --acls true"),
            ({"allow.everyone.if.no.acl.found": "true"}, "every account of the provider"),
            ({"oauth_console_url": "http://ops.example.com/"}, "must be an https:// URL"),
            ({"oauth_console_url": CONSOLE + "?a=b"}, "without a query or a fragment"),
            ({"oauth_console_url": CONSOLE + "#/queues"}, "without a query or a fragment"),
            ({"oauth_console_url": CONSOLE + ";Domain=example.com"}, "without a query or a fragment"),
            ({"oauth_console_url": CALLBACK}, "the console's own address"),
            ({"oauth_console_secret": SECRET}, "cannot read the secret"),
            ({"oauth_console_secret": self.home / "empty"}, "must hold the secret"),
            ({"oauth_console_scopes": "profile email"}, "must have the scope openid"),
            ({"oauth_console_session": "4m"}, "--oauth-console-session"),
            ({"oauth_console_session": "8d"}, "--oauth-console-session"),
            (two, "--oauth-console-issuer must name"),
            ({**two, "oauth_console_issuer": self.provider.issuer + "/c"}, "must be one of --oauth-issuer"),
        ]:
            with self.subTest(changes):
                code, out, err = self.try_kontiki("server", "--data", str(self.home / "data"), *self.flags(**changes))
                self.assertEqual(code, USAGE, err)
                self.assertIn(words, err)
                self.assertNotIn(SECRET, out + err)

    def test_a_client_without_a_secret_at_the_second_issuer_with_a_file_of_keys(self):
        certificates = Certificates(self.folder)
        certificates.make_authority("ca")
        certificates.make("provider", "ca")
        first = self.provider
        self.use_provider((certificates.file("provider"), certificates.key("provider")))
        self.provider.secret = ""
        self.provider.described["authorization_endpoint"] = self.provider.issuer + "/authorize?policy=staff"
        (self.home / "keys").write_text(json.dumps(self.provider.key_set()))
        self.start(oauth_issuer=f"{first.issuer},{self.provider.issuer}", oauth_name_prefix="a/,b/",
                   oauth_keys=f",{self.home}/keys", oauth_ca="," + certificates.file("ca"), oauth_console_secret=None,
                   oauth_console_issuer=self.provider.issuer, oauth_console_scopes="openid,teams",
                   oauth_audience_claim="client_id", oauth_user_claim="email")
        asked = dict(parse_qsl(urlsplit(Visitor(self.brokers[0]).begin()).query))
        self.assertEqual((asked["policy"], asked["scope"]), ("staff", "openid teams"))
        session = self.sign_in(email="ann@example.com", email_verified=True).session()
        self.assertEqual((session["user"], session["groups"]), ("b/ann@example.com", ["b/support"]))
        for no in False, "false":
            self.refused("has not verified the e-mail address", email="ann@example.com", email_verified=no)
        self.refused("the token has the issuer", key=first.keys[0], iss=first.issuer, email="ann@example.com")

    def test_the_secret_goes_into_the_form_if_the_provider_takes_no_basic(self):
        self.provider.described["token_endpoint_auth_methods_supported"] = ["client_secret_post"]
        self.start()
        self.sign_in()
        (form, authorization), = self.provider.exchanges
        self.assertEqual((form["client_secret"], authorization), (SECRET, None))
        self.provider.secret = "a new one"
        self.refused("invalid_client, *** is not the secret")
        (self.home / "secret").write_text("a new one")
        self.sign_in()
        self.expect_no_secret_in()


class Logins(SignOnTest):
    def test_a_login_begins_ends_and_works_at_three_brokers(self):
        one, two, three = self.start(1, 2, 3)
        self.do("queue create jobs")
        self.assertIn(CALLBACK, one.log_text())
        visitor = Visitor(one)
        first, second = visitor.begin("#/queues/jobs?state=dead"), visitor.begin("#/topics")  # two tabs
        self.assertEqual(list(visitor.attributes.values()), 2 * [{"Max-Age=600", "HttpOnly", "SameSite=Lax", "Secure"}])
        groups = ["support", *(f"a group with a long name, number {number:03}" for number in range(199))]
        for url, page in (first, "#/queues/jobs?state=dead"), (second, "#/topics"):
            query = self.provider.authorize(url, groups=groups, email="ann@example.com")
            query.update(iss=self.provider.issuer, authuser="0")
            self.assertEqual(visitor.finish(query, two), CONSOLE + page)
        self.assertRegex(str(visitor.cookies), r"^{'kontiki-2': '\w{30}'}$")
        self.assertEqual(visitor.attributes["kontiki-2"],
                         {"Path=/kontiki/", "Max-Age=28800", "HttpOnly", "SameSite=Strict", "Secure"})
        session = visitor.session(three)
        self.assertEqual((session["user"], session["name"]), ("ann", "ann@example.com"))
        self.assertEqual(session["groups"], sorted(groups))
        self.assertEqual(self.logged(event="login", mechanism="OIDC", broker=2)["user"], "ann")

        wait_until("the queue is known", lambda: visitor.http(three).get("/api/topics?filter=jobs")["total"])
        self.assertEqual(visitor.change("POST", "/api/queues/jobs/purge", {}, three)[1]["error_code"], FORBIDDEN)
        self.logged(event="request_refused", user="ann")
        status, answer = visitor.http(three).ask("POST", "/api/topics", {"name": "t"})
        self.assertEqual((status, "X-Kontiki-Token" in answer["message"]), (403, True))
        self.do("acl deny ann all --topic *")
        wait_until("the rule counts", lambda: visitor.http(three).get("/api/topics")["total"] == 0)

        self.provider.stop()
        self.assertEqual(visitor.session(one)["user"], "ann")
        self.assertEqual(Http(one).post("/api/session", {"user": "admin", "password": "secret"})["user"], "admin")
        self.assertEqual(visitor.change("DELETE", "/api/session", broker=three)[0], 200)
        self.assertEqual([visitor.session(broker)["user"] for broker in self.brokers], [None] * 3)
        self.expect_no_secret_in(visitor.heard)

    def test_the_link_waits_for_the_level_and_the_health_names_other_flags(self):
        one, two, three = self.make_brokers(1, 2, 3, options=self.flags())
        three.options = self.flags(feature_level=12, oauth_console_session="1h")
        self.launch(one, two, three)
        self.assertIsNone(Http(one).get("/api/session")["provider"])
        visitor = Visitor(one)
        self.expect_refusal(visitor, visitor.begin(), "needs the feature level 13")
        finding = "broker 3 has other settings than the cluster: oauth-console-session is 1h, but 8h on brokers 1, 2"
        wait_until("the finding", lambda: finding in self.attempt("cluster health")[1], HANG_SECONDS)
        self.assertEqual(three.stop(), 0)
        three.options = self.flags()
        three.start()
        self.await_link(one)
        self.assertEqual(self.sign_in().session()["user"], "ann")

    def test_names_groups_and_rights(self):
        broker, = self.start()
        self.assertIsNone(self.sign_in().http().get("/api/rights")["grant"])
        stranger = self.sign_in(sub="o'hara; rm", groups=None, preferred_username="Kim", email_verified=False)
        self.assertEqual((stranger.session()["name"], stranger.session()["groups"]), ("Kim", []))
        self.assertEqual(stranger.http().get("/api/rights")["grant"],
                         "kontiki acl allow 'o'\\''hara; rm' read --topic '*'\n"
                         "kontiki acl allow 'o'\\''hara; rm' describe,describe-configs "
                         "--topic '*' --group '*' --cluster")
        id_token = self.provider.token(aud=CLIENT)
        self.assertEqual(Http(broker).code("GET", "/api/topics", Authorization="Bearer " + id_token), NOT_LOGGED_IN)

        self.assertEqual(self.refused("is in the --users file", sub="admin")["user"], "admin")
        ann = self.sign_in()
        (self.home / "users").write_text("admin:secret\nann:other\n")
        wait_until("ann has a password", lambda: Http(broker, "ann:other").ask("GET", "/api/users")[0] == 200,
                   HANG_SECONDS, every=0.2)
        self.assertEqual(ann.http().code("GET", "/api/users"), NOT_LOGGED_IN)

    def test_one_account_pushes_out_only_its_own_sessions(self):
        self.start()
        bob, first = self.sign_in(sub="bob"), self.sign_in()
        last = [self.sign_in() for _ in range(100)][-1]
        self.assertEqual([one.session()["user"] for one in (bob, first, last)], ["bob", None, "ann"])

    def test_a_session_outlasts_its_token_and_its_end_stops_a_stream(self):
        clock = SteppedClock(self.folder)
        broker, = self.make_brokers(1, options=self.flags(oauth_console_session="20m"))
        clock.govern(broker)
        self.launch(broker)
        self.await_link(broker)
        self.do("produce t", stdin="first\n")
        self.provider.lifetime = 60
        visitor, slow = self.sign_in(), Visitor(broker)
        query = self.provider.authorize(slow.begin("#/topics"))
        clock.step(601)
        self.expect_refusal(slow, slow.finish(query), "began more than ten minutes ago")
        with visitor.http().open("GET", "/topics/t/messages?from=beginning&follow=true") as stream:
            self.assertEqual(json.loads(next(line for line in stream if line.strip()))["value"], "first")
            clock.step(600)
            self.assertEqual(json.loads(stream.read())["error_code"], NOT_LOGGED_IN)
        self.assertIsNone(visitor.session()["user"])


class BadInput(SignOnTest):
    def test_only_a_page_of_the_console_is_kept(self):
        broker, = self.start()
        for asked, kept in [("https://other.example.com/", ""), ("//other.example.com", ""), ("#x", ""), ("../x", ""),
                            ("#/" + "=" * 600, ""), ("#/a b\r\nSet-Cookie: é", "#/a%20b%0D%0ASet-Cookie:%20%C3%A9")]:
            visitor = Visitor(broker)
            self.assertEqual(visitor.finish(self.provider.authorize(visitor.begin(asked))), CONSOLE + kept)
        visitor = Visitor(broker)
        newest = [visitor.begin("#/" + "x" * 1000) for _ in range(30)][-1]
        self.assertLess(len(str(visitor.cookies)), 6000)
        self.assertEqual(visitor.finish(self.provider.authorize(newest)), CONSOLE + "#/" + "x" * 1000)

    def test_a_state_and_a_code_serve_once_and_only_in_their_browser(self):
        broker, = self.start()
        owner, other = Visitor(broker), Visitor(broker)
        query = self.provider.authorize(owner.begin())
        self.expect_refusal(other, other.finish(query), NOT_BEGUN)
        state = self.provider.authorize(other.begin())["state"]
        for wrong in query, {"code": query["code"]}, {"state": "x", "error": "call this number"}:
            self.expect_refusal(other, other.finish(wrong), NOT_BEGUN)
        (name, value), = owner.cookies.items()
        changed = Visitor(broker)
        changed.cookies[name] = value + base64url(b"#/x")
        self.expect_refusal(changed, changed.finish(query), NOT_BEGUN)
        self.assertEqual(self.provider.exchanges, [])

        self.assertEqual(owner.finish(query), CONSOLE)
        self.assertEqual((owner.finish(query), NOT_BEGUN in owner.refusal()), (CONSOLE + "?refused", True))
        copy = Visitor(broker)
        copy.cookies[name] = value
        self.expect_refusal(copy, copy.finish(query), "invalid_grant, the code *** is not valid")
        foreign = self.provider.authorize(Visitor(broker).begin())["code"]
        self.expect_refusal(other, other.finish({"state": state, "code": foreign}), "invalid_grant")
        self.expect_no_secret_in(owner.heard, other.heard, copy.heard)

    def test_wrong_tokens_and_answers(self):
        broker, = self.start()
        forged = Key(self.folder, "forged", "ES256")
        forged.name = self.provider.keys[0].name
        for claims, words in [({"nonce": "other"}, "lacks the nonce"), ({"nonce": None}, "lacks the nonce"),
                              ({"iss": self.provider.issuer + "/other"}, "the token has the issuer"),
                              ({"aud": "kontiki"}, 'is for the audience ["kontiki"]'),
                              ({"aud": [CLIENT, "mail"], "azp": "mail"}, 'was issued to the client "mail"'),
                              ({"exp": 1}, "the token expired"), ({"sub": None}, "has no user name"),
                              ({"key": forged}, "wrong signature"),
                              ({"picture": "x" * 24_000}, "more than 30720 bytes")]:
            with self.subTest(words):
                self.refused(words, **claims)
        for changes, words in [({"id_token": None}, "without an ID token"), ({"id_token": "a.b"}, "is no signed JWT"),
                               ({"more": "x" * (256 << 10)}, "more than 256 KiB"),
                               ({"more": "x" * 2**21}, "more than 1 MiB")]:
            with self.subTest(words):
                self.provider.rewrite = lambda body, changes=changes: {**body, **changes}
                self.refused(words)
        for query, words in [({}, "has sent no code"), ({"code": "c", "iss": "other"}, 'has the issuer "other"'),
                             ({"error": "access_denied", "error_description": "<b>no</b>;\r\nX: y" + "é" * 900},
                              "the provider answers: access_denied, <b>no</b>;\\x0d\\x0aX: y")]:
            visitor = Visitor(broker)
            ended_at = visitor.finish({"state": self.provider.authorize(visitor.begin("#/topics"))["state"], **query})
            self.assertEqual(ended_at, CONSOLE + "?refused#/topics")
            self.expect_refusal(visitor, ended_at, words)
            self.assertEqual(visitor.cookies, {})
        self.expect_no_secret_in()

    def test_a_wrong_description_sends_nobody_anywhere(self):
        broker, = self.start()
        own = self.provider.issuer
        for changes, words in [({"token_endpoint": None}, "names no token_endpoint"),
                               ({"authorization_endpoint": "javascript:void(0)"}, "is no https:// URL"),
                               ({"authorization_endpoint": own + "/a\r\nX: y"}, "is no https:// URL"),
                               ({"issuer": own + "/other"}, "correct --oauth-issuer")]:
            self.provider.described = changes
            visitor = Visitor(broker)
            self.expect_refusal(visitor, visitor.begin(), words)
        self.provider.stop()
        self.expect_refusal(visitor, visitor.begin(), "cannot be read")

    def test_a_silent_provider_holds_up_sixteen_logins_and_nothing_else(self):
        broker, = self.start()
        ann = self.sign_in()
        visitors = [Visitor(broker) for _ in range(17)]
        queries = [self.provider.authorize(one.begin()) for one in visitors]
        self.provider.answers.clear()
        with ThreadPoolExecutor(len(visitors)) as pool:
            ends = pool.map(Visitor.finish, visitors, queries)
            wait_until("the provider is asked", lambda: len(self.provider.exchanges) > 1, HANG_SECONDS)
            self.assertEqual(ann.session()["user"], "ann")
            self.assertEqual(set(ends), {CONSOLE + "?refused"})
        reasons = [one.refusal() for one in visitors]
        self.assertEqual(sum("16 other logins wait for the provider" in one for one in reasons), 1, reasons)
        self.assertEqual(sum("timed out" in one for one in reasons), 16, reasons)
        self.provider.answers.set()
        self.sign_in()


if __name__ == "__main__":
    unittest.main()

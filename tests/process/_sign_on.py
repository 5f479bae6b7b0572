"""The console's single sign-on without a browser: a provider whose answers a test chooses, and a visitor with cookies.

Nobody connects to CONSOLE. A Visitor sends each address below it to a broker, as a proxy would.
"""
import base64
import hashlib
import json
import secrets
import threading
from urllib.parse import parse_qsl, quote, unquote, urlencode, urlsplit

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _http import Http
from _provider import SECRET, Provider, base64url

CONSOLE = "https://ops.example.com/kontiki/"
CALLBACK = CONSOLE + "api/session/callback"
CLIENT = "kontiki-console"


class LoginProvider(Provider):
    """It checks what RFC 6749 and RFC 7636 ask of a provider. Its person is "ann", in the group "support"."""

    def __init__(self, folder, certificate=None):
        self.secret = SECRET
        self.described = {}  # changes of its description
        self.grants = {}  # by code, until it is used
        self.hidden = [SECRET]  # all that no log may have
        self.exchanges = []  # the form and the Authorization of each
        self.answers = threading.Event()  # exchanges wait while it is clear
        self.answers.set()
        self.rewrite = lambda body: body  # the answer to a right exchange
        super().__init__(folder, certificate)
        self.server.socket.listen(64)  # for many exchanges at once

    def stop(self):
        self.answers.set()
        super().stop()

    def authorize(self, url, key=None, **changes):
        """The person logs in. Returns the query with which the browser comes back. A claim that is None is left out."""
        assert url.startswith(self.issuer + "/authorize?"), url
        asked = dict(parse_qsl(urlsplit(url).query))
        wanted = {"response_type": "code", "client_id": CLIENT, "redirect_uri": CALLBACK,
                  "code_challenge_method": "S256"}
        assert wanted.items() <= asked.items() and "openid" in asked["scope"].split(), asked
        claims = self.claims(**{"aud": CLIENT, "sub": "ann", "groups": ["support"], "nonce": asked["nonce"], **changes})
        token = (key or self.keys[-1]).sign({name: value for name, value in claims.items() if value is not None})
        code = secrets.token_urlsafe()
        self.grants[code] = asked["code_challenge"], token
        self.hidden += [code, *token.split(".")[1:]]
        return {"code": code, "state": asked["state"]}

    def is_client(self, form, authorization):
        if authorization:
            return authorization == "Basic " + base64.b64encode(f"{CLIENT}:{quote(self.secret)}".encode()).decode()
        return (form.get("client_id"), form.get("client_secret", "")) == (CLIENT, self.secret)

    def exchange(self, form, authorization):
        self.exchanges.append((form, authorization))
        self.hidden.append(form["code_verifier"])
        self.answers.wait(HANG_SECONDS)
        if not self.is_client(form, authorization):
            return 401, {"error": "invalid_client", "error_description": f"{SECRET} is not the secret"}
        challenge, token = self.grants.pop(form["code"], (None, None))
        proof = base64url(hashlib.sha256(form["code_verifier"].encode()).digest())
        if (proof, form["redirect_uri"], form["grant_type"]) != (challenge, CALLBACK, "authorization_code"):
            return 400, {"error": "invalid_grant", "error_description": f"the code {form['code']} is not valid"}
        return 200, self.rewrite({"id_token": token, "access_token": "opaque"})

    def answer(self, path, authorization):
        status, body = super().answer(path, authorization)
        if path == "/.well-known/openid-configuration":
            body.update({"authorization_endpoint": self.issuer + "/authorize", "token_endpoint": self.issuer + "/token",
                         **self.described})
        return status, body

    def handler(self):
        provider = self

        class Handler(super().handler()):
            def do_POST(self):
                form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
                status, body = provider.exchange(form, self.headers.get("Authorization"))
                text = json.dumps(body).encode()
                try:
                    self.send_response(status)
                    self.send_header("Content-Length", str(len(text)))
                    self.end_headers()
                    self.wfile.write(text)
                except ConnectionError:  # the broker has given up
                    self.close_connection = True

        return Handler


class Visitor:
    """The cookies of one browser."""

    def __init__(self, broker):
        self.broker = broker
        self.cookies = {}
        self.attributes = {}  # of each cookie
        self.heard = ""  # the heads and bodies of all redirects

    def http(self, broker=None):
        cookie = "; ".join(f"{name}={value}" for name, value in self.cookies.items())
        return Http(broker or self.broker, headers={"Cookie": cookie})

    def follow(self, url, broker=None):
        """Returns the address to which the answer leads."""
        assert url.startswith(CONSOLE), url
        with self.http(broker).open("GET", url[len(CONSOLE) - 1:], Sec_Fetch_Site="cross-site",
                                    X_Forwarded_Host="other.example.com", Host="other.example.com") as answer:
            body = answer.read().decode()
        assert answer.status == 303, f"{answer.status} {body}"
        self.heard += f"{answer.headers}{body}"
        for line in answer.headers.get_all("Set-Cookie", []):
            pair, *attributes = line.split("; ")
            name, value = pair.split("=", 1)
            self.cookies[name], self.attributes[name] = value, set(attributes)
            if "Max-Age=0" in attributes:
                del self.cookies[name]
        return answer.headers["Location"]

    def begin(self, page="", broker=None):
        """Returns the provider's address, or that of the login page."""
        return self.follow(self.follow(f"{CONSOLE}api/session/login?{urlencode({'page': page})}", broker), broker)

    def finish(self, query, broker=None):
        return self.follow(f"{CALLBACK}?{urlencode(query)}", broker)

    def session(self, broker=None):
        return self.http(broker).get("/api/session")

    def change(self, method, path, body=None, broker=None):
        return self.http(broker).ask(method, path, body, X_Kontiki_Token=self.session(broker)["token"] or "")

    def refusal(self):
        return unquote(self.cookies.pop("kontiki-refusal"))


class SignOnTest(CommandTest):
    def setUp(self):
        super().setUp()
        (self.home / "users").write_text("admin:secret\n")
        (self.home / "secret").write_text(SECRET + "\r\n")
        self.audit = self.home / "audit"
        self.use_provider()

    def use_provider(self, certificate=None):
        self.provider = LoginProvider(self.folder, certificate)
        self.addCleanup(self.provider.stop)

    def flags(self, **changes):
        """A flag is named with _ for -, and None leaves it out."""
        flags = {"users": self.home / "users", "acls": "true", "audit_log": self.audit,
                 "oauth_issuer": self.provider.issuer, "oauth_audience": "kontiki", "oauth_console_client": CLIENT,
                 "oauth_console_secret": self.home / "secret", "oauth_console_url": CONSOLE.rstrip("/"), **changes}
        return [word for name, value in flags.items() if value is not None
                for word in ("--" + name.replace("_", "-"), str(value))]

    def launch(self, *brokers):
        """The group support may read all topics."""
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready(HANG_SECONDS)
        self.use(*brokers)
        self.log_in("admin", "secret")
        self.admin = Http(brokers[0], "admin:secret")
        allow = "acl allow Group:support read --topic * --group *"
        wait_until("the rule is stored", lambda: self.attempt(allow)[0] == 0, HANG_SECONDS)
        return brokers

    def start(self, *node_ids, **changes):
        brokers = self.launch(*self.make_brokers(*node_ids or (1,), options=self.flags(**changes)))
        for broker in brokers:
            self.await_link(broker)
        return brokers

    @staticmethod
    def await_link(broker):
        wait_until("the link is offered", lambda: Http(broker).get("/api/session")["provider"], HANG_SECONDS)

    def sign_in(self, page="", **claims):
        visitor = Visitor(self.brokers[0])
        ended_at = visitor.finish(self.provider.authorize(visitor.begin(page), **claims))
        self.assertEqual(ended_at, CONSOLE + page, visitor.cookies)
        return visitor

    def logged(self, **fields):
        """The first line of the audit log that has these fields."""
        def find():
            lines = self.audit.read_text().split("\n")[:-1]
            return next((event for event in map(json.loads, lines) if fields.items() <= event.items()), None)
        return wait_until(f"the audit log has {fields}", find, HANG_SECONDS)

    def expect_refusal(self, visitor, ended_at, words):
        """The login page has the reason, the audit log has it too, and there is no session."""
        self.assertEqual(ended_at.split("#")[0], CONSOLE + "?refused")
        reason = visitor.refusal()
        self.assertIn(words, reason)
        self.assertIsNone(visitor.session()["user"])
        return self.logged(event="login_refused", mechanism="OIDC", reason=reason)

    def refused(self, words, **claims):
        visitor = Visitor(self.brokers[0])
        return self.expect_refusal(visitor, visitor.finish(self.provider.authorize(visitor.begin(), **claims)), words)

    def expect_no_secret_in(self, *texts):
        """It also looks at all logs. The brokers have to stop first, so that those are complete."""
        for broker in self.brokers:
            self.assertEqual(broker.stop(), 0)
        whole = "".join((*texts, self.audit.read_text(), *(broker.log_text() for broker in self.brokers)))
        self.assertEqual([one for one in self.provider.hidden if one in whole or one in unquote(whole)], [])

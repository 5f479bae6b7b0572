"""Single sign-on in a real browser, with npm's oidc-provider and nginx. The steps are in sign-on.test.js."""
import json
import re
import shutil
import socket
import subprocess
import unittest

from _console import ROOT, ConsoleTest
from _cluster import HANG_SECONDS, die_with_parent, free_ports, wait_until
from _http import Http
from _node import HERE, run_node
from _stepped_clock import SteppedClock

SECRET = "s3cret: of+the&client%"
NGINX = """
daemon off; master_process off; pid nginx.pid; events {{}}
http {{
    access_log off;
    client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
    server {{ listen 127.0.0.1:{port}; {locations} }}
}}
"""


def location(path, broker):
    """The manual's block, for the paths that begin so."""
    block = re.search(r"location /kontiki/ {.*?}", (ROOT / "docs" / "run" / "console.md").read_text(), re.S).group()
    return block.replace("/kontiki/ ", f"/kontiki/{path} ").replace("localhost:9094/", f"{broker.http}/{path}")


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class SignOn(ConsoleTest):
    def start_nginx(self, brokers):
        """A login begins at the first broker and ends at the next. The last one does all other work."""
        port, = free_ports(1)
        ways = zip(("api/session/login", "api/session/callback", ""), brokers * 3)
        locations = "\n".join(location(*one) for one in ways)
        (self.home / "nginx.conf").write_text(NGINX.format(port=port, locations=locations))
        nginx = subprocess.Popen([shutil.which("nginx") or "/usr/sbin/nginx", "-p", self.folder, "-c", "nginx.conf",
                                  "-e", "stderr"], preexec_fn=die_with_parent)
        self.addCleanup(nginx.wait)
        self.addCleanup(nginx.kill)
        wait_until("nginx listens", lambda: listens(port))
        return f"http://127.0.0.1:{port}/kontiki/"

    def check(self, part, secret, has_proxy):
        """The provider starts after the brokers, so they have no keys at the first login."""
        brokers = self.use(*self.make_brokers(*(1, 2, 3) if part == "cluster" else (1,)))
        url = self.start_nginx(brokers) if has_proxy else f"http://{brokers[0].http}/"
        issuer = f"http://localhost:{free_ports(1)[0]}"
        (self.home / "users").write_text("admin:secret\n")
        (self.home / "secret").write_text(secret + "\n")
        clock = SteppedClock(self.folder)
        for broker in brokers:
            broker.options = ["--users", f"{self.home}/users", "--acls", "true", "--audit-log", f"{self.home}/audit",
                              "--oauth-issuer", issuer, "--oauth-audience", "kontiki", "--oauth-console-url", url,
                              "--oauth-console-client", "kontiki-console", "--oauth-console-session", "1h",
                              *(["--oauth-console-secret", str(self.home / "secret")] if secret else [])]
            if part == "end":
                clock.govern(broker)
            broker.start()
        for broker in brokers:
            broker.wait_ready(HANG_SECONDS)
            wait_until("the link", lambda one=broker: Http(one).get("/api/session")["provider"], HANG_SECONDS)
        self.log_in("admin", "secret")
        setting = {"part": part, "url": url, "issuer": issuer, "secret": secret, "clock": str(clock.file)}
        self.assertEqual(run_node(HERE / "sign-on.test.js", brokers, KONTIKI_CLIENT_CONFIG=self.at[-1],
                                  SIGN_ON=json.dumps(setting)), 0)

    def test_three_brokers_behind_nginx_with_a_secret(self):
        self.check("cluster", SECRET, has_proxy=True)
        events = [json.loads(line) for line in (self.home / "audit").read_text().splitlines()]
        self.assertIn(("request_refused", "ann"), {(one["event"], one["user"]) for one in events})
        self.assertEqual({one["broker"] for one in events if one.get("mechanism") == "OIDC"}, {2, 3})

    def test_behind_nginx_without_a_secret(self):
        self.check("link", "", has_proxy=True)

    def test_directly_with_a_secret(self):
        self.check("link", SECRET, has_proxy=False)

    def test_directly_without_a_secret_until_the_session_ends(self):
        self.check("end", "", has_proxy=False)


if __name__ == "__main__":
    unittest.main()

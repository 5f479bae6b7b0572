"""Runs the image without a container engine: its files read-only, its user, and namespaces of the test's own."""
import json
import os
import shlex
import shutil
import signal
import tarfile
import tempfile
from pathlib import Path

from _deploy import ROOT, DeployTest, attempt, run
from _cluster import HANG_SECONDS, KONTIKI, wait_until

DATA = "/var/lib/kontiki"


class ContainerTest(DeployTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(tempfile.mkdtemp(prefix="kontiki-image-"))
        cls.addClassCleanup(shutil.rmtree, folder)
        cls.archive = Path(run(ROOT / "packaging/image.sh", KONTIKI, folder).strip())
        with tarfile.open(cls.archive) as packed:
            packed.extractall(folder)
        manifest, = json.loads((folder / "manifest.json").read_text())
        cls.tag, = manifest["RepoTags"]
        cls.config = json.loads((folder / manifest["Config"]).read_text())["config"]
        layer, = (folder / name for name in manifest["Layers"])
        cls.root = folder / "root"
        cls.root.mkdir()
        run("tar", "-C", cls.root, "--numeric-owner", "-xf", layer)
        for name in ("etc/hosts", "dev/null"):  # an engine adds these
            (cls.root / name).touch()

    def setUp(self):
        super().setUp()
        self.hosts = self.write("hosts", "127.0.0.1 localhost\n")
        self.networks, self.running = {}, {}
        self.switch = self.add_network("switch")
        run("ip", "-n", self.switch, "link", "add", "br0", "up", "type", "bridge")

    def add_network(self, host):
        network = self.networks[host] = f"kontiki-{os.getpid()}-{len(self.networks)}"
        run("ip", "netns", "add", network)
        self.addCleanup(run, "ip", "netns", "delete", network)
        return network

    def add_host(self, host, *aliases):
        """A network namespace on the test's switch, and a volume as an engine makes it from the image."""
        network, number = self.add_network(host), len(self.networks)
        run("ip", "-n", self.switch, "link", "add", f"port{number}", "up", "master", "br0", "type", "veth",
            "peer", "name", "eth0", "netns", network)
        run("ip", "-n", network, "-batch", "-",
            input=f"link set lo up\nlink set eth0 up\naddress add 10.77.0.{number}/24 dev eth0\n")
        with open(self.hosts, "a") as hosts:
            print(f"10.77.0.{number}", host, *aliases, file=hosts)
        run("cp", "-a", f"{self.root}{DATA}", self.volume(host))

    def volume(self, host):
        return Path(self.folder) / f"volume-{host}"

    def command(self, host, words=None, variables=(), mounts=()):
        """The words that run the image's own command, or `words`, as process 1 of a container."""
        root = str(self.root)
        mounts = {"/etc/hosts": self.hosts, "/dev/null": "/dev/null", DATA: self.volume(host), **dict(mounts)}
        steps = [["mount", "--bind", "-o", "ro", root, root], ["mount", "-t", "proc", "proc", root + "/proc"],
                 *(["mount", "--bind", str(source), root + target] for target, source in mounts.items()),
                 ["exec", "env", "-i", *self.config["Env"], *(f"{name}={value}" for name, value in variables),
                  shutil.which("chroot"), f"--userspec={self.config['User']}", root,
                  *(words or self.config["Entrypoint"] + self.config["Cmd"])]]
        return ["ip", "netns", "exec", self.networks[host], "unshare", "--mount", "--pid", "--fork",
                "sh", "-ec", "\n".join(map(shlex.join, steps))]

    def inside(self, host, *words, stdin=""):
        return run(*self.command(host, words), input=stdin)

    def start(self, host, **how):
        self.running[host] = self.spawn(host, *self.command(host, **how))
        self.addCleanup(self.stop, host, signal.SIGKILL)

    def stop(self, host, number=signal.SIGTERM):
        """Signals process 1 of the container, and returns its exit code."""
        parent = self.running[host]
        if parent.poll() is None:
            for child in attempt("ps", "-o", "pid=", "--ppid", parent.pid).stdout.split():
                os.kill(int(child), number)
        return parent.wait(HANG_SECONDS)

    def is_healthy(self, host):
        return attempt(*self.command(host, self.config["Healthcheck"]["Test"][1:])).returncode == 0

    def wait_healthy(self, *hosts):
        wait_until(f"{hosts} are healthy", lambda: all(map(self.is_healthy, hosts)))

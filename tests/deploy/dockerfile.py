"""The Dockerfile and the compose file of the root, with buildah and Podman on a bootstrapped Debian.

Needs root and micromamba.
"""
import json
import shutil
import unittest

from _deploy import ROOT, SYSTEMS, DeployTest, attempt, conda_tool, run
from _cluster import wait_until

# The store stays, so a further run reuses the base and its packages.
STORE = ("--root", SYSTEMS / "images", "--runroot", "/run/kontiki-images", "--storage-driver", "overlay")
BASE = "localhost/debian-with-micromamba:12"
CERTIFICATES = "/usr/local/share/ca-certificates"


class Dockerfile(DeployTest):
    def build(self, *words):
        if attempt("buildah", *STORE, "inspect", BASE).returncode != 0:
            run("unshare", "--mount", "debootstrap", "--variant=minbase", "bookworm", f"{self.folder}/base")
            container = run("buildah", *STORE, "from", "scratch").strip()
            run("buildah", *STORE, "copy", container, f"{self.folder}/base", "/")
            # The base also stands for the image of micromamba. A proxy may need this machine's own certificates.
            run("buildah", *STORE, "copy", container, shutil.which("micromamba"), "/usr/bin/")
            run("buildah", *STORE, "copy", container, CERTIFICATES, CERTIFICATES)
            run("buildah", *STORE, "commit", "--rm", container, BASE)
        cache = run("ccache", "--get-config", "cache_dir").strip()
        run("buildah", *STORE, "build", "--layers", "--format", "docker", "--isolation", "chroot", "--pull-never",
            "--build-arg", f"BASE={BASE}", "--build-arg", f"MICROMAMBA={BASE}", "--build-arg", "LANG",
            "--volume", f"{cache}:/root/.cache/ccache", *words, timeout=7200)

    def test_the_service_is_built_and_serves_the_loopback_of_its_host(self):
        service = json.loads(run(conda_tool("docker-compose"), "-f", ROOT / "compose.yaml", "config",
                                 "--format", "json"))["services"]["kontiki"]
        self.build("--tag", service["image"], service["build"]["context"])
        self.assertEqual({port["host_ip"] for port in service["ports"]}, {"127.0.0.1"})
        host, inside = self.two_networks()
        podman = ("podman", *STORE, "--runtime", "runc", "--cgroup-manager", "cgroupfs", "--events-backend", "file")
        self.addCleanup(run, *podman, "rm", "--all", "--force", "--volumes")
        run(*podman, "run", "-d", "--name", "kontiki", "--network", f"ns:/run/netns/{inside}",
            "--add-host", "kontiki:10.77.0.2", "--ulimit", "nofile=4096", "--ulimit", "nproc=4096",
            *(f"--env={name}={value}" for name, value in service["environment"].items()), service["image"])
        for port in service["ports"]:  # as Docker's proxy does it
            self.spawn("proxy", "ip", "netns", "exec", host, "socat",
                       f"TCP-LISTEN:{port['published']},bind={port['host_ip']},fork", f"TCP:10.77.0.2:{port['target']}")
        wait_until("it is healthy", lambda: attempt(*podman, "healthcheck", "run", "kontiki").returncode == 0)

        run(*podman, "exec", "kontiki", "kontiki", "queue", "create", "voyages")
        on_host = ("ip", "netns", "exec", host)
        run(*on_host, "kcat", "-P", "-b", "127.0.0.1:9092", "-t", "voyages", input="paddle\n")
        self.assertIn("paddle", run(*on_host, "curl", "-fsS", "localhost:9094/topics/voyages/messages"))
        self.assertIn("<title>", run(*on_host, "curl", "-fsSL", "-H", "Accept: text/html", "localhost:9094"))
        from_neighbour = attempt(*on_host, "curl", "-fsS", "--interface", "10.77.0.3", "10.77.0.2:9094/api/queues")
        self.assertIn("403", from_neighbour.stderr)

    def two_networks(self):
        """The host is the gateway of the container. Its second address stands for another container."""
        host, inside = (f"{self.folder.rsplit('/', 1)[1]}-{name}" for name in ("host", "inside"))
        for name in (host, inside):
            run("ip", "netns", "add", name)
            self.addCleanup(run, "ip", "netns", "delete", name)
        run("ip", "-n", host, "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", inside)
        up = "link set lo up\nlink set eth0 up\naddress add 10.77.0.{}/24 dev eth0\n"
        run("ip", "-n", host, "-batch", "-", input=up.format(1) + "address add 10.77.0.3/24 dev eth0\n")
        run("ip", "-n", inside, "-batch", "-", input=up.format(2) + "route add default via 10.77.0.1\n")
        return host, inside


if __name__ == "__main__":
    unittest.main()

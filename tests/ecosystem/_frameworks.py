"""The rig of the tests with Python's frameworks. They use the built wheel, outside the checkout."""
import functools
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / folder) for folder in ("tests/process", "tools", "bench")]
from _cluster import free_ports  # noqa: E402
from _libraries.python import PythonTest, recipe  # noqa: E402
from _libraries.scene import until  # noqa: E402
from framework_python import framework_python  # noqa: E402
from peers._process import is_open  # noqa: E402
from peers.postgres import PROGRAMS, Postgres  # noqa: E402

SETTINGS = """
INSTALLED_APPS += ["shop"]
MIDDLEWARE.remove("django.middleware.csrf.CsrfViewMiddleware")
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "postgres",
                         "HOST": "127.0.0.1", "PORT": %s, "CONN_MAX_AGE": None}}
"""


@functools.cache
def installed():
    folder = tempfile.TemporaryDirectory()
    subprocess.run([ROOT / "tools/libraries.sh", "wheel", folder.name], check=True)
    subprocess.run(["python3", "-m", "pip", "install", "-q", "--no-index", "--root-user-action=ignore", "-t",
                    folder.name, *Path(folder.name).glob("*.whl")], check=True)
    return folder


class FrameworkTest(PythonTest):
    def setUp(self):
        self.python, self.variables = framework_python(), {**os.environ, "PYTHONPATH": installed().name}
        super().setUp()

    def serve(self, *words):
        """Starts a web server, whose last argument is its port. Returns the program and its URL."""
        [port] = free_ports(1)
        server = self.program(*words, str(port))
        until("the server listens", lambda: is_open(port) or server.poll() is not None)
        return server, f"http://127.0.0.1:{port}"


class DjangoTest(FrameworkTest):
    """A new project on PostgreSQL, with the files of docs/build/django.md and of django_site."""

    def setUp(self):
        super().setUp()
        self.port = self.enterContext(Postgres(Path(self.folder, "postgres"))).servers.partition(":")[2]
        self.program("-m", "django", "startproject", "project", ".").ends()
        shutil.copytree(Path(__file__).with_name("django_site"), Path(self.folder, "shop"))
        for name in ("shop/tasks.py", "shop/views.py"):
            self.save(name, recipe("django.md", f"# {name}"))
        self.configure(SETTINGS % self.port + recipe("django.md", "# settings.py"))
        self.manage("migrate").ends()

    def configure(self, text="", **options):
        self.save("project/settings.py", f"{text}\nTASKS['default']['OPTIONS'] |= {options!r}\n", "a")

    def manage(self, *words):
        return self.program("manage.py", *words)

    def shell(self, code):
        return self.manage("shell", "-v0", "-c", code)

    def leave_rows(self, code):
        """Runs the code as a process that dies right after each commit, so that its rows stay in the outbox."""
        return self.shell(f"from kontiki.django._committer import Committer; Committer.relay = lambda _: 0\n{code}")

    def sql(self, text):
        return subprocess.check_output([PROGRAMS.with_name("psql"), "-h", "127.0.0.1", "-p", self.port, "-U",
                                        "postgres", "-XAtc", text], text=True).split()

    def cut_connections(self):
        self.sql("select pg_terminate_backend(pid, 60000) from pg_stat_activity "
                 "where backend_type = 'client backend' and pid <> pg_backend_pid()")

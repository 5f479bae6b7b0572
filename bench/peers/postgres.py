"""One PostgreSQL with its defaults, which flush each commit."""
import os
import signal
import subprocess
from pathlib import Path

from ._process import Peer, free_ports

PROGRAMS = max(Path("/usr/lib/postgresql").glob("*/bin/postgres"), default=None)


class Postgres(Peer):
    def __init__(self, folder: str | Path, *settings: str, program: str = "") -> None:
        """Each setting is NAME=VALUE. The default program is Debian's."""
        super().__init__(folder)
        self.flags = [f"--{one}" for one in settings]
        self.program = Path(program).resolve() if program else PROGRAMS

    def start(self) -> None:
        assert self.program, "PostgreSQL is not installed (./setup.sh bench)"
        port, = free_ports(1)
        self.servers = f"127.0.0.1:{port}"
        self.probe = [str(self.program.with_name("pg_isready")), "-q", "-h", "127.0.0.1", "-p", str(port),
                      "-U", "postgres"]
        # It refuses to run as root.
        as_user = ["unshare", "--map-user=nobody"] if os.geteuid() == 0 else []
        subprocess.run([*as_user, str(self.program.with_name("initdb")), "-U", "postgres", "--no-sync", "data"],
                       cwd=self.folder, capture_output=True, check=True)
        self.run("postgres", [*as_user, self.program, "-D", "data", "-h", "127.0.0.1", "-p", port, "-k", "",
                              *self.flags])

    def wait_ready(self) -> None:
        self.wait_until("PostgreSQL answers", lambda: subprocess.run(self.probe, check=False).returncode == 0)

    def stop(self) -> None:
        """This signal also ends its children."""
        for process in self.processes:
            process.send_signal(signal.SIGQUIT)
            process.wait()
        super().stop()

"""An S3 server that leaves the cores to the brokers.

rclone stores and lists the objects. nginx stands in front of it, and sends the stored files itself with sendfile.
It checks no signature of such a download.
"""
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import rig  # noqa: F401

# rig has made these importable.
from _bucket import KEY, SECRET
from _cluster import free_ports
from _s3_servers import rclone, serving

ECHO_MODULE = Path("/usr/lib/nginx/modules/ngx_http_echo_module.so")
DELAY_SECONDS = 0.03
NGINX = """
load_module {module};
daemon off;
master_process off;
pid nginx.pid;
events {{}}
http {{
    access_log off;
    sendfile on;
    keepalive_requests 1000000;
    client_max_body_size 0;
    client_body_temp_path spool;
    proxy_temp_path spool;
    fastcgi_temp_path spool;
    scgi_temp_path spool;
    uwsgi_temp_path spool;
    proxy_http_version 1.1;
    proxy_request_buffering off;
    proxy_buffering off;
    proxy_set_header Host $http_host;
    server {{
        listen 127.0.0.1:{port};
        root {folder}/s3;
        location / {{
            set $call $request_method$args;
            if ($call != GET) {{ proxy_pass {rclone}; break; }}
            if (-f {folder}/delayed) {{ echo_sleep {delay}; echo_exec @stored; }}
            try_files $uri @rclone;
        }}
        location @stored {{ try_files $uri @rclone; }}
        location @rclone {{ proxy_pass {rclone}; }}
    }}
}}
"""


@dataclass
class S3:
    """Its bucket is "safe". The objects are the files below FOLDER/s3."""

    folder: Path
    url: str
    pids: list[int]

    def flags(self) -> list[str]:
        return ["--bucket-endpoint", self.url, "--bucket-keys", str(self.folder / "keys")]

    @contextmanager
    def delayed(self) -> Iterator[None]:
        """Each download begins DELAY_SECONDS late."""
        (self.folder / "delayed").touch()
        try:
            yield
        finally:
            (self.folder / "delayed").unlink()


@contextmanager
def s3_server() -> Iterator[S3]:
    nginx = shutil.which("nginx") or shutil.which("nginx", path="/usr/sbin")
    if not nginx or not ECHO_MODULE.exists():
        raise RuntimeError("nginx or its echo module is not installed (./setup.sh bench)")
    with tempfile.TemporaryDirectory() as name, rclone(Path(name)) as store:
        folder = Path(name)
        port, = free_ports(1)
        (folder / "keys").write_text(f"[default]\naws_access_key_id={KEY}\naws_secret_access_key={SECRET}\n")
        (folder / "nginx.conf").write_text(
            NGINX.format(module=ECHO_MODULE, port=port, folder=folder, rclone=store.url, delay=DELAY_SECONDS))
        with serving(port, nginx, "-p", folder, "-c", "nginx.conf", "-e", "stderr") as pid:
            yield S3(folder, f"http://127.0.0.1:{port}", [store.pid, pid])

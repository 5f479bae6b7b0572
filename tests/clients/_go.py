"""The programs of Go's adapters. Each is made of the files in go/ and of folders in adapters/."""
import re
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "tools"))

from downloads import go_program  # noqa: E402

MODULE = HERE / "go"
DEBIAN_SARAMA = "golang-github-shopify-sarama-dev"


def sources(*adapters):
    folders = [MODULE, *(HERE / "adapters" / name for name in adapters)]
    return {one.name: one.read_text() for folder in folders for one in sorted(folder.glob("*.go"))}


def pinned(module):
    return re.search(rf"/{module} v(\S+)", (MODULE / "go.mod").read_text())[1]


def franz():
    return go_program(MODULE, sources("franz"))


def new_sarama():
    """The module has moved from Shopify to IBM."""
    return go_program(MODULE, {name: text.replace("/Shopify/", "/IBM/")
                               for name, text in sources("sarama", "ibm_sarama").items()})


def debian_sarama():
    return go_program(MODULE, sources("sarama"), GO111MODULE="off", GOPATH="/usr/share/gocode")


def debian_version():
    return subprocess.check_output(["dpkg-query", "-W", "-f=${source:Upstream-Version}", DEBIAN_SARAMA], text=True)

"""Both ways of the manual install the Go library outside the tree, without a network, and again after a rename."""
import os
import re
import shutil
import subprocess
import unittest
from pathlib import Path

from _cluster import KONTIKI, ProcessTest, free_ports
from _libraries import ROOT
from _node_workers import Program

NEW_MODULE = "acme.invalid/tools/queue.git/clients/go"
# The manual's job with steps runs through its signal, its sleep and its child.
STEP_TEST = """
func TestRefund(t *testing.T) {
    ctx, client := t.Context(), kontikitest.New(t).Client
    task := kontiki.NewTask[Mail, string]("mail", "refund")
    client.Queue("mail").Ensure(ctx)
    added, _ := task.Add(ctx, client, Mail{To: "ada"})
    client.Queue("mail").Signal(ctx, added, "approval", "bob@example.org")
    worker := kontiki.NewWorker(client, kontiki.WorkerConfig{Queues: []string{"mail"}, Concurrency: 1})
    worker.Handle(Welcome, welcome)
    worker.Handle(task, refund)
    go worker.Run(ctx)
    if result, err := task.Wait(ctx, client, added); result != "ticket of ada: sent" {
        t.Fatal(result, err)
    }
}
"""


class GoPackages(ProcessTest):
    def setUp(self):
        super().setUp()
        self.source = Path(self.folder, "source")
        shutil.copytree(ROOT / "clients/go", self.source / "clients/go")
        for name in ("LICENSE", "Makefile", "docs/build/go.md", "tools/go_module.py"):
            (self.source / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.source / name)
        closed = f"http://127.0.0.1:{free_ports(1)[0]}"
        self.environment = os.environ | {
            "GIT_CONFIG_GLOBAL": f"{self.folder}/gitconfig", "GIT_ALLOW_PROTOCOL": "file:https", "GOPROXY": "off",
            "HTTPS_PROXY": closed, "HTTP_PROXY": closed, "GOMODCACHE": f"{self.folder}/modules",
            "GOFLAGS": "-modcacherw -buildvcs=false", "KONTIKI": os.path.abspath(KONTIKI)}
        self.sh("git init -qb main; git config user.name test; git config user.email test@example.org", self.source)
        self.url = f"http://{self.one_broker().http}"

    def sh(self, commands, folder):
        subprocess.run(["sh", "-ec", commands], cwd=folder, env=self.environment, check=True, timeout=800)

    def install_in_both_ways(self, name):
        self.sh("git add .; git commit -qm test", self.source)
        page = (self.source / "docs/build/go.md").read_text()
        program, steps, test = re.findall("```go\n(.*?)```", page, re.S)
        section = page.partition("## Install\n")[2].partition("\n## ")[0]
        recipes = re.findall(r"(?:^    .*\n)+", section, re.M)
        self.assertEqual(len(recipes), 2)
        for way, recipe in enumerate(recipes):
            user = Path(self.folder, f"{name}-{way}")
            user.mkdir()
            (user / "main.go").write_text(program.replace("http://localhost:9094", self.url))
            recipe = recipe.replace("SOURCE", str(self.source)).replace("REPOSITORY_URL", self.source.as_uri())
            self.sh(f"go mod init mailer\n{recipe}go build", user)
            mailer = Program(self, user / "mailer").awaits("Welcome, ada@example.org")
            mailer.terminate()
            mailer.ends()
        test = test.replace('"testing"', '"context"; "testing"; "time"')
        (user / "main_test.go").write_text(test + steps + STEP_TEST)
        self.sh("go test -vet=off", user)
        return page

    def test_both_ways_before_and_after_a_rename(self):
        old = (ROOT / "clients/go/go.mod").read_text().split()[1]
        self.install_in_both_ways("old")
        self.assertEqual(len(list(Path(self.folder, "modules").glob(f"{old}@*/LICENSE"))), 1)
        self.sh("! make go-module MODULE=acme.invalid/queue", self.source)
        self.sh(f"make go-module MODULE={NEW_MODULE}", self.source)
        self.sh(f"! git grep -F {old}", self.source)
        self.assertIn(NEW_MODULE, self.install_in_both_ways("new"))


if __name__ == "__main__":
    unittest.main()

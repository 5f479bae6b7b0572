"""Workers outlast the stop of a broker. A job that no worker has begun loses neither a try nor its place."""
import json
import re
import subprocess
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, die_with_parent, wait_until
from _commands import CommandTest
from _http import Http, b64, v2_type
from _jobs import JobCalls
from _libraries import WITH_PYTHON_LIBRARY, link_typescript

ROOT = Path(__file__).resolve().parents[3]
JOBS = [str(number) for number in range(600)]


class WorkersThroughStops(JobCalls, CommandTest):
    def done(self):
        file = self.home / "done"
        return file.read_text().split() if file.exists() else []

    def fill(self, flags):
        self.do(f"queue create jobs {flags}")
        self.do("produce jobs", stdin="\n".join(JOBS) + "\n")

    def work(self):
        worker = self.spawn("queue work jobs -j 16 --exec", 'echo "$KONTIKI_OFFSET" >>done')
        wait_until("jobs are done", lambda: len(self.done()) >= 50, HANG_SECONDS)
        return worker

    def each_job_runs_once_through(self, end):
        brokers = self.use(*self.cluster(1, 2, 3))
        self.fill("--tries 1 --lock 1h")
        leader = self.leader_of(brokers, "jobs")
        self.use(*(one for one in brokers if one is not leader))
        self.work()
        end(leader)
        wait_until("all jobs are done", lambda: len(self.done()) >= len(JOBS), HANG_SECONDS)
        wait_until("all jobs are accepted", lambda: self.counts() == [0, 0, 0, 0], HANG_SECONDS)
        self.assertCountEqual(self.done(), JOBS)

    def test_the_leader_is_killed(self):
        self.each_job_runs_once_through(lambda leader: leader.kill())

    def test_the_leader_is_stopped(self):
        self.each_job_runs_once_through(lambda leader: leader.stop())

    def test_a_worker_that_stops_leaves_the_oldest_jobs_first(self):
        broker, = self.use(self.one_broker())
        self.fill("--lock 1h --backoff 0")
        worker = self.work()
        worker.terminate()
        worker.wait(HANG_SECONDS)
        wait_until("no job is locked", lambda: self.counts()[1] == 0)
        done = self.done()
        oldest = [job for job in JOBS if job not in done][:20]
        taken = [Http(broker).post("/queues/jobs/jobs/take?wait=20s")["messages"][0]["value"] for _ in oldest]
        self.assertEqual(taken, oldest)

    def test_a_broker_that_stops_sends_all_of_a_large_take(self):
        broker, = self.use(self.one_broker())
        self.do("queue create jobs")
        self.do("produce jobs -z gzip", stdin=("a" * 20_000 + "\n") * 1000)
        with Http(broker).open("POST", "/queues/jobs/jobs/next?max=1000&wait=20s") as answer:
            locked = self.counts()[1]
            broker.process.terminate()
            with self.assertRaises(subprocess.TimeoutExpired):
                broker.process.wait(4)
            self.assertEqual(Http(broker).ask("GET", "/ready")[0], 503)
            with Http(broker).open("POST", "/queues/jobs/jobs/next", Connection="keep-alive") as refused:
                self.assertEqual((refused.status, refused.headers["Connection"]), (503, "close"))
            self.assertEqual(len(json.load(answer)["messages"]), locked)
        self.assertEqual(broker.process.wait(HANG_SECONDS), 0)

    def outlasts_a_restart(self, text, *command):
        broker, = self.use(self.one_broker())
        self.do("queue create jobs")
        text = text.replace("localhost:9094", broker.http).replace("orders/packers", "jobs/jobs")
        with open(self.home / "done", "w") as done:
            worker = subprocess.Popen([*command, text.replace("./work.sh", "xargs")], stdout=done,
                                      cwd=self.home, env=WITH_PYTHON_LIBRARY, preexec_fn=die_with_parent)
        self.addCleanup(worker.wait)
        self.addCleanup(worker.kill)
        self.do("produce jobs", stdin="before\n")
        wait_until("the first job is accepted", lambda: self.counts() == [0, 0, 0, 0])
        broker.kill()
        broker.start()
        broker.wait_ready()
        self.do("produce jobs", stdin="after\n")
        wait_until("the second job is done", lambda: self.done() == ["before", "after"], HANG_SECONDS)
        return broker

    def test_the_shell_worker_of_the_manual_outlasts_a_restart(self):
        loop, = re.findall("```sh\n(.*?)```", (ROOT / "docs/build/http.md").read_text(), re.S)
        self.outlasts_a_restart(loop, "bash", "-c")

    def test_the_python_worker_of_the_manual_outlasts_a_restart(self):
        self.outlasts_a_restart((ROOT / "examples/workers/worker.py").read_text(), "python3", "-c")

    def test_the_node_worker_of_the_manual_outlasts_a_restart(self):
        link_typescript(self.home)
        program = (ROOT / "examples/workers/worker.mjs").read_text()
        broker = self.outlasts_a_restart(program, "node", "--input-type=module", "-e")
        Http(broker).post("/topics/jobs", {"records": [{"value": b64(b"\xff\xfe")}]}, Content_Type=v2_type("binary"))
        wait_until("the binary job is done", lambda: self.done()[2:] == ["<Buffer", "ff", "fe>"], HANG_SECONDS)


if __name__ == "__main__":
    unittest.main()

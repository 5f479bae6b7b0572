"""The three libraries add and run jobs while brokers, workers and connections are killed.

Each job is stored once, and runs again only if its worker died or lost its lock. LEDGER_JOBS sets the number of jobs.
Beside jobs that crash, hang, leak and compute, every sound job of Python's workers succeeds.
"""
import contextlib
import itertools
import json
import os
import select
import socket
import socketserver
import subprocess
import sys
import threading
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _http import Http
from _libraries import GO_APPLICATION, RACE_OPTIONS, WITH_PYTHON_LIBRARY, compile_go, compile_typescript

JOBS = int(os.getenv("LEDGER_JOBS", "2000"))
ROUNDS = max(JOBS // 5000, 3)  # each kills a broker and a worker
CONCURRENCY = 32
REPEATS_MAX = CONCURRENCY + 1024  # after a crash, as the guarantees say
CUT_EVERY = 20  # of the pieces of answers
APPLICATION = Path(__file__).resolve().parents[1] / "_libraries/ledger_application"
PROGRAMS = (sys.executable, f"{APPLICATION}.py"), ("node", f"{APPLICATION}.mjs"), (GO_APPLICATION, "ledger")


class Cutter(socketserver.ThreadingTCPServer):
    """Passes connections on to a broker, and ends some in place of an answer."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, broker):
        super().__init__(("127.0.0.1", 0), None)
        self.target = tuple(broker.http.split(":"))
        self.pieces = itertools.count(1)
        self.cuts = 0
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def finish_request(self, client, _):
        with contextlib.suppress(OSError), socket.create_connection(self.target) as broker:  # either side is killed
            for side in (client, broker):
                side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while piece := (source := select.select([client, broker], [], [])[0][0]).recv(1 << 16):
                if source is broker and next(self.pieces) % CUT_EVERY == 0:
                    self.cuts += 1
                    return
                (client if source is broker else broker).sendall(piece)


class Application(subprocess.Popen):
    numbers = itertools.count()

    def __init__(self, test, program, role, cutters=()):
        self.output = Path(test.folder, f"{role}-{next(self.numbers)}.out")
        urls = [f"http://127.0.0.1:{cutter.server_address[1]}" for cutter in cutters]
        urls = urls or [f"http://{broker.http}" for broker in test.brokers]
        with open(self.output, "a") as output:
            super().__init__(["setpriv", "--pdeathsig", "KILL", *program, role, str(CONCURRENCY), *urls], text=True,
                             stdin=subprocess.PIPE, stdout=output, env=WITH_PYTHON_LIBRARY | RACE_OPTIONS)
        test.enterContext(self)
        test.addCleanup(self.kill)

    def said(self, word):
        lines = map(str.split, self.output.read_text().split("\n")[:-1])
        return [tuple(map(int, numbers)) for first, *numbers in lines if first == word]

    def awaits_lines(self, count):
        def has_them():
            assert self.poll() is None, f"{self.args} has ended"
            return self.output.read_bytes().count(b"\n") >= count
        wait_until(f"{self.output.name} has {count} lines", has_them, 2 * HANG_SECONDS)


class LibraryLedger(ProcessTest):
    def cutters(self):
        cutters = [self.enterContext(Cutter(broker)) for broker in self.brokers]
        for cutter in cutters:
            self.addCleanup(cutter.shutdown)
        return cutters

    def test_each_job_is_stored_once_and_runs_again_only_for_a_reason(self):
        compile_typescript()
        compile_go()
        brokers = self.cluster(1, 2, 3)
        http = Http(brokers[0])
        http.post("/api/queues", {"name": "ledger", "partitions": 2, "tries": None, "lock_ms": 3000, "keep_ms": None,
                                  "backoff_ms": 0, "backoff_max_ms": 0})
        of_adders, of_workers = self.cutters(), self.cutters()
        adders = [Application(self, program, "add", of_adders) for program in PROGRAMS]
        workers = [Application(self, program, "work", of_workers) for program in PROGRAMS]
        killed = []
        share = JOBS // ROUNDS // len(adders)
        total = 0
        for turn in range(ROUNDS):
            leader = self.leader_of(brokers, "ledger", turn % 2)
            language = turn % len(PROGRAMS)
            for adder in adders:
                print(total, total := total + share, file=adder.stdin, flush=True)
            adders[language].awaits_lines(turn * share + share // 3)
            leader.kill()
            killed.append(workers[language])
            killed[-1].kill()
            workers[language] = Application(self, PROGRAMS[language], "work", of_workers)
            for adder in adders:
                adder.awaits_lines((turn + 1) * share)
            leader.start()
            leader.wait_ready(HANG_SECONDS)

        def is_drained():
            queue = http.ask("GET", "/api/queues/ledger")[1]
            return [queue.get(count) for count in ("ready", "locked", "waiting", "dead")] == [0] * 4
        wait_until("all jobs are finished", is_drained, HANG_SECONDS + JOBS / 500, every=0.2)
        for worker in workers:
            self.assertIsNone(worker.poll())
            worker.terminate()
        for worker in workers + killed:
            worker.wait(HANG_SECONDS)

        stored = sorted((json.loads(one["value"])["data"], one["partition"], one["offset"])
                        for one in http.messages("ledger"))
        self.assertEqual((len(stored), {job for job, _, _ in stored} ^ set(range(total))), (total, set()))
        self.assertEqual({answer for adder in adders for answer in adder.said("added")} ^ set(stored), set())
        runs = sorted(run for worker in workers + killed for run in worker.said("ran"))
        last_tries = dict(runs)
        self.assertEqual((len(last_tries), len(set(runs))), (total, len(runs)), "each job runs, and no try runs twice")
        for worker in workers + killed:
            repeated = {(job, attempt) for job, attempt in worker.said("ran") if attempt < last_tries[job]}
            unexplained = repeated - set(worker.said("lost"))
            self.assertLessEqual(len(unexplained), REPEATS_MAX if worker in killed else 0, unexplained)
        lost_answers = sum(cutter.cuts for cutter in of_adders)
        self.assertGreater(lost_answers, 0)
        print(f"{total} jobs, {len(runs) - total} further runs; {ROUNDS} brokers and workers killed, "
              f"{lost_answers} answers to adds lost")

    def test_sound_jobs_succeed_beside_bad_ones(self):
        http = Http(self.cluster(1, 2, 3)[0])
        queues = "processes", "threads"
        names = (["job"] * 18 + ["leak", "compute"]) * 5
        names[3:3] = ["hang", "crash"]
        for queue in queues:
            http.post("/api/queues", {"name": queue, "partitions": 2, "tries": 3, "lock_ms": 6000, "keep_ms": None,
                                      "backoff_ms": 0, "backoff_max_ms": 0})
            jobs = [{"value": json.dumps({"name": name, "data": n}), "id": str(n)} for n, name in enumerate(names)]
            http.post(f"/queues/{queue}/add", {"jobs": jobs})
        workers = {queue: [] for queue in queues}

        def supervise():
            for queue, started in workers.items():
                if not started or started[-1].poll() is not None:
                    started.append(Application(self, PROGRAMS[0], queue))

        def end_of(queue, number):
            supervise()
            job = http.get(f"/api/queues/{queue}/job?id={number}")
            return job["outcome"] or (job["state"] == "dead" and "dead")
        for queue, (number, name) in itertools.product(queues, enumerate(names)):
            if name != "hang" or queue == "processes":  # a thread that hangs keeps its job
                what = f"the end of job {number} ({name}) in {queue}"
                end = wait_until(what, lambda: end_of(queue, number), 2 * HANG_SECONDS, every=0.2)
                self.assertEqual(end, "dead" if name in ("hang", "crash") else "accepted", what)
        [parent] = workers["processes"]
        self.assertEqual(sorted(job for job, _ in parent.said("ran")), [0, 1, 2, *range(5, len(names))])


if __name__ == "__main__":
    unittest.main()

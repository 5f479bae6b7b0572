"""Runs the lines of docs/build/sqs.md as they are printed there, with the address replaced, against three brokers.

`make clients` runs it. A Celery application loses no task while each broker is killed in turn.
"""
import json
import os
import re
import select
import socket
import socketserver
import subprocess
import sys
import threading
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/process"))

import _npm  # noqa: E402
from _cluster import HANG_SECONDS, ProcessTest, die_with_parent, wait_until  # noqa: E402
from _sqs import JsonSqs, main_in_own_network  # noqa: E402

BLOCKS = re.findall(r"```\w+\n(.*?)```", (ROOT / "docs/build/sqs.md").read_text(), re.S)

CELERY = """
import os
from celery import Celery
{line}
app.conf.update(task_acks_late=True, broker_connection_max_retries=None,
                broker_transport_options={{"visibility_timeout": 5, "wait_time_seconds": 1, "polling_interval": 0.1}})

@app.task(bind=True, max_retries=None)
def work(self, number):
    if number % 3 == 0 and self.request.retries < 2:
        raise self.retry(countdown=0.5)
    with open(os.path.join(os.path.dirname(__file__), "done"), "a") as done:
        print(number, file=done)
"""
JAVASCRIPT = """
import {{ SQSClient, CreateQueueCommand, SendMessageBatchCommand, GetQueueUrlCommand }} from "@aws-sdk/client-sqs";
import {{ Consumer }} from "sqs-consumer";
{line}
const {{ QueueUrl }} = await sqs.send(new CreateQueueCommand({{ QueueName: "jobs" }}));
const MessageAttributes = {{ raw: {{ DataType: "Binary", BinaryValue: Uint8Array.of(0, 255) }} }};
const Entries = [...Array(10).keys()].map(
  (n) => ({{ Id: `e${{n}}`, MessageBody: `ä\\r\\n${{n}}`, MessageAttributes }}));
await sqs.send(new SendMessageBatchCommand({{ QueueUrl, Entries }}));
const missing = await sqs.send(new GetQueueUrlCommand({{ QueueName: "none" }})).catch((error) => error.name);
const done = [];
const consumer = Consumer.create({{
  queueUrl: QueueUrl, sqs, batchSize: 4, waitTimeSeconds: 1, terminateVisibilityTimeout: true,
  attributeNames: ["All"], messageAttributeNames: ["All"],
  handleMessage: async (message) => {{
    if (message.Attributes.ApproximateReceiveCount === "1") throw new Error("the first try fails");
    return message;
  }},
}});
consumer.on("error", (error) => {{ throw error; }});
consumer.on("message_processed", (message) => {{
  if (done.push([message.Body, ...message.MessageAttributes.raw.BinaryValue]) < 10) return;
  console.log(JSON.stringify({{ missing, done: done.sort() }}));
  consumer.stop({{ abort: true }});
}});
consumer.start();
"""


class Balancer(socketserver.BaseRequestHandler):
    """Passes a connection on to the first broker that takes it."""

    def handle(self):
        for broker in self.server.brokers:
            try:
                with socket.create_connection(broker.http.split(":")) as there:
                    return self.relay({self.request: there, there: self.request})
            except ConnectionRefusedError:
                continue
            except ConnectionError:
                break
        return None

    @staticmethod
    def relay(other):
        while True:
            for end in select.select(list(other), [], [])[0]:
                data = end.recv(1 << 16)
                if not data:
                    return
                other[end].sendall(data)


class SqsClients(ProcessTest):
    def setUp(self):
        super().setUp()
        self.cluster(1, 2, 3)
        balancer = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Balancer)
        balancer.daemon_threads, balancer.brokers = True, self.brokers
        threading.Thread(target=balancer.serve_forever, daemon=True).start()
        self.addCleanup(balancer.server_close)
        self.addCleanup(balancer.shutdown)
        self.address = f"localhost:{balancer.server_address[1]}"
        self.sqs = JsonSqs(self.address)
        self.environment = {**os.environ, **dict(re.findall(r"(AWS_\w+)=(\S+)", self.line("export")))}
        self.sqs("CreateQueue", QueueName="first")

    def line(self, word):
        block, = (one for one in BLOCKS if word in one)
        return block.replace("localhost:9094", self.address).strip()

    def output_of(self, *words, folder=None):
        done = subprocess.run(words, env=self.environment, cwd=folder or self.folder, capture_output=True, text=True,
                              timeout=2 * HANG_SECONDS, preexec_fn=die_with_parent, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def unfinished(self, name):
        shown = self.sqs("GetQueueAttributes", QueueUrl=name, AttributeNames=["All"])["Attributes"]
        return sum(int(value) for key, value in shown.items() if key.startswith("ApproximateNumber"))

    def test_boto3(self):
        script = (f"import boto3\n{self.line('boto3.client')}\nurl = sqs.create_queue(QueueName='jobs')['QueueUrl']\n"
                  "sqs.send_message(QueueUrl=url, MessageBody='hello')\n"
                  "print(sqs.receive_message(QueueUrl=url, WaitTimeSeconds=10)['Messages'][0]['Body'])")
        self.assertEqual(self.output_of(sys.executable, "-c", script), "hello\n")

    def test_the_command_line(self):
        words = self.line("aws --endpoint-url").split()
        url = json.loads(self.output_of(*words))["QueueUrl"]

        def aws(call, *more):
            return self.output_of(*words[:words.index("sqs") + 1], call, "--queue-url", url, *more)
        aws("send-message", "--message-body", "hello")
        message, = json.loads(aws("receive-message", "--wait-time-seconds", "10"))["Messages"]
        self.assertEqual((message["Body"], self.unfinished("jobs")), ("hello", 1))
        aws("delete-message", "--receipt-handle=" + message["ReceiptHandle"])
        self.assertEqual(self.unfinished("jobs"), 0)

    def test_javascript(self):
        self.assertEqual(_npm.why_missing("sqs-consumer"), "")
        script = JAVASCRIPT.format(line=self.line("SQSClient"))
        shown = json.loads(self.output_of(_npm.NODE, "--input-type=module", "-e", script, folder=_npm.FOLDER))
        self.assertEqual(shown, {"missing": "QueueDoesNotExist", "done": [[f"ä\r\n{n}", 0, 255] for n in range(10)]})
        self.assertEqual(self.unfinished("jobs"), 0)

    def test_celery_while_each_broker_is_killed(self):
        Path(self.folder, "tasks.py").write_text(CELERY.format(line=self.line("Celery(")))
        done, log = Path(self.folder, "done"), Path(self.folder, "worker.log")
        done.touch()
        with open(log, "w") as out:
            worker = subprocess.Popen([sys.executable, "-B", "-m", "celery", "-A", "tasks", "worker", "-c", "2"],
                                      env=self.environment, cwd=self.folder, stdout=out, stderr=out,
                                      preexec_fn=die_with_parent)
        self.addCleanup(lambda: self.has_failed() and print(log.read_text()[-4000:]))
        self.addCleanup(worker.wait, HANG_SECONDS)
        self.addCleanup(worker.terminate)

        def finished():
            self.assertIsNone(worker.poll(), "the worker has ended")
            return set(map(int, done.read_text().split()))

        def send(first):
            self.output_of(sys.executable, "-B", "-c", "from tasks import work\n"
                           f"for n in range({first}, {first + 20}): work.apply_async((n,), countdown=n % 4)")
        for turn, broker in enumerate(self.brokers):
            send(40 * turn)
            wait_until("the worker is at these tasks", lambda: max(finished(), default=-1) >= 40 * turn, HANG_SECONDS)
            broker.kill()
            send(40 * turn + 20)
            broker.start()
            broker.wait_ready()
            self.wait_in_step(self.brokers, "celery", 3)
        wait_until("all tasks are done", lambda: finished() == set(range(120)), 2 * HANG_SECONDS)
        wait_until("the queue is empty", lambda: self.unfinished("celery") == 0, HANG_SECONDS)


if __name__ == "__main__":
    main_in_own_network()

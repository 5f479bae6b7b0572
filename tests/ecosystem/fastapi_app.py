"""Both forms of the example of docs/build/fastapi.md, and a trace from a request into a child process."""
import json
import unittest
from pathlib import Path
from urllib.request import urlopen

from _frameworks import FrameworkTest, recipe, until

TRACING = """
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider, export
provider = TracerProvider(shutdown_on_exit=False)
exporter = export.ConsoleSpanExporter(out=open("spans", "a"), formatter=lambda span: span.to_json(None) + "\\n")
provider.add_span_processor(export.BatchSpanProcessor(exporter, schedule_delay_millis=3_600_000))
trace.set_tracer_provider(provider)
app, span = kontiki.App(client), trace.get_tracer("test").start_as_current_span

@app.task(backoff=0)
async def work():
    assert kontiki.current_job().attempt == 2
    with span("inside"):
        pass

if __name__ == "__main__":
    with span("request"):
        work.queue.wait(work.add(), 120)
    provider.shutdown()
"""


class FastApi(FrameworkTest):
    def order(self):
        server, url = self.serve("-m", "uvicorn", "main:api", "--port")
        id = json.load(urlopen(f"{url}/statements?year=2026", b""))["id"]
        found = until("the job has a result", lambda: json.load(urlopen(f"{url}/statements/{id}"))["url"])
        self.assertEqual(found, "/files/2026.pdf")
        server.terminate()
        server.logs("Application shutdown complete")

    def test_with_the_worker_command(self):
        self.save("main.py", recipe("fastapi.md", "# main.py"))
        self.program("-m", "kontiki", "worker", "main:tasks")
        self.order()

    def test_in_one_process(self):
        page = recipe("fastapi.md", "# main.py")
        self.save("main.py", page.replace("api = FastAPI()", recipe("fastapi.md", "lifespan")))
        self.order()

    def test_a_trace_continues_in_a_child(self):
        self.save("traced.py", recipe("hooks.md", "Tracing") + TRACING)
        worker = self.program("-m", "kontiki", "worker", "traced:app", "--processes", "1")
        self.program("traced.py").ends()
        worker.terminate()
        worker.ends()
        spans = list(map(json.loads, Path(self.folder, "spans").read_text().splitlines()))
        names = {span["context"]["span_id"]: span["name"] for span in spans}
        self.assertCountEqual(
            [(span["name"], names.get(span["parent_id"]), span["attributes"].get("error.type")) for span in spans],
            [("request", None, None), ("send default", "request", None), ("inside", "process default", None),
             ("process default", "send default", "AssertionError"), ("process default", "send default", None)])


if __name__ == "__main__":
    unittest.main()

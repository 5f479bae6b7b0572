"""The program of the scenario `outbox`: outbox_relay.py BROKER POSTGRES JOBS ROUNDS. It prints each round's rates."""
import json
import sys
import time
from pathlib import Path

import django
from django.conf import settings
from django.core.management import call_command
from django.db import connection


def main(broker: str, postgres: str, jobs: int, rounds: int) -> None:
    sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients/python"))
    from kontiki.django import _options, _outbox
    host, port = postgres.split(":")
    database = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "postgres"}
    settings.configure(INSTALLED_APPS=["kontiki.django"], DATABASES={"default": dict(database, HOST=host, PORT=port)})
    django.setup()
    call_command("migrate", verbosity=0)
    options = _options.Options("default", {"urls": [f"http://{broker}"]})
    job: dict[str, object] = {"name": "shop.tasks.job", "data": {"args": ["x" * 100], "kwargs": {}}}
    for number in range(rounds):
        with options.queues.using(f"outbox-{number}") as queue:
            _outbox.store(options, queue.name, [dict(job, token=f"{number:032x}")])
            copy_row(jobs - 1)
            began = time.monotonic()
            while _outbox.Round(options).run():
                pass
            relayed = time.monotonic()
            queue.add_many([job] * jobs)
            print(json.dumps([jobs / (relayed - began), jobs / (time.monotonic() - relayed)]))
            if queue.describe()["written"] != 2 * jobs:
                sys.exit("the queue has a wrong number of jobs")


def copy_row(count: int) -> None:
    same = "backend, queue, size, claims, claimed_by, claimed_until, error"
    with connection.cursor() as cursor:
        cursor.execute(f"insert into kontiki_outbox (token, job, {same}) "
                       f"select md5(token || n), replace(job, token, md5(token || n)), {same} "
                       "from kontiki_outbox, generate_series(1, %s) n", [count])


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4]))

"""Django's system checks for a project whose database cannot serve the outbox."""
from collections.abc import Iterator

from django.apps import apps
from django.core.checks import Error
from django.db import connections

from ._options import Options


def outbox_errors(options: Options) -> Iterator[Error]:
    if options.enqueue != "outbox":
        return
    subject, alias = f"The outbox of TASKS[{options.alias!r}]", options.database
    database = connections[alias]
    other_way = ' Or set the backend\'s option "enqueue" to "on_commit", which loses a task if no broker answers.'
    if not apps.is_installed("kontiki.django"):
        yield Error(f"{subject} has no table.", id="kontiki.E001",
                    hint=f'Add "kontiki.django" to INSTALLED_APPS, and run migrate.{other_way}')
    if database.settings_dict["ENGINE"] == "django.db.backends.dummy":
        yield Error(f"{subject} needs a database.", id="kontiki.E002",
                    hint=f'Set DATABASES[{alias!r}], or set the backend\'s option "enqueue" to "immediately".')
    mode = database.settings_dict["OPTIONS"].get("transaction_mode") or "DEFERRED"
    if database.vendor == "sqlite" and mode.upper() == "DEFERRED":
        yield Error(f'{subject} writes to SQLite, so your transactions would fail with "database is locked".',
                    id="kontiki.E003",
                    hint=f'Add "transaction_mode": "IMMEDIATE" to the OPTIONS of DATABASES[{alias!r}].{other_way}')

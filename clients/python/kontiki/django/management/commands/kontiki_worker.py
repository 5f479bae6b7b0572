"""manage.py kontiki_worker"""
from contextlib import nullcontext
from functools import partial
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.core.management.base import BaseCommand, CommandError, CommandParser

from ...._errors import KontikiError
from ...._tasks import command
from ..._outbox import relaying
from ..._running import Project


class Command(BaseCommand):
    help = "Runs the tasks of Kontiki's backend, and relays its outbox."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--backend", default="default", help="its name in TASKS (default: default)")
        command.add_flags(parser)

    def handle(self, *args: Any, **flags: Any) -> None:
        try:
            project = Project(flags["backend"])
            relay = relaying(project.options) if project.options.enqueue == "outbox" else nullcontext()
            command.run(partial(Project, flags["backend"], project.modules), flags, relay)
        except (ImproperlyConfigured, KontikiError, ValueError) as error:
            raise CommandError(error) from error

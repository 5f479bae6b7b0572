"""manage.py kontiki_worker"""
import sys
from contextlib import nullcontext
from functools import partial
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.core.management.base import BaseCommand, CommandError, CommandParser

from ...._errors import KontikiError
from ...._tasks import command
from ...._tasks.reloading import supervise_if_asked
from ..._children import run_pending, within_main
from ..._outbox import needs_relay, relaying
from ..._running import Project


class Command(BaseCommand):
    help = "Runs the tasks of Kontiki's backend, and relays its outbox."
    _set_up: command.SetUp | None = None

    def run_from_argv(self, argv: list[str]) -> None:
        """A program that calls the command with arguments of its own may do anything else too, so no child runs it."""
        if run_pending():
            return
        main = sys.modules["__main__"]
        if argv[1:] == sys.argv[1:] and (path := getattr(main, "__file__", None)):
            self._set_up = partial(within_main, main.__spec__.name if main.__spec__ else None, path)
        super().run_from_argv(argv)

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--backend", default="default", help="its name in TASKS (default: default)")
        command.add_flags(parser)

    def handle(self, *args: Any, **flags: Any) -> None:
        supervise_if_asked(flags)
        try:
            project = Project(flags["backend"])
            relay = relaying(project.options) if needs_relay(project.options) else nullcontext()
            command.run(partial(Project, flags["backend"], project.modules), flags, relay, self._set_up)
        except (ImproperlyConfigured, KontikiError, ValueError) as error:
            raise CommandError(error) from error

"""python -m kontiki worker module:app"""
import argparse
import pkgutil
import sys
from functools import partial
from importlib.util import find_spec

from ._errors import KontikiError
from ._tasks import command
from ._tasks.app import App
from ._tasks.reloading import supervise_if_asked


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m kontiki")
    worker = parser.add_subparsers(required=True).add_parser("worker", help="run the tasks of a kontiki.App")
    worker.add_argument("app", metavar="MODULE:APP", help="such as shop.tasks:app")
    command.add_flags(worker)
    flags = parser.parse_args()
    module, _, name = flags.app.partition(":")
    if not all(word.isidentifier() for word in (*module.split("."), name)):
        worker.error(f"{flags.app!r} must name a module and its App, such as shop.tasks:app")
    if find_spec(module.partition(".")[0]) is None:
        worker.error(f"there is no module {module!r}. Start the worker in its folder, or set PYTHONPATH")
    supervise_if_asked(vars(flags))
    if not isinstance(getattr(pkgutil.resolve_name(f"{module}:"), name, None), App):
        worker.error(f"the module {module!r} has no kontiki.App called {name!r}")
    try:
        command.run(partial(pkgutil.resolve_name, flags.app), vars(flags))
    except ValueError as error:
        worker.error(str(error))
    except KontikiError as error:
        sys.exit(f"kontiki: {error}")


if __name__ == "__main__":
    main()

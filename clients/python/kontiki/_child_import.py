"""A worker's child that is no fork imports the program again, and so repeats the adds outside its `__main__` check."""
import functools
import logging
import multiprocessing

CHILD_NAME = "kontiki-child"


def warn_of_add_at_import(name: str) -> None:
    # A child has its name before it imports the program, and its parent only afterwards.
    if multiprocessing.current_process().name == CHILD_NAME and multiprocessing.parent_process() is None:
        _warn_once(name)


@functools.cache
def _warn_once(name: str) -> None:
    logging.getLogger("kontiki").warning(
        "A worker's child process adds to %r while it imports the program. Each new child does that again. "
        'Move the call under `if __name__ == "__main__":`.', name)

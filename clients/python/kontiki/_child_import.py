"""A child process that is no fork imports the program again, and would repeat the adds outside its `__main__` check."""
import multiprocessing

CHILD_NAME = "kontiki-child"

_takes_jobs = False


def note_end_of_import() -> None:
    global _takes_jobs
    _takes_jobs = True


def refuse_add_at_import(name: str) -> None:
    # multiprocessing sets `_inheriting` while any child, or a fork server, imports the main module.
    process = multiprocessing.current_process()
    if (process.name == CHILD_NAME and not _takes_jobs) or getattr(process, "_inheriting", False):
        raise RuntimeError(f"A child process adds to {name!r} while it imports the program, so each child would repeat "
                           'that add. Move the call into a function, or under `if __name__ == "__main__":`.')

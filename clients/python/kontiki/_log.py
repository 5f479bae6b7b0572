"""A filter for the library's logger. Lines and traces quote users' text, which must not steer a terminal."""
import logging
import re
from contextlib import suppress

CONTROLS = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


def _escaped(text: str) -> str:
    """Line ends and tabs stay."""
    return CONTROLS.sub(lambda found: repr(found[0])[1:-1], text)


def escape_controls(record: logging.LogRecord) -> bool:
    """A record without control characters stays as it is, so that the application's formatter lays out its trace."""
    # If an argument cannot become text, the handler reports that.
    with suppress(Exception):
        if CONTROLS.search(message := record.getMessage()):
            record.msg, record.args = _escaped(message), None
    if record.exc_info and CONTROLS.search(trace := logging.Formatter().formatException(record.exc_info)):
        record.exc_text = _escaped(trace)
    return True

"""Keeps a broker's reason for the error of a call whose time is over."""
from ._errors import Unavailable, with_sentence
from ._time import clock


class LastRefusal:
    """A call's last attempt often gets no answer, because the deadline cuts it short. Threads may share this."""

    def __init__(self) -> None:
        self._noted: tuple[float, Unavailable] | None = None

    def note(self, error: Unavailable) -> None:
        """A proxy's answer counts too, but does not replace a broker's."""
        has_reason = self._noted is not None and self._noted[1].code is not None
        if error.code is not None or (error.status is not None and not has_reason):
            self._noted = clock(), error

    def explain(self, error: Unavailable, since: float) -> Unavailable:
        """Adds the refusal to an error without a broker's reason, unless the refusal is older than the call."""
        if error.code is not None or self._noted is None:
            return error
        when, refusal = self._noted
        if when < since or (refusal.code is None and error.status is not None):
            return error
        message = with_sentence(error, f"An earlier request was refused: {refusal}")
        return Unavailable(message, refusal.status, refusal.code)

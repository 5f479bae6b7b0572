"""The header `Authorization`."""
import base64
import re
from collections.abc import Callable

from ._errors import KontikiError, Unavailable


class Login:
    """A password, a token, a function that gives tokens, or none of them. Threads may share it."""

    def __init__(self, user: str | None, password: str | None, token: str | Callable[[], str] | None) -> None:
        if (user is None) != (password is None):
            raise ValueError("Give both user and password, or neither.")
        if user is not None and token is not None:
            raise ValueError("Give either user and password, or token.")
        self._new_token = token if callable(token) else None
        self._header: str | None = None
        if user is not None:
            self._header = "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()
        elif token is not None and not callable(token):
            self._header = _bearer(token)

    def header(self) -> str | None:
        header = self._header
        if header is None and self._new_token is not None:
            try:
                token = self._new_token()
            except Exception as error:
                failure = Unavailable(f"The token function has raised {type(error).__name__}.")
                failure.may_have_effect = False
                raise failure from error
            header = self._header = _bearer(token)
        return header

    def discard(self, refused: str | None) -> bool:
        """Forgets a header that a broker has refused. Returns False if there can be no other."""
        if self._new_token is None:
            return False
        if self._header == refused:
            self._header = None
        return True


def _bearer(token: object) -> str:
    if not isinstance(token, str) or not re.fullmatch(r"[!-~]+", token.strip()):
        raise KontikiError("A token must be a text of ASCII characters without blanks.")
    return f"Bearer {token.strip()}"

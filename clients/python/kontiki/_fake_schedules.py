"""The schedules of a FakeClient. It lists them, and refuses the keys and priorities that a broker does."""
import time
from typing import Any

from ._errors import BAD_REQUEST, CONFLICT, NOT_FOUND, KontikiError
from ._fake_rules import FakeRules

KEY_BYTES_MAX = 1024
UNUSED = dict.fromkeys(("creator", "next_ms", "last_ms", "problem", "advice"))


class FakeSchedules:
    def __init__(self, rules: FakeRules) -> None:
        self._rules = rules
        self._by_name: dict[str, dict[str, Any]] = {}

    def of(self, queue: str | None) -> list[dict[str, Any]]:
        return [one for _, one in sorted(self._by_name.items()) if queue in (None, one["queue"])]

    def answer(self, method: str, name: str, body: Any, queue: str | None) -> dict[str, Any]:
        if method == "PUT":
            return self._put(name, body)
        if name not in self._by_name:
            raise KontikiError(f"There is no schedule '{name}'.", 404, NOT_FOUND)
        if queue not in (None, owner := self._by_name[name]["queue"]):
            raise KontikiError(f"The schedule '{name}' belongs to the queue '{owner}', not to '{queue}'.",
                               409, CONFLICT)
        return self._by_name.pop(name) if method == "DELETE" else self._by_name[name]

    def _put(self, name: str, wanted: dict[str, Any]) -> dict[str, Any]:
        queue, priority = wanted["queue"], wanted["priority"] or "normal"
        if self._by_name.get(name, wanted)["queue"] != queue:
            raise KontikiError(f"A schedule of another queue has the name '{name}'.", 409, CONFLICT)
        if len((wanted["key"] or "").encode()) > KEY_BYTES_MAX:
            raise KontikiError(f"The key of a schedule may have {KEY_BYTES_MAX} bytes.", 400, BAD_REQUEST)
        self._rules.check(queue, [{"priority": priority}])
        self._rules.note_stored(queue, {"priority": priority})
        self._by_name[name] = UNUSED | wanted | {"name": name, "priority": priority, "zone": wanted["zone"] or "UTC",
                                                 "paused": False, "created_ms": round(time.time() * 1000)}
        return self._by_name[name]

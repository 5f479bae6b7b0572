"""The headers that a flow gives to some of its jobs."""
from typing import Literal

# The first job of a flow with a name has that name in this header. The broker then lets an ended flow begin anew.
BEGINS_FLOW = "kontiki-begins-flow"
# A job has this header if the step before it is empty. It follows an earlier step, whose results are not its own.
AFTER_EMPTY_STEP = "kontiki-after-empty-step"
# The job is the on_failure of its flow.
IS_ON_FAILURE = "kontiki-is-on-failure"
# The jobs of the last step carry the on_failure job in this header. A redrive of their letters adds it again.
ON_FAILURE = "kontiki-on-failure"
ON_FAILURE_BYTES_MAX = 8192

Role = Literal["after_empty_step", "on_failure"]


def pop_marks(headers: dict[str, str]) -> Role | None:
    """Removes them, so that no other job inherits them."""
    headers.pop(BEGINS_FLOW, None)
    headers.pop(ON_FAILURE, None)
    is_after_empty_step = headers.pop(AFTER_EMPTY_STEP, None) is not None
    if headers.pop(IS_ON_FAILURE, None) is not None:
        return "on_failure"
    return "after_empty_step" if is_after_empty_step else None

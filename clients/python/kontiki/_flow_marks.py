"""The headers that a flow gives to some of its jobs."""

# The first job of a flow with a name has that name in this header. The broker then lets an ended flow begin anew.
BEGINS_FLOW = "kontiki-begins-flow"
# A job has this header if the step before it is empty. It follows an earlier step, whose results are not its own.
AFTER_EMPTY_STEP = "kontiki-after-empty-step"


def pop_marks(headers: dict[str, str]) -> bool:
    """Removes them, so that no other job inherits them. Returns True if the step before the job is empty."""
    headers.pop(BEGINS_FLOW, None)
    return headers.pop(AFTER_EMPTY_STEP, None) is not None

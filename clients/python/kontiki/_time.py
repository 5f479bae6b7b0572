"""The library's clock, and its jitter."""
import random
import time
from collections.abc import Callable
from datetime import datetime, timedelta
from functools import partial

Duration = float | timedelta
Wait = float | timedelta | datetime

# freezegun replaces time.monotonic, also where a module has imported it. CLOCK_BOOTTIME also counts a suspend.
clock: Callable[[], float] = (
    partial(time.clock_gettime, getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))
    if hasattr(time, "clock_gettime") else partial(time.monotonic)
)

# It leaves the application's seeded numbers alone, and differs between forked processes.
between = random.SystemRandom().uniform

"""Lets time pass for brokers. A preloaded library adds an offset to their wall clock and their steady clock."""
import os
import subprocess
import time
from pathlib import Path

from _cluster import Broker

MINUTE, HOUR, DAY = 60, 3600, 86400
# A broker looks after its logs once a second.
LOOK_SECONDS = 1.1
LIBRARY = """
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile long* ahead;

__attribute__((constructor)) static void map_offset(void) {
  ahead = mmap(NULL, sizeof *ahead, PROT_READ, MAP_SHARED, open(OFFSET_FILE, O_RDONLY), 0);
  if (ahead == MAP_FAILED) abort();
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  const int result = syscall(SYS_clock_gettime, clock, now);
  if (ahead != NULL && (clock == CLOCK_REALTIME || clock == CLOCK_MONOTONIC)) now->tv_sec += *ahead;
  return result;
}
"""


class SteppedClock:
    """Clients keep the machine's time, so they must date their records by `now_ms`."""

    def __init__(self, folder: str) -> None:
        self.ahead = 0
        self.file, self.library = Path(folder, "clock-offset"), Path(folder, "clock.so")
        self.file.write_bytes(bytes(8))
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", f'-DOFFSET_FILE="{self.file}"', "-o", self.library],
                       input=LIBRARY.encode(), check=True)

    def govern(self, broker: Broker) -> None:
        """The broker goes by this clock from its next start on."""
        broker.run_in += ["env", f"LD_PRELOAD={self.library}"]

    def now_ms(self) -> int:
        return int((time.time() + self.ahead) * 1000)

    def step(self, *steps: int) -> None:
        """Each step is in seconds, and ends the timeouts of running requests. So let no client run meanwhile."""
        for seconds in steps:
            self.ahead += seconds
            with open(self.file, "r+b") as file:
                os.pwrite(file.fileno(), self.ahead.to_bytes(8, "little"), 0)
            time.sleep(LOOK_SECONDS)

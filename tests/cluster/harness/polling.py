# SPDX-License-Identifier: Apache-2.0
"""Waiting for a condition, with a deadline."""

import os
import threading
import time
from collections.abc import Callable

PATIENCE = float(os.environ.get("CLUSTER_PATIENCE", "40"))


def pause(seconds: float) -> None:
    threading.Event().wait(seconds)


def until[T](what: str, condition: Callable[[], T | None], seconds: float = PATIENCE) -> T:
    """Returns the first true value of `condition`. `what` completes "waited for ..."."""
    deadline = time.monotonic() + seconds
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {seconds:.0f} s for {what}")
        pause(0.05)
    return value

"""Background threads that end together."""

import threading
from collections.abc import Callable


class Workers:
    """Runs each job in a thread, at once. A job returns when `stopping` is set."""

    def __init__(self, *jobs: Callable[[], object]):
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=job, daemon=True) for job in jobs]
        for thread in self.threads:
            thread.start()

    def close(self) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()

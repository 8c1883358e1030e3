"""Prints lines, and below them on a terminal one line of progress."""

import shutil
import sys


class Console:
    def __init__(self) -> None:
        self.build = ""
        self.running: list[str] = []

    def print(self, text: str) -> None:
        self.write(text + "\n")

    def show_build(self, progress: str) -> None:
        self.build = progress
        self.write("")

    def show_running(self, names: list[str]) -> None:
        self.running = names
        self.write("")

    def write(self, text: str) -> None:
        if sys.stdout.isatty():
            progress = ", ".join(filter(None, [self.build, *self.running]))
            text = f"\r\033[K{text}{progress[:shutil.get_terminal_size().columns - 1]}"
        print(text, end="", flush=True)

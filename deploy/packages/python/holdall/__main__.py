"""The command `holdall`: the program replaces this process."""

import os
import sys

from holdall import PROGRAM


def main() -> None:
    os.execv(PROGRAM, ["holdall", *sys.argv[1:]])


if __name__ == "__main__":
    main()

"""Controls LibreOffice through its API. Only Debian's own Python has the module for that.

    office_editor.py SOFFICE PROFILE

Reads one command from each line, and prints `done` after it: `create URL`, `login NAME PASSWORD`, `open URL`, `append WORD`, `close`.
"""

import os
import pathlib
import secrets
import subprocess
import sys
import time
from typing import Any

import uno
import unohelper
from com.sun.star.beans import PropertyValue
from com.sun.star.connection import NoConnectException
from com.sun.star.task import XInteractionHandler


class PasswordDialog(unohelper.Base, XInteractionHandler):  # type: ignore[misc]
    """Answers the question for a password as a person does."""

    def __init__(self, name: str, password: str):
        self.name, self.password = name, password

    def handle(self, request: Any) -> None:
        """Selects the answer to a question."""
        for answer in request.getContinuations():
            if hasattr(answer, "setPassword"):
                answer.setUserName(self.name)
                answer.setPassword(self.password)
                answer.select()


def connect(address: str, office: subprocess.Popen[bytes]) -> Any:
    """Returns the desktop of LibreOffice once it has started."""
    local = uno.getComponentContext()
    resolver = local.ServiceManager.createInstance("com.sun.star.bridge.UnoUrlResolver")
    while office.poll() is None:
        try:
            return resolver.resolve(f"uno:{address}StarOffice.ComponentContext").ServiceManager.createInstance("com.sun.star.frame.Desktop")
        except NoConnectException:
            time.sleep(0.1)
    sys.exit("LibreOffice has ended")


def serve(desktop: Any) -> None:
    """Runs the commands."""
    options: list[Any] = [PropertyValue(Name="Hidden", Value=True)]
    for line in sys.stdin:
        match line.split():
            case ["create", url]:
                document = desktop.loadComponentFromURL("private:factory/swriter", "_blank", 0, options)
                document.storeToURL(url, ())
                document.close(True)
            case ["login", name, password]:
                options.append(PropertyValue(Name="InteractionHandler", Value=PasswordDialog(name, password)))
            case ["open", url]:
                document = desktop.loadComponentFromURL(url, "_blank", 0, options)
            case ["append", word]:
                # The random text gives each version another size.
                document.Text.insertString(document.Text.End, f"{word} {secrets.token_hex(200)} ", False)
                document.store()
            case ["close"]:
                document.close(True)
            case _:
                sys.exit(f"unknown command: {line}")
        print("done", flush=True)


def main() -> None:
    """Starts LibreOffice with a new profile, and ends it with the input."""
    address, profile = f"pipe,name=holdall{os.getpid()};urp;", pathlib.Path(sys.argv[2]).as_uri()
    command = [sys.argv[1], "--headless", "--norestore", f"-env:UserInstallation={profile}", f"--accept={address}"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=sys.stderr) as office:
        desktop = connect(address, office)
        try:
            serve(desktop)
        finally:
            desktop.terminate()


main()

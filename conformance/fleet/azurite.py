"""Azurite, Microsoft's emulator of Azure Blob Storage, with the account of the Rust tests and one container."""

import base64
import contextlib
import pathlib
import socket

from process import Process
from process import environment_of
from process import run

from server import free_port

# The credentials of tests/it/harness/server.rs.
ACCOUNT = "tester"
KEY = base64.b64encode(b"tester-secret-key").decode()
CONTAINER = "parts"

# Uses Microsoft's SDK, which is installed with Azurite. It is the newest one whose API version Azurite accepts.
CREATE_CONTAINER = """
const { ContainerClient, StorageSharedKeyCredential } = require("@azure/storage-blob");
const [url, account, key] = process.argv.slice(1);
new ContainerClient(url, new StorageSharedKeyCredential(account, key)).create();
"""


class Azurite:
    """The blob service."""

    def __init__(self, folder: pathlib.Path):
        self.port = free_port()
        self.environment = {**environment_of("azurite.sh"), "AZURITE_ACCOUNTS": f"{ACCOUNT}:{KEY}"}
        command = ["azurite-blob", "--disableTelemetry", "--silent", "--location", str(folder),
                   "--blobHost", "127.0.0.1", "--blobPort", str(self.port)]
        self.process = Process(command, folder / "azurite.log", self.environment)

    def start(self) -> None:
        """Starts the service and creates the container."""
        self.process.start()
        self.process.until("Azurite listens", self._listens, 120)
        run(["node", "-e", CREATE_CONTAINER, f"http://127.0.0.1:{self.port}/{ACCOUNT}/{CONTAINER}", ACCOUNT, KEY], self.environment)

    def stop(self) -> None:
        """Ends the service."""
        self.process.kill()

    def settings(self) -> dict[str, str]:
        """Returns the setting that names the container."""
        return {"HOLDALL_ENGINES_PARTS": f"az+http://{ACCOUNT}@127.0.0.1:{self.port}/{CONTAINER}"}

    def _listens(self) -> bool:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port), 1):
            return True
        return False

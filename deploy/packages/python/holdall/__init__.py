"""Holdall, an S3-compatible server, for tests.

    with holdall.start(buckets=["photos"]) as server:
        s3 = boto3.client("s3", **server.boto3_arguments)
"""

from holdall._server import PROGRAM
from holdall._server import Server
from holdall._server import StartError
from holdall._server import start

__all__ = ["PROGRAM", "Server", "StartError", "start"]

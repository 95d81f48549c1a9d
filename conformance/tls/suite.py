"""Tests of boto3 and aws-cli over HTTPS, on a server of its own."""

import atexit
import http.client
import os
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "drills"))

import boto3
import botocore.config
from botocore.exceptions import SSLError
from checks import MIB
from checks import Command
from checks import check
from checks import equal
from checks import main
from checks import random_bytes
from checks import true
from checks import until
from service import ServiceManager

from server import ACCESS_KEY
from server import SECRET_KEY
from server import Server
from server import binary


class Https:
    """A server with a certificate for localhost, and its clients."""

    def __init__(self):
        folder = tempfile.mkdtemp(prefix="conformance-tls-")
        atexit.register(shutil.rmtree, folder, ignore_errors=True)
        self.certificate, self.key = os.path.join(folder, "certificate.pem"), os.path.join(folder, "key.pem")
        self.trusted = os.path.join(folder, "trusted.pem")
        self.install(self.new_certificate())
        server = Server(binary(), [os.path.join(folder, "volume")], os.path.join(folder, "log"))
        os.mkdir(server.volumes[0])
        server.settings = {"HOLDALL_TLS_CERTIFICATE": self.certificate, "HOLDALL_TLS_KEY": self.key, "HOLDALL_TLS_ADMIN": "false"}
        atexit.register(server.stop)
        self.server, self.manager = server, ServiceManager(server)
        server.start()
        self.endpoint = f"https://localhost:{server.port}"
        self.s3 = self.client(verify=self.certificate)
        self.s3.create_bucket(Bucket="photos")

    def new_certificate(self):
        """Returns the paths of a new certificate and its key. Clients that read `trusted` accept it."""
        folder = tempfile.mkdtemp(dir=os.path.dirname(self.trusted))
        certificate, key = os.path.join(folder, "certificate.pem"), os.path.join(folder, "key.pem")
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "90", "-subj", "/CN=localhost", "-addext",
             "subjectAltName=DNS:localhost", "-keyout", key, "-out", certificate],
            check=True, capture_output=True,
        )
        with open(certificate) as new, open(self.trusted, "a") as trusted:
            trusted.write(new.read())
        return certificate, key

    def install(self, files):
        """Replaces the certificate and the key of the server."""
        shutil.copy(files[0], self.certificate)
        shutil.copy(files[1], self.key)

    def reload(self, files):
        """Installs a certificate, and waits until the running server presents it."""
        self.install(files)
        self.server.process.send_signal(signal.SIGHUP)
        with open(self.certificate) as file:
            expected = file.read()
        until(lambda: ssl.get_server_certificate(("127.0.0.1", self.server.port)) == expected, "the new certificate")

    def client(self, retries=1, **settings):
        config = botocore.config.Config(
            retries={"mode": "standard", "total_max_attempts": 1 + retries},
        )
        return boto3.client(
            "s3", endpoint_url=self.endpoint, region_name="us-east-1", aws_access_key_id=ACCESS_KEY,
            aws_secret_access_key=SECRET_KEY, config=config, **settings,
        )


@check("boto3 puts and gets objects of all sizes")
def sizes(https):
    for size in (0, 1, 4096, 70_000, 5 * MIB + 1, 16 * MIB):
        body = random_bytes(size)
        https.s3.put_object(Bucket="photos", Key="a", Body=body)
        true(https.s3.get_object(Bucket="photos", Key="a")["Body"].read() == body, f"the same {size} bytes")


@check("boto3 refuses an unknown certificate")
def unknown(https):
    try:
        https.client(verify=True).list_buckets()
    except SSLError:
        return
    raise AssertionError("the certificate was accepted")


@check("a policy can require TLS, and SSE-C works")
def secure(https):
    policy = """{"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:*",
        "Resource": "arn:aws:s3:::photos/*", "Condition": {"Bool": {"aws:SecureTransport": "false"}}}]}"""
    https.s3.put_bucket_policy(Bucket="photos", Policy=policy)
    customer_key = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}
    https.s3.put_object(Bucket="photos", Key="secret", Body=b"x", **customer_key)
    equal(https.s3.get_object(Bucket="photos", Key="secret", **customer_key)["Body"].read(), b"x")


@check("a policy can require TLS 1.3")
def version(https):
    https.s3.create_bucket(Bucket="modern")
    https.s3.put_object(Bucket="modern", Key="a", Body=b"x")
    policy = """{"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:*",
        "Resource": "arn:aws:s3:::modern/*", "Condition": {"NumericLessThan": {"s3:TlsVersion": 1.3}}}]}"""
    https.s3.put_bucket_policy(Bucket="modern", Policy=policy)
    url = https.s3.generate_presigned_url("get_object", {"Bucket": "modern", "Key": "a"})
    for highest, status in ((ssl.TLSVersion.TLSv1_2, 403), (ssl.TLSVersion.TLSv1_3, 200)):
        context = ssl.create_default_context(cafile=https.trusted)
        context.maximum_version = highest
        connection = http.client.HTTPSConnection("localhost", https.server.port, context=context)
        connection.request("GET", url.removeprefix(https.endpoint))
        equal(connection.getresponse().status, status)
        connection.close()


@check("aws-cli uploads and downloads in parts, and presigns https URLs")
def aws_cli(https):
    environment = {
        "AWS_CA_BUNDLE": https.certificate, "AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY,
        "AWS_REGION": "us-east-1",
    }
    aws = Command("aws", environment, ["--endpoint-url", https.endpoint])
    body = random_bytes(40 * MIB)
    aws("s3", "cp", aws.file("large", body), "s3://photos/large")
    aws("s3", "cp", "s3://photos/large", aws.path("copy"))
    true(aws.read("copy") == body, "the same bytes")
    url = aws("s3", "presign", "s3://photos/large").strip()
    true(url.startswith(https.endpoint), url)


class Load:
    """Clients that write and read objects while the context lasts."""

    def __init__(self, clients):
        self.ended, self.errors, self.requests = threading.Event(), [], [0] * len(clients)
        self.workers = [threading.Thread(target=self._work, args=client) for client in enumerate(clients)]

    def __enter__(self):
        for worker in self.workers:
            worker.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        for worker in self.workers:
            worker.join()

    def await_progress(self):
        """Waits until each client has begun and completed a write and a read."""
        goals = [count + 4 for count in self.requests]
        until(lambda: all(count >= goal for count, goal in zip(self.requests, goals, strict=True)), "requests of all clients")

    def _work(self, number, client):
        body = random_bytes(100_000)
        while not self.ended.is_set():
            try:
                key = f"{number}/{self.requests[number] % 50}"
                client.put_object(Bucket="photos", Key=key, Body=body)
                if client.get_object(Bucket="photos", Key=key)["Body"].read() != body:
                    self.errors.append("other bytes")
            except Exception as error:
                self.errors.append(repr(error))
            self.requests[number] += 2


@check("certificates change and the server restarts under load, and no request needs more than one retry")
def restarts(https):
    certificates = [https.new_certificate() for _ in range(int(os.environ.get("TLS_RESTARTS", "2")))]
    with Load([https.client(verify=https.trusted) for _ in range(8)]) as load:
        for certificate in certificates:
            load.await_progress()
            https.reload(certificate)
            load.await_progress()
            equal(https.manager.restart(), 0)
        load.await_progress()
    equal(load.errors, [])
    print(f"        {sum(load.requests)} requests during {len(certificates)} restarts")


main("tls", Https())

"""Real brokers that refuse, delay or move events: quotas, alarms, permissions, logins and dead hosts.

Each check counts the messages at the broker, and the connections through a relay. suite.py runs the checks of each kind.
"""

import collections
import contextlib
import json
import pathlib
import re
import signal
import socket
import subprocess
import threading
import time
import urllib.request
from collections.abc import Callable
from collections.abc import Iterable
from collections.abc import Iterator

from brokers import NAME
from brokers import PROGRAMS
from brokers import Amqp
from brokers import Nats
from brokers import Program
from checks import equal
from checks import true
from process import environment_of
from process import run
from process import until

import server as holdall
from s3 import Client
from server import Server
from server import free_port

JAVA = ["java", "-Xmx400m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]


class Relay:
    """Passes connections on to a port, and counts those that the port accepts."""

    def __init__(self, port: int):
        self.listener = socket.create_server(("127.0.0.1", free_port()))
        self.port: int = self.listener.getsockname()[1]
        self.connections = 0
        threading.Thread(target=self._accept, args=(port,), daemon=True).start()

    def _accept(self, port: int) -> None:
        while True:
            client, _ = self.listener.accept()
            try:
                broker = socket.create_connection(("127.0.0.1", port))
            except OSError:
                client.close()
                continue
            self.connections += 1
            for ends in ((client, broker), (broker, client)):
                threading.Thread(target=self._copy, args=ends, daemon=True).start()

    @staticmethod
    def _copy(source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class Sender:
    """A server with one bucket for each target. The bucket has the id of the target as its name."""

    def __init__(self, folder: pathlib.Path, targets: dict[str, str], settings: dict[str, str]):
        (folder / "volume").mkdir(parents=True)
        self.log = folder / "server.log"
        self.server = Server(holdall.binary(), [str(folder / "volume")], str(self.log))
        self.server.settings = {"HOLDALL_EVENT_TARGETS": ",".join(f"{name}={url}" for name, url in targets.items()), **settings}

    def subscribe(self) -> None:
        """Creates the buckets and their rules."""
        for name, target in self._targets().items():
            rule = (f"<NotificationConfiguration><QueueConfiguration><Queue>{target['arn']}</Queue>"
                    "<Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>")
            equal(self._client().request("PUT", f"/{name}")[0], 200, "CreateBucket")
            equal(self._client().request("PUT", f"/{name}", {"notification": ""}, rule.encode())[0], 200, "the notification rule")

    def write(self, name: str, numbers: Iterable[int]) -> None:
        """Causes an event for each number, which is the key of its object."""
        client = self._client()
        for number in numbers:
            equal(client.request("PUT", f"/{name}/{number}", body=b"x")[0], 200, "PutObject")

    def write_large(self, name: str) -> None:
        """Causes an event of more than 2 KiB for the object `large`."""
        equal(self._client().request("PUT", f"/{name}/large", headers={"x-amz-meta-text": "x" * 1900})[0], 200, "PutObject")

    def refuses_only_the_large_one(self, name: str) -> None:
        """Checks that a large event among small ones is set aside, and can be dropped."""
        self.command("job", "pause", "event-delivery")
        self.write(name, range(100, 105))
        self.write_large(name)
        self.write(name, range(105, 250))
        self.command("job", "resume", "event-delivery")
        self._until(name, "the refusal", lambda target: (target["waiting"], target["refused"]) == (1, 1))
        equal(self.command("event-target", "drop", name, "--object", f"{name}/large").returncode, 0, "the exit code of drop")
        self.until_delivered(name)

    def command(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Runs a command of Holdall for this server."""
        environment = {**holdall.environment(), "HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.server.admin_port}"}
        return subprocess.run([holdall.binary(), *words], env=environment, capture_output=True, text=True, check=False)

    def until_error(self, name: str, part: str) -> None:
        """Waits until the status of a target has this text."""
        self._until(name, f"the error {part!r}", lambda target: part in str(target.get("last_error")))

    def until_delivered(self, name: str) -> None:
        """Waits until no event waits for a target."""
        self._until(name, "the delivery", lambda target: target["waiting"] == 0)

    def delivered(self) -> int:
        """Returns the number of events that count as delivered."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.server.admin_port}/metrics", timeout=30) as reply:
            return sum(map(int, re.findall(r"^holdall_events_delivered_total (\d+)", reply.read().decode(), re.MULTILINE)))

    def _until(self, name: str, what: str, probe: Callable[[dict[str, object]], bool]) -> None:
        try:
            until(what, lambda: probe(self._targets()[name]), 150, pause=0.3)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self._targets()[name]}") from None

    def _targets(self) -> dict[str, dict[str, object]]:
        return {target["id"]: target for target in json.loads(self.command("event-target", "list", "--json").stdout)["targets"]}

    def _client(self) -> Client:
        return Client(self.server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)


@contextlib.contextmanager
def sending(folder: pathlib.Path, targets: dict[str, str], **settings: str) -> Iterator[Sender]:
    """Runs a server with these targets."""
    sender = Sender(folder, targets, settings)
    try:
        sender.server.start()
        sender.subscribe()
        yield sender
    finally:
        sender.server.kill()


@contextlib.contextmanager
def running(*brokers: Program) -> Iterator[None]:
    """Runs brokers."""
    try:
        for broker in brokers:
            broker.start()
        yield
    finally:
        for broker in brokers:
            broker.kill()


def certificate(folder: pathlib.Path, name: str) -> tuple[str, str]:
    """Returns the files of a new self-signed certificate for the loopback address, and of its key."""
    files = str(folder / f"{name}.crt"), str(folder / f"{name}.key")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={name}", "-out", files[0],
                    "-keyout", files[1], "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=critical,CA:FALSE"],
                   check=True, capture_output=True)
    return files


def mosquitto_permissions(folder: pathlib.Path) -> None:
    """events for a forbidden topic wait until it is allowed, and two servers do not share a client id"""
    port, permissions, log = free_port(), folder / "acl", folder / "mosquitto.log"
    permissions.write_text("topic readwrite allowed\n", encoding="utf-8")
    (folder / "mosquitto.conf").write_text(
        f"listener {port} 127.0.0.1\nallow_anonymous true\nuser root\nacl_file {permissions}\nlog_type all\n", encoding="utf-8")
    broker = Program(["mosquitto", "-c", str(folder / "mosquitto.conf")], log, environment_of("programs.sh", *PROGRAMS), port)
    url = f"mqtt://127.0.0.1:{free_port()},127.0.0.1:{port}"
    with (running(broker), sending(folder / "one", {"iot": f"{url}/forbidden"}) as one,
          sending(folder / "two", {"iot": f"{url}/allowed", "named": f"{url}/allowed?client_id=camera"}) as two):
        one.write("iot", range(30))
        one.until_error("iot", "not authorized")
        equal(one.delivered(), 0, "delivered events")
        permissions.write_text("topic readwrite #\n", encoding="utf-8")
        assert broker.process.process
        broker.process.process.send_signal(signal.SIGHUP)
        one.until_delivered("iot")
        for name in ("iot", "named"):
            two.write(name, [0])
            two.until_delivered(name)
        until("the log", lambda: "Received PUBLISH from camera" in log.read_text(encoding="utf-8"))
        senders = collections.Counter(re.findall(r"Received PUBLISH from (\S+)", log.read_text(encoding="utf-8")))
        equal(sorted(senders.values()), [1, 1, 30], f"accepted messages of each client id in {senders}")


def old_mqtt(folder: pathlib.Path) -> None:
    """a broker with only MQTT 3.1.1 gets the events, and the log says what that means"""
    port = free_port()
    (folder / "nats.conf").write_text(f'server_name: old\nlisten: "127.0.0.1:{free_port()}"\njetstream {{ store_dir: "{folder}" }}\n'
                                      f'mqtt {{ listen: "127.0.0.1:{port}" }}\n', encoding="utf-8")
    broker = Program(["nats-server", "-c", str(folder / "nats.conf")], folder / "nats.log", environment_of("programs.sh", *PROGRAMS), port)
    url = f"mqtt://127.0.0.1:{port}/{NAME}"
    with running(broker), sending(folder, {"any": url, "old": f"{url}?version=3.1.1", "new": f"{url}?version=5"}) as sender:
        for name in ("any", "old", "new"):
            sender.write(name, range(3))
        sender.until_delivered("any")
        sender.until_delivered("old")
        sender.until_error("new", "does not support this version")
        warnings = [line for line in sender.log.read_text(encoding="utf-8").splitlines() if "only MQTT 3.1.1" in line]
        true(len(warnings) == 1 and ":any:mqtt" in warnings[0], f"one warning, about the target without a version: {warnings}")


def nats_certificates(folder: pathlib.Path) -> None:
    """the certificates in MinIO's variables are used, and an unknown parameter is refused"""
    port, (own, own_key), (client, client_key) = free_port(), certificate(folder, "broker"), certificate(folder, "client")
    command = ["nats-server", "-a", "127.0.0.1", "-p", str(port), "--tlsverify", "--tlscert", own, "--tlskey", own_key,
               "--tlscacert", client]
    broker = Program(command, folder / "nats.log", environment_of("programs.sh", *PROGRAMS), port)
    variables = {"ENABLE": "on", "ADDRESS": f"127.0.0.1:{free_port()},127.0.0.1:{port}", "SUBJECT": NAME, "QUEUE_DIR": str(folder),
                 "CERT_AUTHORITY": own, "CLIENT_CERT": client, "CLIENT_KEY": client_key}
    settings = {f"MINIO_NOTIFY_NATS_{name}_own": text for name, text in variables.items()}
    url = f"natss://127.0.0.1:{port}/{NAME}"
    with running(broker), sending(folder, {"other": f"{url}?jetstream=false"}, **settings) as sender:
        sender.write("own", [0])
        sender.write("other", [0])
        sender.until_delivered("own")
        sender.until_error("other", "invalid peer certificate")
        done = sender.command("event-target", "add", "typo", f"{url}?jet_stream=false")
        true(done.returncode != 0 and "jet_stream" in done.stderr, f"event-target add names the parameter: {done}")


def nats_sizes(folder: pathlib.Path) -> None:
    """an event that is too large for the stream or for the server blocks no other event"""
    broker, port = Nats(folder, max_msg_size=2048), free_port()
    (folder / "small.conf").write_text(f'listen: "127.0.0.1:{port}"\nmax_payload: 2048\n', encoding="utf-8")
    small = Program(["nats-server", "-c", str(folder / "small.conf")], folder / "small.log", environment_of("programs.sh", *PROGRAMS), port)
    targets = {"stream": broker.url, "server": f"nats://127.0.0.1:{port}/{NAME}?jetstream=false"}
    with running(broker, small), sending(folder, targets) as sender:
        for name in targets:
            sender.refuses_only_the_large_one(name)
        equal(len(broker.messages()), 150, "messages in the stream")


def rabbitmq_alarm(folder: pathlib.Path) -> None:
    """a memory alarm costs no connection and no duplicate; a wrong password, a missing queue and a large event are named"""
    broker = Amqp(folder)
    relay = Relay(broker.port)
    control = [str(pathlib.Path(broker.process.command[0]).with_name("rabbitmqctl")), "set_vm_memory_high_watermark"]
    targets = {"alarm": f"amqp://127.0.0.1:{free_port()},127.0.0.1:{relay.port}/?routing_key={NAME}",
               "login": f"amqp://guest:wrong@127.0.0.1:{broker.port}/{NAME}",
               "unbound": f"amqp://127.0.0.1:{broker.port}/{NAME}?routing_key=other"}
    with running(broker), sending(folder, targets) as sender:
        for name, part in (("login", "wrong user or password"), ("unbound", "no queue takes")):
            sender.write(name, [0])
            sender.until_error(name, part)
        run([*control, "0"], broker.process.environment)
        sender.write("alarm", range(10))
        sender.until_error("alarm", "memory or disk alarm")
        # Longer than two heartbeats, and than the time limit of other brokers.
        time.sleep(25)
        equal(sender.delivered(), 0, "delivered events")
        run([*control, "0.9"], broker.process.environment)
        sender.until_delivered("alarm")
        equal([message["Key"] for message in broker.messages()], [f"alarm/{number}" for number in range(10)], "the queue")
        equal(relay.connections, 1, "connections")
        # A broker that dies while it blocks a connection must not be awaited for ever.
        run([*control, "0"], broker.process.environment)
        sender.write("alarm", [10])
        sender.until_error("alarm", "memory or disk alarm")
        broker.kill()
        sender.until_error("alarm", "without a greeting")
        broker.start()
        sender.until_delivered("alarm")
        equal([message["Key"] for message in broker.messages()[10:]], ["alarm/10"], "the queue after a restart")
        run([control[0], "eval", "persistent_term:put(max_message_size, 2048), application:set_env(rabbit, max_message_size, 2048)."],
            broker.process.environment)
        run([control[0], "close_all_connections", "a new limit"], broker.process.environment)
        sender.refuses_only_the_large_one("alarm")


class KafkaPair:
    """Two brokers, of which the first is the controller. Clients need TLS and SCRAM, and connect through relays."""

    def __init__(self, folder: pathlib.Path):
        self.folder = folder
        self.environment = environment_of("jars.sh", "conformance/events/kafka/pom.xml")
        self.certificate, key = certificate(folder, "broker")
        (folder / "pair.pem").write_bytes(pathlib.Path(key).read_bytes() + pathlib.Path(self.certificate).read_bytes())
        controller = free_port()
        self.nodes: list[Program] = []
        self.relays: list[Relay] = []
        for node in (1, 2):
            inner, outer, configuration = free_port(), free_port(), folder / f"{node}.properties"
            self.relays.append(Relay(outer))
            roles, more = ("broker,controller", f",CONTROLLER://127.0.0.1:{controller}") if node == 1 else ("broker", "")
            configuration.write_text("\n".join([
                f"process.roles={roles}", f"node.id={node}", f"controller.quorum.voters=1@127.0.0.1:{controller}",
                f"listeners=INNER://127.0.0.1:{inner},OUTER://127.0.0.1:{outer}{more}",
                f"advertised.listeners=INNER://127.0.0.1:{inner},OUTER://127.0.0.1:{self.relays[-1].port}",
                "listener.security.protocol.map=INNER:PLAINTEXT,CONTROLLER:PLAINTEXT,OUTER:SASL_SSL",
                "controller.listener.names=CONTROLLER", "inter.broker.listener.name=INNER", f"log.dirs={folder / str(node)}",
                "ssl.keystore.type=PEM", f"ssl.keystore.location={folder / 'pair.pem'}", "sasl.enabled.mechanisms=SCRAM-SHA-512",
                "listener.name.outer.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
            ]), encoding="utf-8")
            run([*JAVA, "kafka.tools.StorageTool", "format", "-t", "4L6g3nShT-eMCtK--X86sw", "-c", str(configuration),
                 *(["--add-scram", "SCRAM-SHA-512=[name=ann,password=secret]"] if node == 1 else [])], self.environment)
            self.nodes.append(Program([*JAVA, "kafka.Kafka", str(configuration)], folder / f"{node}.log", self.environment, inner))

    def tool(self, name: str, *words: str) -> None:
        """Runs a tool of Kafka."""
        run([*JAVA, name, "--bootstrap-server", f"127.0.0.1:{self.nodes[0].port}", *words], self.environment)

    def connections(self) -> int:
        """Returns the number of connections of clients so far."""
        return sum(relay.connections for relay in self.relays)

    def stored(self, bucket: str) -> list[int]:
        """Returns the keys of all events of a bucket, from the files of the first broker."""
        data = b"".join(path.read_bytes() for path in self.folder.glob("1/*/*.log"))
        return sorted(map(int, re.findall(rf'"Key":"{bucket}/(\d+)"'.encode(), data)))


def kafka_cluster(folder: pathlib.Path) -> None:
    """a quota, refusals and new leaders cost few connections, and no duplicate beyond one retry"""
    pair = KafkaPair(folder)
    # The URL names only the broker that will leave.
    place = f"127.0.0.1:{pair.relays[1].port}"
    url = f"kafkas://ann:secret@{place}/%s?sasl=SCRAM-SHA-512&client_id=%s"
    targets = {"quota": url % (NAME, "limited"), "small": url % ("small", "free"), "moved": url % (NAME, "free")}
    with running(*pair.nodes):
        create = ("org.apache.kafka.tools.TopicCommand", "--create", "--topic")
        pair.tool(*create, NAME, "--replica-assignment", "2:1,2:1,2:1,1:2")
        pair.tool(*create, "small", "--partitions", "12", "--config", "max.message.bytes=200")
        pair.tool("org.apache.kafka.tools.ConfigCommand", "--alter", "--add-config", "producer_byte_rate=5000", "--entity-type", "clients",
                  "--entity-name", "limited")
        wrong = {"login": f"kafkas://ann:wrong@{place}/{NAME}?sasl=scram-sha-512", "missing": url % ("missing", "free")}
        with sending(folder / "wrong", wrong, HOLDALL_OUTGOING_CA=pair.certificate) as sender:
            for name, part in (("login", "the login failed"), ("missing", "there is no topic missing")):
                sender.write(name, [0])
                sender.until_error(name, part)
        with sending(folder, targets, HOLDALL_OUTGOING_CA=pair.certificate) as sender:
            before = pair.connections()
            sender.write("small", range(20))
            sender.until_error("small", "MessageTooLarge")
            sender.write("quota", range(200))
            sender.until_delivered("quota")
            equal(pair.stored("quota"), list(range(200)), "the events under a quota")
            equal(pair.connections() - before, 4, "connections of two targets to two brokers")
            for first, leave in ((0, pair.nodes[1].process.stop), (1000, pair.nodes[1].kill)):
                if first:
                    pair.nodes[1].start()
                    until("the leaders to return", lambda: elects(pair), 120, pause=1)
                before = pair.connections()
                sender.write("moved", range(first, first + 100))
                writer = threading.Thread(target=sender.write, args=("moved", range(first + 100, first + 1000)))
                writer.start()
                leave()
                writer.join()
                sender.until_delivered("moved")
                stored = [number for number in pair.stored("moved") if number >= first]
                equal(sorted(set(stored)), list(range(first, first + 1000)), "the events after a change of leaders")
                true(len(stored) <= 1100, f"at most one group is repeated: {len(stored)} messages")
                true(pair.connections() - before <= 20, f"few connections: {pair.connections() - before}")


def elects(pair: KafkaPair) -> bool:
    """Returns whether the second broker has caught up, and leads its partitions again."""
    try:
        pair.tool("org.apache.kafka.tools.LeaderElectionCommand", "--election-type", "preferred", "--all-topic-partitions")
    except AssertionError:
        return False
    return True


# The docstring of each function is the title of its check.
TROUBLES: dict[str, list[Callable[[pathlib.Path], None]]] = {
    "mqtt": [mosquitto_permissions, old_mqtt], "nats": [nats_certificates, nats_sizes], "amqp": [rabbitmq_alarm], "kafka": [kafka_cluster]}

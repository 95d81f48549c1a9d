"""Real targets of event notifications, as processes that a test can kill and start again.

Each one has a URL for the setting `events.targets`, and returns the messages that it has, in the order of their arrival.
"""

import base64
import contextlib
import http.server
import json
import pathlib
import socket
import subprocess
import threading
import time

import pika
import pika.exceptions
from process import Process
from process import environment_of
from process import run

from server import free_port

PROGRAMS = ("redis-server", "redis-tools", "mosquitto", "mosquitto-clients", "nats-server")
NAME = "photos"


class Webhook:
    """A web server in this process."""

    def __init__(self, _folder: pathlib.Path):
        self.port = free_port()
        self.url = f"http://:secret-token@127.0.0.1:{self.port}/hook"
        self.got: list[dict] = []
        self.server: http.server.ThreadingHTTPServer | None = None

    def start(self) -> None:
        """Starts the server."""
        got = self.got

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = self.rfile.read(int(self.headers["content-length"]))
                allowed = self.headers["authorization"] == "Bearer secret-token"
                if allowed:
                    got.append(json.loads(body))
                self.send_response(200 if allowed else 403)
                self.send_header("content-length", "0")
                self.end_headers()

            def log_message(self, *_):
                pass
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Handler)
        self.server.daemon_threads = True
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def kill(self) -> None:
        """Ends the server."""
        if self.server:
            self.server.shutdown()
            self.server.server_close()

    def messages(self) -> list[dict]:
        """Returns all messages."""
        return list(self.got)


class Program:
    """A broker that is a process of its own."""

    def __init__(self, command: list[str], log: pathlib.Path, environment: dict[str, str], port: int):
        self.port = port
        self.process = Process(command, log, environment)

    def start(self) -> None:
        """Starts the broker and waits until it listens."""
        self.process.start()
        self.process.until("it listens", self._listens, 90)

    def kill(self) -> None:
        """Kills the broker with SIGKILL."""
        self.process.kill()

    def _listens(self) -> bool:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port), 1):
            return True
        return False


class Redis(Program):
    """Redis, which syncs each command."""

    def __init__(self, folder: pathlib.Path):
        port = free_port()
        self.environment = environment_of("programs.sh", *PROGRAMS)
        super().__init__(["redis-server", "--port", str(port), "--bind", "127.0.0.1", "--dir", str(folder), "--requirepass", "pw",
                          "--appendonly", "yes", "--appendfsync", "always"], folder / "redis.log", self.environment, port)
        self.url = f"redis://:pw@127.0.0.1:{port}/{NAME}"

    def messages(self) -> list[dict]:
        """Returns all entries of the stream."""
        text = run(["redis-cli", "-p", str(self.port), "--no-auth-warning", "-a", "pw", "--json", "XRANGE", NAME, "-", "+"],
                   self.environment)
        fields = [dict(zip(entry[1][::2], entry[1][1::2], strict=True)) for entry in json.loads(text)]
        return [json.loads(entry["event"]) for entry in fields]


class Mqtt(Program):
    """Mosquitto, with a subscriber that writes a file."""

    def __init__(self, folder: pathlib.Path):
        port = free_port()
        configuration = folder / "mosquitto.conf"
        configuration.write_text(f"listener {port} 127.0.0.1\nallow_anonymous true\nuser root\n", encoding="utf-8")
        environment = environment_of("programs.sh", *PROGRAMS)
        super().__init__(["mosquitto", "-c", str(configuration)], folder / "mosquitto.log", environment, port)
        self.output = folder / "messages"
        self.subscriber = Process(["mosquitto_sub", "-p", str(port), "-t", NAME, "-q", "1", "-i", "reader", "-c"],
                                  self.output, environment)
        self.url = f"mqtt://127.0.0.1:{port}/{NAME}"

    def start(self) -> None:
        """Starts the broker and the subscriber."""
        super().start()
        self.subscriber.start()
        time.sleep(0.5)

    def kill(self) -> None:
        """Kills both."""
        self.subscriber.kill()
        super().kill()

    def messages(self) -> list[dict]:
        """Returns what the subscriber has."""
        lines = self.output.read_text(encoding="utf-8").splitlines()
        return [json.loads(line) for line in lines if line.startswith("{")]


class Nats(Program):
    """NATS with a stream of JetStream."""

    def __init__(self, folder: pathlib.Path, **limits: int):
        port, self.limits = free_port(), limits
        super().__init__(["nats-server", "-js", "-sd", str(folder), "-a", "127.0.0.1", "-p", str(port)], folder / "nats.log",
                         environment_of("programs.sh", *PROGRAMS), port)
        self.url = f"nats://127.0.0.1:{port}/{NAME}"
        self.got: list[dict] = []

    def start(self) -> None:
        """Starts the broker, and creates the stream unless it exists."""
        super().start()
        self._ask(f"$JS.API.STREAM.CREATE.{NAME}", {"name": NAME, "subjects": [NAME], "storage": "file", "retention": "limits",
                                                   "discard": "old", "num_replicas": 1, "duplicate_window": 120_000_000_000, **self.limits})

    def messages(self) -> list[dict]:
        """Returns all messages of the stream."""
        while "message" in (reply := self._ask(f"$JS.API.STREAM.MSG.GET.{NAME}", {"seq": len(self.got) + 1})):
            self.got.append(json.loads(base64.b64decode(reply["message"]["data"])))
        return self.got

    def _ask(self, subject: str, question: dict) -> dict:
        """Sends a request in the text protocol of NATS, and returns the reply."""
        with socket.create_connection(("127.0.0.1", self.port), 10) as connection:
            body = json.dumps(question)
            connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB reply 1\r\nPUB {subject} reply {len(body)}\r\n{body}\r\n'.encode())
            with connection.makefile("rb") as replies:
                while not (line := replies.readline()).startswith(b"MSG"):
                    if not line:
                        raise AssertionError("NATS has closed the connection")
                return json.loads(replies.read(int(line.split()[-1])))


class Amqp(Program):
    """RabbitMQ with a durable queue."""

    def __init__(self, folder: pathlib.Path):
        port, distribution, mapper = free_port(), free_port(), free_port()
        environment = environment_of("programs.sh", "rabbitmq-server")
        tree = pathlib.Path(next(path for path in environment["PATH"].split(":") if path.endswith("rabbitmq-server/usr/bin"))).parent
        erlang = tree / "lib/erlang"
        # The script of Debian's package only works in its own place.
        script = (erlang / "bin/erl").read_text(encoding="utf-8").replace("=/usr/lib/erlang", f"={erlang}")
        (folder / "erl").write_text(script, encoding="utf-8")
        (folder / "erl").chmod(0o755)
        environment |= {
            "PATH": f"{folder}:{erlang}/bin:{environment['PATH']}", "HOME": str(folder),
            "ERL_EPMD_PORT": str(mapper), "ERL_EPMD_ADDRESS": "127.0.0.1",
            "RABBITMQ_NODENAME": "holdall@localhost", "RABBITMQ_NODE_PORT": str(port), "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1",
            "RABBITMQ_DIST_PORT": str(distribution), "RABBITMQ_MNESIA_BASE": str(folder / "data"),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-kernel inet_dist_use_interface {127,0,0,1}",
            "RABBITMQ_LOG_BASE": str(folder / "log"), "RABBITMQ_PID_FILE": str(folder / "pid"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(folder / "plugins"), "RABBITMQ_CONFIG_FILE": str(folder / "none"),
            "RABBITMQ_CONF_ENV_FILE": str(folder / "none-either"), "ERL_CRASH_DUMP": str(folder / "crash"),
        }
        self.mapper = Process([str(next(erlang.glob("erts-*/bin/epmd"))), "-port", str(mapper), "-address", "127.0.0.1"],
                              folder / "epmd.log", environment)
        program = next(tree.glob("lib/rabbitmq/lib/rabbitmq_server-*/sbin/rabbitmq-server"))
        super().__init__([str(program)], folder / "rabbitmq.log", environment, port)
        self.url = f"amqp://127.0.0.1:{port}/{NAME}?routing_key=new"
        self.got: list[dict] = []

    def start(self) -> None:
        """Starts the broker, and declares the exchange and its queue."""
        if not self.mapper.running():
            self.mapper.start()
        super().start()
        with self._channel() as channel:
            channel.exchange_declare(NAME, "direct", durable=True)
            channel.queue_declare(NAME, durable=True)
            channel.queue_bind(NAME, NAME, "new")

    def kill(self) -> None:
        """Kills the broker."""
        super().kill()
        self.mapper.kill()

    def messages(self) -> list[dict]:
        """Returns the messages of the queue, which then is empty."""
        with self._channel() as channel:
            while (found := channel.basic_get(NAME, auto_ack=True))[0]:
                self.got.append(json.loads(found[2]))
        return self.got

    @contextlib.contextmanager
    def _channel(self):  # type: ignore[no-untyped-def]
        for attempt in range(60):
            try:
                connection = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", self.port))
                break
            except pika.exceptions.AMQPError:
                # The port is open before the broker takes connections.
                if attempt == 59:
                    raise
                time.sleep(0.5)
        with contextlib.closing(connection):
            yield connection.channel()


class Kafka(Program):
    """One Kafka broker, and a topic with three partitions."""

    def __init__(self, folder: pathlib.Path):
        port, controller = free_port(), free_port()
        self.environment = environment_of("jars.sh", "conformance/events/kafka/pom.xml")
        self.configuration = folder / "server.properties"
        self.configuration.write_text(
            f"process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:{controller}\n"
            f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}\ncontroller.listener.names=CONTROLLER\n"
            f"log.dirs={folder / 'data'}\noffsets.topic.replication.factor=1\n"
            # By default a consumer waits three seconds for others, and for the creation of 50 partitions.
            "group.initial.rebalance.delay.ms=0\noffsets.topic.num.partitions=1\n", encoding="utf-8")
        super().__init__(["java", "-Xmx512m", "kafka.Kafka", str(self.configuration)], folder / "kafka.log", self.environment, port)
        self.url = f"kafka://127.0.0.1:{port}/{NAME}"
        self.is_new = True

    def start(self) -> None:
        """Starts the broker, and creates the topic unless it exists."""
        if self.is_new:
            self._tool("kafka.tools.StorageTool", "format", "-t", "4L6g3nShT-eMCtK--X86sw", "-c", str(self.configuration))
        super().start()
        if self.is_new:
            self._tool("org.apache.kafka.tools.TopicCommand", "--bootstrap-server", f"127.0.0.1:{self.port}",
                       "--create", "--topic", NAME, "--partitions", "3")
        self.is_new = False

    def messages(self) -> list[dict]:
        """Returns the messages of all partitions."""
        done = subprocess.run(
            ["java", "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", f"127.0.0.1:{self.port}", "--topic", NAME,
             "--from-beginning", "--timeout-ms", "15000"], env=self.environment, capture_output=True, check=False, timeout=300)
        return [json.loads(line) for line in done.stdout.decode().splitlines() if line.startswith("{")]

    def _tool(self, *words: str) -> None:
        run(["java", "-Xmx256m", *words], self.environment)


BROKERS = {"webhook": Webhook, "redis": Redis, "mqtt": Mqtt, "nats": Nats, "amqp": Amqp, "kafka": Kafka}

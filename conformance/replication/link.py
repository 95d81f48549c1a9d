"""A network between two servers that can be cut: it forwards connections, closes them, or lets them hang."""

import contextlib
import selectors
import socket
import threading


class Link:
    """Forwards connections to a port of this machine."""

    def __init__(self, port: int):
        self.target = port
        self.is_cut = False
        self.forwarded = 0  # bytes in both directions
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.listener.getsockname()[1]
        self.open: set[socket.socket] = set()
        threading.Thread(target=self._accept, daemon=True).start()

    def cut(self) -> None:
        """Breaks all connections, also in the middle of a request. New ones are closed at once."""
        self.is_cut = True
        for connection in list(self.open):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def mend(self) -> None:
        """Forwards new connections again."""
        self.is_cut = False

    def _accept(self) -> None:
        while True:
            client, _ = self.listener.accept()
            if self.is_cut:
                client.close()
                continue
            try:
                server = socket.create_connection(("127.0.0.1", self.target))
            except OSError:
                client.close()
                continue
            self.open |= {client, server}
            # `cut` may have come since the first look, and has not seen these connections.
            if self.is_cut:
                self.cut()
            threading.Thread(target=self._forward, args=(client, server), daemon=True).start()

    def _forward(self, client: socket.socket, server: socket.socket) -> None:
        selector = selectors.DefaultSelector()
        selector.register(client, selectors.EVENT_READ, server)
        selector.register(server, selectors.EVENT_READ, client)
        with contextlib.suppress(OSError), client, server:
            while True:
                for ready, _ in selector.select():
                    data = ready.fileobj.recv(1 << 16)  # type: ignore[union-attr]
                    if not data:
                        return
                    self.forwarded += len(data)
                    ready.data.sendall(data)
        self.open -= {client, server}

"""Evidence for the options that choose a node, log in, and limit waiting."""

import contextlib
import os
import signal
import socket
import ssl
import threading
from dataclasses import dataclass

from support.nodes.authority import Authority
from support.nodes.cluster_nodes import Cluster
from support.nodes.node import PATIENCE, state_of
from support.nodes.ports import free_port
from support.options.command import Command
from support.options.evidence import Differs, Evidence, Sooner
from support.options.fixture import Fixture, Run, shared
from support.polling import poll_until

CLOSED_PORT = "127.0.0.1:%d" % free_port()
TLS_HANDSHAKE = b"\x16"


class Listener(Fixture):
    """Takes a node's place, and records how each client introduces itself."""

    def start(self) -> None:
        authority = Authority(self.test, "ours")
        authority.certify("localhost")
        authority.certify("client")
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(authority.path("localhost", "pem"),
                                     authority.path("localhost", "key"))
        self.context.load_verify_locations(authority.path("ours", "pem"))
        self.context.verify_mode = ssl.CERT_OPTIONAL
        with open(authority.path("client", "pem")) as certificate, \
                open(authority.path("client", "key")) as key:
            self.write("both", certificate.read() + key.read())
        self.write("secret", "the-secret")
        self.seen: list[str] = []
        self.threads: list[threading.Thread] = []
        server = self.test.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.bound = server.getsockname()
        self.test.addCleanup(server.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=self.serve, args=(server,), daemon=True).start()
        self.values = {
            "listener": "%s:%d" % self.bound,
            "authority": authority.path("ours", "pem"),
            "certificate": authority.path("client", "pem"),
            "key": authority.path("client", "key"),
            "certificate_and_key": self.folder + "/both",
            "secret": self.folder + "/secret"}

    def serve(self, server: socket.socket) -> None:
        with contextlib.suppress(OSError):  # until the shutdown
            while True:
                thread = threading.Thread(target=self.serve_client,
                                          args=(server.accept()[0],))
                self.threads.append(thread)
                thread.start()

    def serve_client(self, client: socket.socket) -> None:
        with client, contextlib.suppress(OSError):
            client.settimeout(PATIENCE)
            self.record(client)
        self.seen.append("closed")

    def drain(self) -> str:
        """Returns all that it saw of the clients, which must have ended."""
        with socket.create_connection(self.bound, PATIENCE) as last:
            last.sendall(b"last")
        poll_until(lambda: "b'last'" in self.seen, PATIENCE)
        while self.threads:
            self.threads.pop().join()
        seen, self.seen = self.seen, []
        return " ".join(seen)

    def record(self, client: socket.socket) -> None:
        if client.recv(1, socket.MSG_PEEK) != TLS_HANDSHAKE:
            self.seen.append(repr(client.recv(4096)))
            return
        self.seen.append("began-tls")
        with self.context.wrap_socket(client, server_side=True) as secured:
            self.seen.append("verified-server")
            if secured.getpeercert():
                self.seen.append("showed-certificate")


@dataclass
class Sends(Evidence):
    """A Listener sees `mark` only if the option is given. `redirect` is how the
    command gets the Listener's address."""

    mark: str
    redirect: str = "endpoint"

    def compare(self, fixture: Fixture, given: Command, other: Command) -> bool:
        listener = shared(Listener)
        listener.prepare()
        values = {**listener.values, self.redirect: listener.values["listener"]}
        listener.drain()
        for command in given, other:
            with fixture.launch(command, **values) as run:
                poll_until(lambda: "closed" in listener.seen or
                           run.process.poll() is not None, PATIENCE)
                if command is given and run.process.poll() and \
                        self.is_refusal(fixture, run.finish()):
                    return False
                errors = run.errors()
            seen = listener.drain()
            assert (self.mark in seen) == (command is given), \
                f"{command}: the server saw {seen}; {errors}"
        return True


class Silence(Fixture):
    """A node whose processes are stopped, and a port that never replies."""

    def start(self) -> None:
        node, = Cluster(self.test, 1).start().nodes
        self.address(node)
        pids = node.processes()
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        # A node that resumed would act on the requests that it has queued.
        self.test.addCleanup(node.wait)
        self.test.addCleanup(self.kill, pids)
        node.wait_for(lambda: all(state_of(pid) == "T" for pid in pids))
        server = self.test.enterContext(
            socket.create_server(("127.0.0.1", 0), backlog=1024))
        self.bucket = "http://127.0.0.1:%d" % server.getsockname()[1]

    @staticmethod
    def kill(pids: set[int]) -> None:
        """The stopped log process would outlive its supervisor."""
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


def has_given_up(run: Run) -> bool:
    """A verb that retries forever only reports the timeout."""
    return run.process.poll() is not None or "timed out" in run.errors()


@dataclass
class GivesUp(Sooner):
    """The command stops waiting for a node or a bucket that is silent."""

    silences_node: bool = True

    def compare(self, fixture: Fixture, given: Command, other: Command) -> bool:
        silence = shared(Silence)
        silence.prepare()
        self.values = silence.values if self.silences_node else {}
        self.variables = {"AWS_ENDPOINT_URL": silence.bucket}
        return self.race(fixture, given, other)


class Redirects(Differs):
    """The command fails if the option names a place without a node."""

    def check(self, command: Command, kind: type[Fixture]) -> bool:
        moved = command.without("--endpoint", "--data-dir").extend(self.sample)
        return self.compare(shared(kind), moved, command)


CERTIFICATE = "--tls-authority {authority} --tls-certificate {certificate}"
CONNECTION = [
    Redirects("--endpoint " + CLOSED_PORT, fails=""),
    Redirects("--data-dir missing", fails=""),
    GivesUp("--timeout 50ms", has_given_up, instead="--timeout 1h"),
    Sends("--user the-user", "the-user", beside="--secret-file {secret}"),
    Sends("--secret-file {secret}", "the-secret"),
    Sends("--tls", "began-tls"),
    Sends("--tls-authority {authority}", "verified-server", beside="--tls"),
    Sends("--tls-certificate {certificate_and_key}", "showed-certificate",
          beside="--tls-authority {authority}"),
    Sends("--tls-key {key}", "showed-certificate", beside=CERTIFICATE),
]

"""Real S3 servers on loopback, each with one empty bucket.

`make torture ONLY=s3/` installs them. A test skips itself if its server is
missing. Their update checks and telemetry are turned off.
"""

import base64
import contextlib
import hashlib
import http.client
import json
import os
import shutil
import subprocess
import tempfile
import time
import unittest

from support.nodes.authority import Authority
from support.nodes.node import PATIENCE, die_with_parent
from support.nodes.ports import free_port
from support.s3.bucket import ACCESS_KEY, REGION, SECRET_KEY, Bucket
from support.s3.openid import AUDIENCE, OpenIdProvider, encode

PROGRAMS = os.path.join(
    os.path.abspath(os.environ.get("S3_SERVERS", "build/servers/s3")), "bin")


class Server(Bucket):
    """Runs from its construction until the end of the test."""

    program: str
    bucket_headers: dict[str, str] = {}  # of the request that creates it

    def __init__(self, test: unittest.TestCase) -> None:
        self.path = os.path.join(PROGRAMS, self.program)
        if not os.access(self.path, os.X_OK):
            test.skipTest(
                self.program + " is missing; run make torture ONLY=s3/")
        self.test = test
        self.directory = tempfile.mkdtemp(prefix="kvstore-test-")
        test.addCleanup(shutil.rmtree, self.directory, True)
        self.data = os.path.join(self.directory, "data")
        os.mkdir(self.data)
        self.port = free_port()
        self.variables = {"HOME": self.directory}
        self.arguments = self.configure()
        self.start()
        test.addCleanup(self.stop)
        self.retry("PUT", "", headers=self.bucket_headers)
        self.retry("PUT", "/ready", b"x" * 100000)
        self.delete("ready")

    def configure(self) -> list[str]:
        """Returns the arguments, and adds to self.variables."""
        raise NotImplementedError

    def start(self) -> None:
        with open(os.path.join(self.directory, "log"), "ab") as log:
            self.process = subprocess.Popen(
                [self.path, *self.arguments], env=self.variables,
                cwd=self.directory, stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, preexec_fn=die_with_parent)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def retry(self, method: str, target: str, body: bytes = b"",
              headers: dict[str, str] | None = None) -> None:
        """Repeats a request until the server has started."""
        deadline = time.monotonic() + 4 * PATIENCE
        while True:
            try:
                self.request(method, target, body, headers)
                return
            except (OSError, http.client.HTTPException) as error:
                if (self.process.poll() is not None or
                        time.monotonic() > deadline):
                    self.stop()
                    with open(os.path.join(self.directory, "log")) as log:
                        raise AssertionError(log.read()[-3000:]) from error
            time.sleep(0.1)


class Minio(Server):
    program = "minio"

    def configure(self) -> list[str]:
        self.variables.update(
            MINIO_ROOT_USER=ACCESS_KEY, MINIO_ROOT_PASSWORD=SECRET_KEY,
            MINIO_SITE_REGION=REGION, MINIO_UPDATE="off", MINIO_BROWSER="off",
            MINIO_CALLHOME_ENABLE="off")
        return ["server", "--quiet", "--address", "127.0.0.1:%d" % self.port,
                "--certs-dir", self.directory, self.data]


class MinioWithTls(Minio):
    def configure(self) -> list[str]:
        authority = Authority(self.test, "ours")
        authority.certify("localhost")
        self.ca_file = authority.path("ours", "pem")
        for kind, name in ("pem", "public.crt"), ("key", "private.key"):
            shutil.copy(authority.path("localhost", kind),
                        os.path.join(self.directory, name))
        return super().configure()


class MinioWithLock(Minio):
    """Object Lock keeps every version of an object for a day."""

    bucket_headers = {"x-amz-bucket-object-lock-enabled": "true"}

    def __init__(self, test: unittest.TestCase) -> None:
        super().__init__(test)
        rule = (b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled"
                b"</ObjectLockEnabled><Rule><DefaultRetention>"
                b"<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention>"
                b"</Rule></ObjectLockConfiguration>")
        self.request("PUT", "?object-lock=", rule, {
            "content-md5":
            base64.b64encode(hashlib.md5(rule).digest()).decode()})


class MinioWithSts(Minio):
    """environment() has no keys, but a web identity for MinIO's own STS. The
    server also has a KMS with the key "shop"."""

    def configure(self) -> list[str]:
        self.provider = OpenIdProvider(self.test, self.directory)
        self.write_token()
        self.variables.update(
            MINIO_IDENTITY_OPENID_CONFIG_URL=self.provider.url +
            "/.well-known/openid-configuration",
            MINIO_IDENTITY_OPENID_CLIENT_ID=AUDIENCE,
            MINIO_IDENTITY_OPENID_ROLE_POLICY="readwrite",
            MINIO_KMS_SECRET_KEY="shop:" + base64.b64encode(
                os.urandom(32)).decode())
        self.settings = {
            "AWS_ACCESS_KEY_ID": None, "AWS_SECRET_ACCESS_KEY": None,
            "AWS_WEB_IDENTITY_TOKEN_FILE": self.token_file,
            "AWS_ROLE_ARN": "arn:minio:iam:%s::role/%s" % (
                REGION, encode(hashlib.sha1(AUDIENCE.encode()).digest()))}
        return super().configure()

    def write_token(self, audience: str = AUDIENCE,
                    lifetime_s: int = 3600) -> None:
        self.token_file = os.path.join(self.directory, "token")
        with open(self.token_file + ".new", "w") as file:
            file.write(self.provider.token(audience, lifetime_s))
        os.rename(file.name, self.token_file)


class SeaweedFs(Server):
    program = "weed"

    def configure(self) -> list[str]:
        with open(os.path.join(self.directory, "s3.json"), "w") as file:
            json.dump({"identities": [{
                "name": "test", "actions": ["Admin", "Read", "Write", "List"],
                "credentials": [{"accessKey": ACCESS_KEY,
                                 "secretKey": SECRET_KEY}]}]}, file)
        self.ports = {name: free_port() for name in (
            "master.port", "master.port.grpc", "volume.port",
            "volume.port.grpc", "filer.port", "filer.port.grpc",
            "s3.port.grpc")}
        return ["-logtostderr", "server", "-ip=127.0.0.1", "-dir=" + self.data,
                "-master.telemetry=false", "-master.volumeSizeLimitMB=1024",
                "-volume.max=32", "-filer", "-filer.localSocket=filer.sock",
                "-s3", "-s3.config=s3.json", "-s3.localSocket=s3.sock",
                "-s3.port=%d" % self.port, "-s3.port.iceberg=0",
                *("-%s=%d" % pair for pair in self.ports.items())]

    def stop(self) -> None:
        """Also removes the sockets, whose paths have no option."""
        super().stop()
        for role in "master", "volume", "filer", "s3":
            with contextlib.suppress(FileNotFoundError):
                os.remove("/tmp/seaweedfs-%s-grpc-%d.sock" % (
                    role, self.ports[role + ".port.grpc"]))


class Rclone(Server):
    program = "rclone"

    def configure(self) -> list[str]:
        return ["serve", "s3", "--addr", "127.0.0.1:%d" % self.port,
                "--auth-key", ACCESS_KEY + "," + SECRET_KEY, self.data]

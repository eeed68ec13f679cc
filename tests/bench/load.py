"""What the benches of whole servers share: peers, their CPU, load."""

import contextlib
import os
import re
import socket
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from support.nodes.ports import free_port

KEYS = 1000000
TICKS = os.sysconf("SC_CLK_TCK")
IDLE_SHARE = 0.15  # of one processor


def wait_for_port(port):
    deadline = time.monotonic() + 20
    while True:
        try:
            socket.create_connection(("127.0.0.1", port), 1).close()
            return
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.005)


def cpu_clock(pid: int) -> int:
    """As clock_getcpuclockid(). /proc has only hundredths of a second."""
    return ~pid << 3 | 2


def cpu_seconds(pids):
    """Includes the children that have ended, such as an AOF rewrite."""
    total = 0
    for pid in pids:
        try:
            with open("/proc/%d/stat" % pid) as stat:
                fields = stat.read().rsplit(")", 1)[1].split()
            total += time.clock_gettime(cpu_clock(pid)) + sum(
                map(int, fields[13:15])) / TICKS
        except OSError:
            pass  # The process has ended.
    return total


def cpu_until_idle(pids, interval=0.1):
    """Returns the CPU time of the processes once it has stopped growing."""
    deadline = time.monotonic() + 30
    before = cpu_seconds(pids)
    while True:
        time.sleep(interval)
        now = cpu_seconds(pids)
        if now - before < IDLE_SHARE * interval or time.monotonic() > deadline:
            return now
        before = now


class Cleanups(contextlib.ExitStack):
    """Stands in for the test case with which nodes register their cleanup."""

    addCleanup = contextlib.ExitStack.callback
    enterContext = contextlib.ExitStack.enter_context


class Peer:
    """A server of another project on a port of its own."""

    def __init__(self, arguments, port, variables=None):
        self.port = port
        self.process = subprocess.Popen(
            arguments, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
            env={**os.environ, **(variables or {})})
        wait_for_port(port)

    def pids(self):
        return [self.process.pid]

    def end(self):
        self.process.terminate()
        self.process.wait(30)


def make_certificate(folder):
    """For this host; the paths of it and of its key."""
    paths = [os.path.join(folder, "tls." + kind) for kind in ("pem", "key")]
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
         "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=localhost",
         "-addext", "subjectAltName=IP:127.0.0.1", "-out", paths[0],
         "-keyout", paths[1]], check=True, capture_output=True)
    return paths


def start_redis_tls(folder, certificate, key):
    """With nothing on disk, and only for clients that speak TLS."""
    port = free_port()
    return Peer(["redis-server", "--port", "0", "--tls-port", str(port),
                 "--tls-cert-file", certificate, "--tls-key-file", key,
                 "--tls-ca-cert-file", certificate, "--tls-auth-clients", "no",
                 "--dir", folder, "--save", "", "--bind", "127.0.0.1"], port)


def start_redis(folder, fsync):
    """With nothing on disk (None), or with a log synced `always` or `no`."""
    port = free_port()
    work = os.path.join(folder, "redis-%d" % port)
    os.mkdir(work)
    policy = ["--appendonly", "no"] if fsync is None \
        else ["--appendonly", "yes", "--appendfsync", fsync]
    return Peer(["redis-server", "--port", str(port), "--dir", work, "--save",
                 "", "--bind", "127.0.0.1", *policy], port)


def start_nginx(folder, certificate=None, key=None):
    """It answers every request with the same 100 bytes; over TLS, if it is
    given a certificate."""
    port = free_port()
    work = os.path.join(folder, "nginx-%d" % port)
    os.mkdir(work)
    config = os.path.join(work, "nginx.conf")
    tls = certificate and (
        "ssl_certificate %s; ssl_certificate_key %s; "
        "ssl_protocols TLSv1.2 TLSv1.3;" % (certificate, key))
    with open(config, "w") as file:
        file.write("""
daemon off; master_process off; pid %s/pid; error_log %s/error;
events { worker_connections 1000; }
http { access_log off; keepalive_requests 100000000;
    client_body_temp_path %s; proxy_temp_path %s; fastcgi_temp_path %s;
    uwsgi_temp_path %s; scgi_temp_path %s;
    server { listen 127.0.0.1:%d %s; %s
        location / { return 200 "%s"; } } }
""" % (work, work, work, work, work, work, work, port, "ssl" if tls else "",
            tls or "", "x" * 100))
    return Peer(["nginx", "-p", work, "-c", config], port)


class Load:
    """What a run of a load generator saw."""

    def __init__(self, rate, count):
        self.rate = rate  # requests a second
        self.count = count  # requests


def redis_benchmark(port, test, depth, requests, connections=50, options=()):
    """Values of 100 bytes at random keys."""
    output = subprocess.run(
        ["redis-benchmark", "-p", str(port), "-t", test, "-d", "100", "-r",
         str(KEYS), "-c", str(connections), "-P", str(depth), "-n",
         str(requests), "--csv", *options], capture_output=True, text=True,
        check=True, timeout=300).stdout
    for line in output.splitlines():
        fields = [field.strip('"') for field in line.split(",")]
        if fields[0].lower().startswith(test):
            return Load(float(fields[1]), requests)
    raise RuntimeError("no figure in: " + output)


# Made in advance: what a request costs wrk is not to be its script's. All keys
# are there once each was put.
WRK_SCRIPT = """
local requests, last = {}, 0
wrk.headers = {%s}
function init()
    for i = 1, 10000 do
        requests[i] = wrk.format("%s", string.format("/key:%%012d", i * 97),
            nil, %s)
    end
end
function request()
    last = last %% #requests + 1
    return requests[last]
end
"""


def wrk(port, test, connections, seconds, folder, scheme="http", headers=()):
    """Values of 100 bytes at many keys, over HTTP."""
    fields = ", ".join("[%r] = %r" % header for header in headers)
    text = WRK_SCRIPT % (fields, *{
        "set": ("PUT", "'{\"value\":\"%s\"}'" % ("x" * 100)),
        "get": ("GET", "nil")}[test])
    return run_wrk(text, "%s://127.0.0.1:%d" % (scheme, port), connections,
                   seconds, folder)


def run_wrk(text: str, url: str, connections: int, seconds: int,
            folder: str) -> Load:
    """`text` is the Lua script that makes the requests."""
    script = os.path.join(folder, "wrk.lua")
    with open(script, "w") as file:
        file.write(text)
    output = subprocess.run(
        ["wrk", "-t1", "-c%d" % connections, "-d%ds" % seconds, "-s", script,
         "--latency", "--timeout", "20s", url],
        capture_output=True, text=True, check=True, timeout=300).stdout
    if "Non-2xx" in output or "Socket errors" in output:
        raise RuntimeError("requests failed:\n" + output)
    load = Load(float(re.search(r"Requests/sec:\s*([0-9.]+)", output).group(1)),
                int(re.search(r"(\d+) requests in", output).group(1)))
    p99, unit = re.search(r" 99%\s*([0-9.]+)(us|ms|s)\s", output).groups()
    load.p99_ms = float(p99) * {"us": 0.001, "ms": 1, "s": 1000}[unit]
    return load


def h2load(url, body, connections, requests, folder, *more, depth=1):
    """Sends the same body with each request, over HTTP/2 unless told."""
    data = os.path.join(folder, "body")
    log = os.path.join(folder, "requests")
    with open(data, "wb") as file:
        file.write(body)
    output = subprocess.run(
        ["h2load", "-c", str(connections), "-m", str(depth), "-n",
         str(requests),
         "-d", data, "--log-file", log, *more, url],
        capture_output=True, text=True, check=True, timeout=300).stdout
    with open(log) as file:
        times = sorted(int(line.split()[2]) for line in file)
    os.unlink(log)
    if " %d succeeded, 0 failed" % requests not in output:
        raise RuntimeError("requests failed:\n" + output)
    load = Load(float(re.search(r"([0-9.]+) req/s", output).group(1)),
                requests)
    load.p99_ms = times[len(times) * 99 // 100] / 1000
    load.body_bytes = int(re.search(r"\((\d+)\) data", output).group(1))
    return load

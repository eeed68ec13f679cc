"""nginx, HAProxy and Varnish before a node, each with its default settings and
what the manual says to add.
"""

import os
import pwd
import shutil
import signal
import socket
import subprocess
import tempfile

from support.nodes.node import PATIENCE, die_with_parent
from support.nodes.ports import free_port

# Whom nginx lets in.
USER, SECRET = "ada", "secret"


def lines_for(proxy, lines):
    """Those of the manual's that are for it: their last or only one names the
    proxy or, as that of nginx, the first."""
    nginx, rest = lines.split("\n}\n")
    if proxy == "nginx":
        return nginx + "\n}"
    line, = [line for line in rest.splitlines() if "# " + proxy in line]
    return line


NGINX = """
user %(user)s;
pid %(folder)s/pid;
error_log %(folder)s/errors;
events {}
http {
  access_log off;
  client_body_temp_path %(folder)s/bodies;
  proxy_temp_path %(folder)s/answers;
  fastcgi_temp_path %(folder)s/fastcgi;
  uwsgi_temp_path %(folder)s/uwsgi;
  scgi_temp_path %(folder)s/scgi;
  server {
    listen 127.0.0.1:%(port)d%(tls)s;
    %(lines)s
  }
}
"""
NGINX_TLS = " ssl; ssl_certificate %s; ssl_certificate_key %s"

HAPROXY = """
defaults
  mode http
  timeout connect 5s
  timeout client 50s
  timeout server 50s
frontend all
  bind 127.0.0.1:%(port)d
  %(lines)s
  default_backend nodes
backend nodes
  option httpchk
  server node 127.0.0.1:%(node)d check
"""

VARNISH = """
vcl 4.1;
backend node { .host = "127.0.0.1"; .port = "%(node)d"; }
sub vcl_recv {
%(lines)s
}
"""

PROXIES = {
    "nginx": (NGINX, ["-g", "daemon off;", "-e", "%(folder)s/errors",
                      "-c", "%(folder)s/settings"]),
    "haproxy": (HAPROXY, ["-db", "-f", "%(folder)s/settings"]),
    "varnishd": (VARNISH, ["-F", "-j", "none", "-T", "none",
                           "-n", "%(folder)s/work", "-s", "malloc,16m",
                           "-a", "127.0.0.1:%(port)d",
                           "-f", "%(folder)s/settings"]),
}


class Proxy:
    """A process with a folder and a port of its own, which go with the test.
    With an authority, nginx serves TLS with the certificate "localhost"."""

    def __init__(self, test, program, node, lines, authority=None):
        settings, arguments = PROXIES[os.path.basename(program)]
        folder = tempfile.mkdtemp(prefix="kvstore-test-")
        test.addCleanup(shutil.rmtree, folder, True)
        self.port = free_port()
        lines = lines_for({"haproxy": "HAProxy", "varnishd": "Varnish"}.get(
            os.path.basename(program), "nginx"), lines)
        with open(os.path.join(folder, "users"), "w") as file:
            file.write("%s:{PLAIN}%s\n" % (USER, SECRET))
        tls = "" if authority is None else NGINX_TLS % (
            authority.path("localhost", "pem"),
            authority.path("localhost", "key"))
        words = {"folder": folder, "port": self.port, "tls": tls,
                 "lines": lines.replace(
                     "/etc/nginx/kvstore.users", folder + "/users").replace(
                         ":8080", ":%d" % node.address("http")[1]),
                 "node": node.address("http")[1],
                 "user": pwd.getpwuid(os.geteuid()).pw_name}
        with open(os.path.join(folder, "settings"), "w") as file:
            file.write(settings % words)
        self.log = open(os.path.join(folder, "log"), "w+")
        self.process = subprocess.Popen(
            [program, *(argument % words for argument in arguments)],
            stdout=self.log, stderr=self.log, preexec_fn=die_with_parent)
        test.addCleanup(self.end)
        # Varnish has a compiler translate its settings first.
        node.wait_for(self.listens, 5 * PATIENCE)

    def listens(self):
        if self.process.poll() is not None:
            self.log.seek(0)
            raise AssertionError("it ended:\n" + self.log.read())
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def end(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(PATIENCE)
        self.log.close()

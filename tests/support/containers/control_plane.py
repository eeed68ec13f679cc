"""A real Kubernetes control plane without kubelets: etcd, the API server, the
controllers and the scheduler. It listens on the loopback interface of the
test's own network (container.Network). kubelet.py runs its pods.
"""

import http.client
import json
import os
import secrets
import shutil
import ssl
import subprocess
import tempfile
import time

from support.nodes.node import PATIENCE, die_with_parent

API_PORT = 6443
ETCD_URL = "http://127.0.0.1:2379"
CORE = "/api/v1/namespaces/default/"
CONTROLLERS = ("statefulset,job,garbagecollector,serviceaccount,endpointslice,"
               "disruption,persistentvolume-binder,pvc-protection,"
               "resourcequota")


class ControlPlane:
    """`tools` is a directory with etcd, helm and Kubernetes' programs."""

    def __init__(self, test, tools, network):
        self.test = test
        self.folder = tempfile.mkdtemp(prefix="kvstore-kubernetes-")
        test.addClassCleanup(shutil.rmtree, self.folder)
        self.token = secrets.token_hex(16)
        # Nothing of the user's own configuration may select another cluster.
        self.environment = {"PATH": tools, "HOME": self.folder,
                            "KUBECONFIG": self.path("kubeconfig")}
        self.write_credentials()
        self.start("etcd", "--data-dir=" + self.path("etcd"),
                   "--listen-client-urls=" + ETCD_URL,
                   "--advertise-client-urls=" + ETCD_URL)
        self.start(
            "kube-apiserver", "--etcd-servers=" + ETCD_URL,
            "--bind-address=127.0.0.1", "--secure-port=%d" % API_PORT,
            "--advertise-address=%s1" % network.PREFIX,
            "--service-cluster-ip-range=10.67.0.0/24",
            "--tls-cert-file=" + self.path("api.pem"),
            "--tls-private-key-file=" + self.path("api.key"),
            "--token-auth-file=" + self.path("tokens"),
            "--authorization-mode=RBAC",
            "--disable-admission-plugins=TaintNodesByCondition",
            "--service-account-issuer=test",
            "--service-account-key-file=" + self.path("api.key"),
            "--service-account-signing-key-file=" + self.path("api.key"))
        self.wait_until_found("/readyz")
        common = ("--kubeconfig=" + self.path("kubeconfig"),
                  "--leader-elect=false", "--secure-port=0")
        self.start("kube-controller-manager", *common,
                   "--controllers=" + CONTROLLERS)
        # Up to Kubernetes 1.34, the scheduler can retry a pod before its own
        # cache shows the claim as bound. In this idle cluster no later event
        # wakes the pod, and the default wait is five minutes.
        self.start("kube-scheduler", *common,
                   "--pod-max-in-unschedulable-pods-duration=1s")
        self.wait_until_found(CORE + "serviceaccounts/default")

    def path(self, name):
        return os.path.join(self.folder, name)

    def write_credentials(self):
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes",
             "-subj", "/CN=api", "-addext", "subjectAltName=IP:127.0.0.1",
             "-keyout", self.path("api.key"), "-out", self.path("api.pem")],
            check=True, capture_output=True)
        self.tls = ssl.create_default_context(cafile=self.path("api.pem"))
        with open(self.path("tokens"), "w") as file:
            file.write("%s,admin,admin,system:masters\n" % self.token)
        with open(self.path("kubeconfig"), "w") as file:
            os.fchmod(file.fileno(), 0o600)
            json.dump({
                "apiVersion": "v1", "kind": "Config", "current-context": "test",
                "clusters": [{"name": "test", "cluster": {
                    "server": "https://127.0.0.1:%d" % API_PORT,
                    "certificate-authority": self.path("api.pem")}}],
                "users": [{"name": "test", "user": {"token": self.token}}],
                "contexts": [{"name": "test", "context": {
                    "cluster": "test", "user": "test"}}]}, file)

    def start(self, *words):
        with open(self.path(words[0] + ".log"), "w") as log:
            process = subprocess.Popen(
                words, env=self.environment, stdout=log, stderr=log,
                preexec_fn=die_with_parent)
        self.test.addClassCleanup(process.wait)
        self.test.addClassCleanup(process.kill)

    def wait_until_found(self, path):
        deadline = time.monotonic() + 15 * PATIENCE
        while True:
            try:
                if self.request("GET", path)[0] == 200:
                    return
            except OSError:
                pass  # the API server is starting
            if time.monotonic() > deadline:
                with open(self.path("kube-apiserver.log")) as log:
                    raise AssertionError(path + ":\n" + log.read()[-4000:])
            time.sleep(0.5)

    def request(self, method, path, document=None):
        """Returns the status and the body of the response."""
        connection = http.client.HTTPSConnection(
            "127.0.0.1", API_PORT, context=self.tls, timeout=3 * PATIENCE)
        try:
            body = document and json.dumps(document)
            connection.request(method, path, body, {
                "Authorization": "Bearer " + self.token,
                "Content-Type": "application/merge-patch+json"
                if method == "PATCH" else "application/json"})
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def get(self, path):
        """Returns None if the object does not exist."""
        status, body = self.request("GET", path)
        assert status in (200, 404), body
        return json.loads(body) if status == 200 else None

    def change(self, method, path, document):
        """The object may have been created or deleted meanwhile."""
        status, body = self.request(method, path, document)
        assert status < 300 or status in (404, 409), body

    def add_host(self, name, zone):
        capacity = {"cpu": "8", "memory": "32Gi", "pods": "20"}
        self.change("POST", "/api/v1/nodes", {
            "metadata": {"name": name, "labels": {
                "kubernetes.io/hostname": name,
                "topology.kubernetes.io/zone": zone}},
            "status": {"capacity": capacity, "allocatable": capacity}})

"""Simulates the kubelets, the volume provisioner and the DNS of a
control_plane.ControlPlane, and runs its pods as containers (container.py).

A field of a container that is not implemented here is an error. Resource limits
and network policies are not enforced. Nothing happens between calls of sync().

Only volumes of the class LIMITED_CLASS have their requested size. Each is a
tmpfs, so the test needs its own mount namespace. So is /dev/shm, which a pod's
containers share. A sidecar has its own address.
"""

import base64
import http.client
import itertools
import os
import re
import shutil
import signal
import ssl
import subprocess
import tempfile
import time

from support.containers.container import Container, run
from support.containers.control_plane import CORE
from support.containers.orchestration import folder_in, take

SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
LIMITED_CLASS = "limited"
# Every new pod gets another address.
HOST_NUMBERS = itertools.cycle(range(2, 255))


def is_job(document):
    return document["spec"]["restartPolicy"] == "Never"


def expand(text: str, variables: dict[str, str]) -> str:
    return re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], text)


class Probe:
    def __init__(self, spec, ports, address):
        get, self.period_s, self.timeout_s, self.failures_max, successes = take(
            spec, "httpGet", "periodSeconds", "timeoutSeconds",
            "failureThreshold", "successThreshold")
        assert successes == 1
        self.path, port, scheme = take(get, "path", "port", "scheme")
        self.is_https = scheme == "HTTPS"
        self.address = address, ports[port]
        self.due_s = 0
        self.failures = 0
        self.has_passed = False

    def has_failed(self):
        return self.failures >= self.failures_max

    def connect(self) -> http.client.HTTPConnection:
        if not self.is_https:
            return http.client.HTTPConnection(*self.address, self.timeout_s)
        # A kubelet does not verify the certificate.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        return http.client.HTTPSConnection(
            *self.address, timeout=self.timeout_s, context=context)

    def request(self) -> tuple[int, str]:
        """Returns the status and the body, or 0 and the error."""
        connection = self.connect()
        try:
            connection.request("GET", self.path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error)
        finally:
            connection.close()

    def run_if_due(self):
        if time.monotonic() < self.due_s:
            return
        self.due_s = time.monotonic() + self.period_s
        passes = self.request()[0] == 200
        self.failures = 0 if passes else self.failures + 1
        self.has_passed |= passes


class Pod:
    """A running pod with the node's container, and at most one sidecar."""

    def __init__(self, kubelet, document):
        self.kubelet = kubelet
        self.name = document["metadata"]["name"]
        self.uid = document["metadata"]["uid"]
        self.spec = document["spec"]
        self.address = kubelet.network.PREFIX + str(next(HOST_NUMBERS))
        self.group = self.spec["securityContext"]["fsGroup"]
        self.folder = folder_in(kubelet.folder, self.uid)
        self.files = {}  # the content written, by (directory, name)
        self.hook = None
        self.stop_deadline_s = None
        self.is_signalled = False
        self.reported = None
        (arguments, variables, ports, mounts, self.lifecycle, *probes) = take(
            self.spec["containers"][0], "args", "env", "ports", "volumeMounts",
            "lifecycle", "startupProbe", "livenessProbe", "readinessProbe",
            "name", "image", "imagePullPolicy", "resources", "securityContext",
            "terminationMessagePath", "terminationMessagePolicy")[:8]
        ports = {port["name"]: port["containerPort"] for port in ports}
        self.startup, self.liveness, self.readiness = (
            Probe(probe, ports, self.address) for probe in probes)
        self.container = self.create_container(variables, mounts, self.address)
        self.container.command += arguments or []
        self.container.start()
        self.sidecar = None
        if len(self.spec["containers"]) > 1:
            self.start_sidecar(*self.spec["containers"][1:])

    def start_sidecar(self, spec: dict) -> None:
        command, arguments, variables, mounts = take(
            spec, "command", "args", "env", "volumeMounts", "name", "image",
            "imagePullPolicy", "resources", "securityContext",
            "terminationMessagePath", "terminationMessagePolicy")[:4]
        self.sidecar = self.create_container(
            variables, mounts,
            self.kubelet.network.PREFIX + str(next(HOST_NUMBERS)))
        values = self.environment(variables)
        self.sidecar.command = [
            expand(word, values) for word in command + arguments]
        self.sidecar.start()

    def environment(self, variables: list[dict]) -> dict[str, str]:
        values = {}
        for variable in variables:
            name, value, source = take(variable, "name", "value", "valueFrom")
            if source:
                assert source["fieldRef"]["fieldPath"] == "metadata.name"
            values[name] = self.name if source else expand(value, values)
        return values

    def empty_directory(self, name: str, spec: dict) -> str:
        medium, size = take(spec, "medium", "sizeLimit")
        path = folder_in(self.folder, name, mode=0o777)
        if medium == "Memory" and not os.path.ismount(path):
            run("mount", "-t", "tmpfs", "-o",
                "size=%s,mode=1777" % size.removesuffix("i"), name, path)
            self.kubelet.test.addCleanup(run, "umount", path)
        return path

    def create_container(self, variables, mounts, address):
        volumes = {volume["name"]: volume for volume in self.spec["volumes"]}
        paths = {"/etc/hosts": self.kubelet.hosts}
        for mount in mounts:
            name, inside, _ = take(mount, "name", "mountPath", "readOnly")
            claim = volumes[name].get("persistentVolumeClaim")
            if "emptyDir" in volumes[name]:
                paths[inside] = self.empty_directory(
                    name, volumes[name]["emptyDir"])
            elif claim:
                paths[inside] = self.kubelet.volume(
                    claim["claimName"], self.group)
            else:
                paths[inside] = folder_in(self.folder, name)
        self.update_files()
        security = self.spec["securityContext"]
        return Container(
            self.kubelet.test, self.kubelet.image, self.kubelet.network,
            self.spec["hostname"], address, self.environment(variables),
            paths, "%d:%d:%d" % (
                security["runAsUser"], security["runAsGroup"], self.group))

    def update_files(self):
        """Writes the current content of ConfigMaps and Secrets."""
        for volume in self.spec["volumes"]:
            if "secret" in volume:
                name, mode, _ = take(
                    volume["secret"], "secretName", "defaultMode", "optional")
                path, decode = "secrets/" + name, base64.b64decode
            elif "configMap" in volume:
                name, mode = take(volume["configMap"], "name", "defaultMode")
                path, decode = "configmaps/" + name, str.encode
            else:
                continue
            folder = folder_in(self.folder, volume["name"])
            # An uninstall may delete the object before the pod.
            found = self.kubelet.api.get(CORE + path) or {"data": {}}
            for key, text in found["data"].items():
                if self.files.get((folder, key)) == text:
                    continue
                self.files[folder, key] = text
                with open(os.path.join(folder, ".new"), "wb") as file:
                    file.write(decode(text))
                    os.fchown(file.fileno(), 0, self.group)
                    os.fchmod(file.fileno(), mode)
                os.rename(file.name, os.path.join(folder, key))

    def probe(self):
        """Returns whether the pod is ready."""
        for container in filter(None, (self.container, self.sidecar)):
            assert container.process.poll() is None, container.log()
        for probe in ((self.liveness, self.readiness)
                      if self.startup.has_passed else (self.startup,)):
            probe.run_if_due()
        assert not self.startup.has_failed() and not self.liveness.has_failed()
        return self.readiness.has_passed and not self.readiness.has_failed()

    def continue_stop(self):
        """Runs the preStop hook, then sends SIGTERM. True: it has exited."""
        if self.stop_deadline_s is None:
            self.stop_deadline_s = (
                time.monotonic() + self.spec["terminationGracePeriodSeconds"])
            if self.sidecar:
                os.kill(self.sidecar.first(), signal.SIGTERM)
            if self.lifecycle:
                hook, = take(self.lifecycle, "preStop")
                self.hook = subprocess.Popen(
                    self.container.inside(hook["exec"]["command"]),
                    stdout=self.container.output, stderr=subprocess.STDOUT)
        code = self.container.process.poll()
        if code is not None:
            assert code == 0, self.container.log()
            assert not self.sidecar or self.sidecar.process.wait(
                self.stop_deadline_s - time.monotonic()) == 0, (
                    self.sidecar.log())
            return True
        assert time.monotonic() < self.stop_deadline_s, self.container.log()
        if not self.is_signalled and (
                self.hook is None or self.hook.poll() is not None):
            os.kill(self.container.first(), signal.SIGTERM)
            self.is_signalled = True
        return False


class Kubelet:
    def __init__(self, test, api, image, network):
        self.test = test
        self.api = api
        self.image = image
        self.network = network
        self.folder = tempfile.mkdtemp(prefix="kvstore-pods-")
        test.addCleanup(shutil.rmtree, self.folder)
        os.chmod(self.folder, 0o755)
        self.hosts = os.path.join(self.folder, "hosts")
        open(self.hosts, "w").close()
        self.pods = {}  # by name
        self.stopped = []
        self.endpoints = {}  # {(Service, port name): [(address, port)]}
        # Kubernetes adds a pod to its Services some time after it is ready.
        self.has_current_names = True
        # A real kubelet updates mounted files with a delay of a minute or two.
        self.updates_files = True
        self.files_due_s = 0

    def volume(self, claim, group):
        uid = self.api.get(
            CORE + "persistentvolumeclaims/" + claim)["metadata"]["uid"]
        path = folder_in(self.folder, uid, 0, group, 0o2775)
        folder_in(path, "lost+found", 0, 0, 0o700)
        return path

    def fill_volume(self, claim: str, free_share: float) -> None:
        """Adds a file that leaves at most this share of the volume free."""
        path = self.volume(claim, 0)
        usage = shutil.disk_usage(path)
        with open(os.path.join(path, "lost+found", "filler"), "ab") as file:
            file.write(
                bytes(max(0, usage.free - int(usage.total * free_share))))

    def limit_volume(self, claim: dict) -> None:
        """Mounts the claim's volume, or grows it while it is in use."""
        wanted = claim["spec"]["resources"]["requests"]
        if claim["status"].get("capacity") == wanted:
            return
        path = folder_in(self.folder, claim["metadata"]["uid"])
        size = "size=" + wanted["storage"].removesuffix("i")
        if not os.path.ismount(path):
            run("mount", "-t", "tmpfs", "-o", size + ",mode=777", "data", path)
            self.test.addCleanup(run, "umount", path)
        elif claim["status"]["phase"] == "Bound":
            run("mount", "-o", "remount," + size, path)
            self.api.change(
                "PATCH", CORE + "persistentvolumeclaims/%s/status" %
                claim["metadata"]["name"], {"status": {"capacity": wanted}})

    def provision_volumes(self):
        for claim in self.api.get(CORE + "persistentvolumeclaims")["items"]:
            name, uid = claim["metadata"]["name"], claim["metadata"]["uid"]
            class_name = claim["spec"].get("storageClassName")
            if class_name == LIMITED_CLASS:
                self.limit_volume(claim)
            if claim["status"]["phase"] == "Pending":
                self.api.change("POST", "/api/v1/persistentvolumes", {
                    "metadata": {"name": uid}, "spec": {
                        "accessModes": claim["spec"]["accessModes"],
                        "storageClassName": class_name,
                        "capacity": claim["spec"]["resources"]["requests"],
                        "hostPath": {"path": os.path.join(self.folder, uid)},
                        "claimRef": {
                            "namespace": "default", "name": name, "uid": uid}}})

    def update_names(self):
        """Publishes the addresses that Kubernetes has chosen for Services."""
        endpoints = {}
        unready = set()
        lines = ["127.0.0.1 localhost\n"]
        for part in self.api.get(SLICES)["items"]:
            service = part["metadata"]["labels"]["kubernetes.io/service-name"]
            for endpoint in part["endpoints"] or []:
                if not endpoint["conditions"]["ready"]:
                    unready.update(endpoint["addresses"])
                    continue
                address, = endpoint["addresses"]
                for port in part["ports"]:
                    endpoints.setdefault((service, port["name"]), []).append(
                        (address, port["port"]))
                # There is no proxy, so a Service's name leads to its pods.
                name = ".".join(
                    filter(None, (endpoint.get("hostname"), service)))
                lines.append(f"{address} {name} {name}.default.svc\n")
        self.endpoints = endpoints
        self.has_current_names = not any(
            pod.reported and pod.stop_deadline_s is None and
            pod.address in unready for pod in self.pods.values())
        # In place, because the containers have mounted this very file.
        with open(self.hosts, "r+") as file:
            file.writelines(sorted(lines))
            file.truncate()

    def report(self, name, status):
        self.api.change("PATCH", CORE + "pods/%s/status" % name,
                        {"status": status})

    def execute(self, name, *command, in_sidecar=False):
        """Simulates `kubectl exec NAME -- COMMAND`."""
        pod = self.pods[name]
        return (pod.sidecar if in_sidecar else pod.container).execute(*command)

    def may_exec(self, account, pod):
        for verb, subresource in ("get", ""), ("create", "exec"):
            if subprocess.run(
                    ["kubectl", "auth", "can-i", verb, "pods/" + pod,
                     "--subresource=" + subresource,
                     "--as=system:serviceaccount:default:" + account],
                    env=self.api.environment, capture_output=True).returncode:
                return False
        return True

    def run_job(self, document):
        """Each of its containers must be a `kubectl exec`."""
        spec = document["spec"]
        for container in spec["initContainers"] + spec["containers"]:
            program, verb, pod, option, dashes, *command = container["command"]
            target = self.pods[pod].spec["containers"][0]
            assert (program, verb, option, dashes) == (
                "kubectl", "exec", "--container=" + target["name"], "--")
            assert self.may_exec(spec["serviceAccountName"], pod)
            done = self.execute(pod, *command)
            assert done.returncode == 0, done
        self.report(document["metadata"]["name"], {"phase": "Succeeded"})

    def sync_pod(self, document):
        metadata = document["metadata"]
        name = metadata["name"]
        pod = self.pods.get(name)
        if "deletionTimestamp" in metadata:
            if pod is not None and not pod.continue_stop():
                return
            if pod is not None:
                self.stopped.append(self.pods.pop(name))
            self.api.change("DELETE", CORE + "pods/" + name, {
                "gracePeriodSeconds": 0,
                "preconditions": {"uid": metadata["uid"]}})
        elif is_job(document):
            if document["status"]["phase"] == "Pending":
                self.run_job(document)
        elif pod is None:
            self.pods[name] = Pod(self, document)
        else:
            is_ready = pod.probe()
            if is_ready != pod.reported:
                pod.reported = is_ready
                self.report(name, {
                    "phase": "Running", "podIP": pod.address,
                    "podIPs": [{"ip": pod.address}],
                    "conditions": [{"type": "Ready", "status": str(is_ready)}]})

    def sync(self):
        self.provision_volumes()
        for document in self.api.get(CORE + "pods")["items"]:
            if "nodeName" in document["spec"]:
                self.sync_pod(document)
        self.update_names()
        if self.updates_files and time.monotonic() > self.files_due_s:
            self.files_due_s = time.monotonic() + 2
            for pod in self.pods.values():
                if pod.stop_deadline_s is None:
                    pod.update_files()

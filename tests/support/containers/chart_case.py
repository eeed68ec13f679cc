"""Base classes for tests that render the Helm chart, or install it.

$KVSTORE_KUBERNETES names the directory with helm and Kubernetes' programs.
"""

import os
import shlex
import shutil
import subprocess
import tempfile
import time
import unittest

import yaml

from support.containers.container import Image, Network, require_containers
from support.containers.control_plane import CORE, ControlPlane
from support.containers.kubelet import Kubelet
from support.docs.manual import example
from support.nodes.node import PATIENCE, PROGRAMS, die_with_parent, enter_mounts

TOOLS = os.path.abspath(os.environ.pop("KVSTORE_KUBERNETES"))
CHART = "packaging/chart"
RELEASED_MANIFEST = "tests/packages/released_kubernetes.yaml"
CHART_KINDS = ("statefulsets,services,configmaps,secrets,networkpolicies,pdb,"
               "serviceaccounts,"
               "validatingadmissionpolicies,validatingadmissionpolicybindings")
PASSWORD = "change-me"


def settings(*values):
    return ["--set=" + value for value in values]


class TemplateCase(unittest.TestCase):
    def helm(self, *words):
        return subprocess.run([os.path.join(TOOLS, "helm"), *words],
                              capture_output=True, text=True)

    def render(self, *values):
        done = self.helm("template", "shop", CHART, *settings(*values))
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def objects(self, kind, *values):
        return [found for found in yaml.safe_load_all(
            self.render("auth.password=x", *values))
            if found and found["kind"] == kind]


class PodCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containers()
        folder = tempfile.mkdtemp(prefix="kvstore-image-")
        cls.addClassCleanup(shutil.rmtree, folder)
        archive = os.path.join(folder, "image.tar")
        subprocess.run(["packaging/image/build.sh", PROGRAMS, archive],
                       check=True)
        cls.image = Image(cls, archive)
        cls.network = Network()
        enter_mounts({})
        cls.api = ControlPlane(cls, TOOLS, cls.network)
        # Most hosts are in one zone, so an even spread is not an accident.
        for number, zone in enumerate("aaaaaabbcc"):
            cls.api.add_host("%s%d" % (zone, number), zone)

    def setUp(self):
        self.kubelet = Kubelet(self, self.api, self.image, self.network)
        self.addCleanup(self.delete_everything)

    def delete_everything(self):
        for command in (
                "helm uninstall kvstore --ignore-not-found",
                "kubectl delete --ignore-not-found -f " + RELEASED_MANIFEST,
                "kubectl uncordon -l kubernetes.io/hostname",
                "kubectl delete -l app.kubernetes.io/instance " + CHART_KINDS,
                "kubectl delete --ignore-not-found secret bucket",
                "kubectl delete jobs,resourcequotas,limitranges --all",
                "kubectl delete pods,pvc --all --force --grace-period=0"):
            subprocess.run(command.split(), env=self.api.environment,
                           check=True, capture_output=True)

    def wait_for(self, condition, subject=""):
        deadline = time.monotonic() + 15 * PATIENCE
        while not condition():
            if time.monotonic() > deadline:
                # A pod that was never scheduled has no log.
                objects = subprocess.check_output(
                    ["kubectl", "get", "statefulsets,pods,pvc,pv,events"],
                    env=self.api.environment, text=True)
                self.fail("timed out: %s\n%s" % (subject, objects) + "\n".join(
                    "%s:\n%s\n%s" % (name, pod.container.log()[-3000:],
                                     pod.readiness.request()[1])
                    for name, pod in self.kubelet.pods.items()))
            self.kubelet.sync()
            time.sleep(0.2)

    def execute(self, name, *command, in_sidecar=False):
        pods = self.kubelet.pods
        self.wait_for(lambda: name in pods and pods[name].startup.has_passed and
                      self.kubelet.has_current_names)
        done = self.kubelet.execute(name, *command, in_sidecar=in_sidecar)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def command(self, line, code=0):
        """Runs helm or kubectl, and the pods meanwhile. Returns the output."""
        words = shlex.split(line)
        if words[:2] == ["kubectl", "exec"]:
            return self.execute(words[2], *words[words.index("--") + 1:],
                                in_sidecar=words[3:5] == ["-c", "backup"])
        with tempfile.TemporaryFile("w+") as output:
            process = subprocess.Popen(
                words, env=self.api.environment, stdout=output, stderr=output,
                preexec_fn=die_with_parent)
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
            self.wait_for(lambda: process.poll() is not None, line)
            output.seek(0)
            text = output.read()
        self.assertEqual(process.returncode, code, line + "\n" + text)
        return text

    def follow(self, recipe, has_backup=True, **replacements):
        """tests/system/docs/test_restore_recipes runs each verification."""
        replacements = {"REGISTRY/": "", "PASSWORD": PASSWORD,
                        "kubernetes.yaml": RELEASED_MANIFEST, **replacements}
        for _, line, _ in recipe.commands():
            for old, new in replacements.items():
                line = line.replace(old, new)
            if has_backup or " verify " not in line:
                self.command(line)

    def restore(self, source: str, release: str = "kvstore",
                generation: int = 2, in_sidecar: bool = True) -> None:
        """Follows the manual. `source` is the URL, /data and the options."""
        self.follow(example("docs/backups/restore.md", "chart"), **{
            "s3://backups/shop /data --until now": "SOURCE",
            "kvstore": release, "SOURCE": source,
            "generation=2": "generation=%d" % generation,
            **({} if in_sidecar else {" -c backup": ""})})

    def pod_ids(self):
        return {pod.uid for pod in self.kubelet.pods.values()}

    def create_backup_claim(self) -> None:
        self.api.change("POST", CORE + "persistentvolumeclaims", {
            "metadata": {"name": "backups"}, "spec": {
                "accessModes": ["ReadWriteMany"],
                "resources": {"requests": {"storage": "1Gi"}}}})

"""Runs Compose and Kubernetes files as containers (container.py).

The parser supports only the features that the project's files use. Anything
else is an error, so nothing passes untested.
"""

import os
import shlex

import yaml

from support.containers.container import Container

MIB = 1 << 20


def take(mapping, *names):
    """The values of these; an AssertionError if there are others."""
    unknown = set(mapping) - set(names)
    assert not unknown, "not tried by tests: %s" % sorted(unknown)
    return [mapping.get(name) for name in names]


def folder_in(parent, name, uid=0, gid=0, mode=0o755):
    path = os.path.join(parent, name)
    if not os.path.exists(path):
        os.mkdir(path)
        os.chown(path, uid, gid)
        os.chmod(path, mode)
    return path


class Compose:
    """The services of a file, by name. The file and the files that it
    references are in the folder."""

    def __init__(self, path, folder):
        with open(path) as file:
            document = yaml.safe_load(file)
        self.folder = folder
        self.services, self.volumes, self.secrets = take(
            {name: value for name, value in document.items()
             if not name.startswith("x-")}, "services", "volumes", "secrets")

    def volume(self, name, image):
        """A named volume begins with the rights of the image's folder."""
        assert name in self.volumes
        info = os.stat(os.path.join(image.root, "data"))
        return folder_in(self.folder, name, info.st_uid, info.st_gid,
                         info.st_mode & 0o7777)

    def container(self, test, image, network, name, address, hosts):
        (image_name, hostname, environment, secrets, volumes, shm_size,
         read_only, drops, options, health, *_) = take(
             self.services[name], "image", "hostname", "environment",
             "secrets", "volumes", "shm_size", "read_only", "cap_drop",
             "security_opt", "healthcheck", "ports", "restart",
             "stop_grace_period")
        assert (image_name, read_only, drops) == ("kvstore", True, ["ALL"])
        assert options == ["no-new-privileges:true"]
        mounts = {"/etc/hosts": hosts}
        for secret in secrets:
            mounts["/run/secrets/" + secret] = os.path.join(
                self.folder, self.secrets[secret]["file"])
        for volume in volumes:
            source, inside = volume.split(":")
            mounts[inside] = self.volume(source, image)
        container = Container(
            test, image, network, hostname or name, address, environment,
            mounts, shm_bytes=int(shm_size.removesuffix("mb")) * MIB)
        kind, *container.check = health["test"]
        assert kind == "CMD"
        return container


class RedisCompose(Compose):
    """Services written for Redis's image, run with another one."""

    @staticmethod
    def words(command):
        words = shlex.split(command) if isinstance(command, str) else command
        return [word.replace("$$", "$") for word in words]

    def mounts(self, image, volumes, secrets):
        mounts = {"/data": self.volume("fresh", image)}
        for volume in volumes:
            source, inside, *_ = volume.split(":")
            # An engine creates a missing host directory as root.
            mounts[inside] = (folder_in(self.folder, source) if "/" in source
                              else self.volume(source, image))
        for secret in secrets:
            mounts["/run/secrets/" + secret] = os.path.join(
                self.folder, self.secrets[secret]["file"])
        mounts["/etc/hosts"] = os.path.join(self.folder, "hosts")
        with open(mounts["/etc/hosts"], "w") as file:
            file.write("127.0.0.1 localhost\n")
        return mounts

    def container(self, test, image, network, name, address, variables):
        """`variables` are added to those of the service."""
        (entrypoint, command, environment, volumes, secrets, user, health,
         *_) = take(
             self.services[name], "entrypoint", "command", "environment",
             "volumes", "secrets", "user", "healthcheck", "image", "ports",
             "restart", "read_only")
        if isinstance(environment, list):
            environment = dict(pair.split("=", 1) for pair in environment)
        container = Container(
            test, image, network, name, address,
            {**(environment or {}), **variables},
            self.mounts(image, volumes or [], secrets or []), user)
        if command is not None:
            container.command = self.words(
                entrypoint or image.config["config"]["Entrypoint"]
            ) + self.words(command)
        container.check = None
        if health is not None:
            check = health["test"]
            kind, *check = self.words(
                ["CMD-SHELL", check] if isinstance(check, str) else check)
            container.check = (check if kind == "CMD"
                               else ["/bin/sh", "-c", *check])
        return container


class StatefulSet:
    """The pods of a file's StatefulSet. Volumes are stored in the folder."""

    def __init__(self, path, folder):
        with open(path) as file:
            documents = list(yaml.safe_load_all(file))
        self.folder = folder
        self.named = {(one["kind"], one["metadata"]["name"]): one
                      for one in documents}
        self.set, = (one for one in documents if one["kind"] == "StatefulSet")
        self.name = self.set["metadata"]["name"]
        self.count = self.set["spec"]["replicas"]
        self.pod = self.set["spec"]["template"]["spec"]
        self.container_of_pod, = self.pod["containers"]

    def host_names(self, place):
        """By which the others know a pod, as its service publishes them."""
        service = self.set["spec"]["serviceName"]
        assert self.named["Service", service]["spec"]["clusterIP"] == "None"
        return "%s-%d %s-%d.%s" % (self.name, place, self.name, place, service)

    def mount(self, volume, place, group):
        """Prepares a volume as a kubelet does, accessible to the group."""
        kind, = set(volume) - {"name"}
        if kind == "secret":
            secret = self.named["Secret", volume[kind]["secretName"]]
            path = folder_in(self.folder, volume["name"], 0, group, 0o750)
            for name, text in secret["stringData"].items():
                with open(os.path.join(path, name), "w") as file:
                    file.write(text)
                    os.fchown(file.fileno(), 0, group)
                    os.fchmod(file.fileno(), volume[kind]["defaultMode"])
            return path
        assert kind == "spec"
        path = folder_in(self.folder, "%s-%d" % (volume["name"], place),
                         0, group, 0o2775)
        folder_in(path, "lost+found", 0, 0, 0o700)
        return path

    def container(self, test, image, network, place, address, hosts,
                  uid=None):
        """`uid`: what the cluster chooses in place of the file's."""
        security = self.pod["securityContext"]
        group = security["fsGroup"]
        volumes = {volume["name"]: volume for volume in self.pod["volumes"]}
        for claim in self.set["spec"]["volumeClaimTemplates"]:
            name = claim["metadata"]["name"]
            volumes[name] = {"name": name, "spec": claim["spec"]}
        mounts = {"/etc/hosts": hosts}
        shm_bytes = 64 * MIB
        for mount in self.container_of_pod["volumeMounts"]:
            volume = volumes[mount["name"]]
            if mount["mountPath"] == "/dev/shm":
                shm_bytes = MIB * int(
                    volume["emptyDir"]["sizeLimit"].removesuffix("Mi"))
            else:
                mounts[mount["mountPath"]] = self.mount(volume, place, group)
        return Container(
            test, image, network, "%s-%d" % (self.name, place), address,
            {variable["name"]: variable["value"]
             for variable in self.container_of_pod["env"]}, mounts,
            "%d:%d:%d" % (uid or security["runAsUser"],
                          security["runAsGroup"], group), shm_bytes)

    def probe(self, name):
        """(port, path) of a probe."""
        get = self.container_of_pod[name]["httpGet"]
        ports = {port["name"]: port["containerPort"]
                 for port in self.container_of_pod["ports"]}
        return ports[get["port"]], get["path"]

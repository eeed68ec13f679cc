"""Bare Debian systems, the packages that are built in them, and containers in
which they run."""

import os
import shutil
import subprocess
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
TREE = os.path.dirname(os.path.dirname(HERE))
CACHE = os.path.join(TREE, "build", "packages")
BOX = os.path.join(HERE, "box.sh")
PATIENCE = 120
APT = """
APT::Install-Recommends "0";
Acquire::Check-Valid-Until "false";
Acquire::Check-Date "false";
APT::Sandbox::User "root";
"""


def shell(command, **options):
    return subprocess.run(["sh", "-euc", command], check=True, text=True,
                          **options)


def mirror():
    """Of which this machine's own packages are."""
    lines = subprocess.check_output(
        ["apt-get", "indextargets", "--format", "$(REPO_URI)",
         "Created-By: Packages"], text=True).split("\n")
    return next(line for line in lines if line.rstrip("/").endswith("/debian"))


def write(path, text, mode=0o644):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w") as file:
        file.write(text)
    os.chmod(path, mode)


def bare(release):
    """The root of a system with nothing but what all have."""
    root = os.path.join(CACHE, release)
    if os.path.exists(root):
        return root
    os.makedirs(CACHE, exist_ok=True)
    shutil.rmtree(root + ".new", ignore_errors=True)
    shell("debootstrap --variant=minbase %s %s.new %s >%s.log" %
          (release, root, mirror(), root))
    write(root + ".new/etc/apt/apt.conf.d/90test", APT)
    os.rename(root + ".new", root)
    return root


def grown(release, name, command, debs=None):
    """A copy of the bare system in which a command was run, with /debs."""
    root = os.path.join(CACHE, release + "-" + name)
    if os.path.exists(root):
        return root
    shutil.rmtree(root + ".new", ignore_errors=True)
    shell("cp -a %s %s.new" % (bare(release), root))
    for file in "resolv.conf", "hosts":
        shutil.copy("/etc/" + file, root + ".new/etc/" + file)
    if debs is not None:
        shutil.copytree(debs, root + ".new/debs")
    subprocess.run([BOX, root + ".new", "-", "sh", "-euc", command],
                   check=True, stdout=subprocess.DEVNULL)
    os.rename(root + ".new", root)
    return root


def builder(release: str) -> str:
    """The root of a system with the tools and libraries that a build needs."""
    return grown(release, "build", """
        raft=libraft-dev
        if grep -q bookworm /etc/os-release; then
            # Only the backports have a libraft that is new enough.
            sed 's/ bookworm / bookworm-backports /' /etc/apt/sources.list \\
                >/etc/apt/sources.list.d/backports.list
            raft="libraft-dev/bookworm-backports libraft0/bookworm-backports"
        fi
        apt-get update -qq
        apt-get install -y -qq build-essential debhelper libevent-dev \\
            libhttp-parser-dev libjansson-dev liblua5.1-0-dev liblz4-dev \\
            libnng-dev $raft libssl-dev libxxhash-dev libyaml-dev \\
            libzstd-dev libexpat1-dev libstemmer-dev libutf8proc-dev \\
            libpcre2-dev libseccomp-dev lua-bitop-dev \\
            libarchive-dev libunistring-dev ccache
        """)


def build(release: str, tree: str = TREE, name: str = "src") -> str:
    """Builds the packages of a checkout for that release of Debian. Returns
    their directory, which is /`name` in the builder."""
    root = builder(release)
    folder = os.path.join(root, name)
    shell("rm -rf %s; packaging/deb/source.sh %s/kvstore" % (folder, folder),
          cwd=tree)
    with open(os.path.join(CACHE, "%s-%s.log" % (release, name)), "w") as log:
        # debhelper gives each build an empty home directory.
        subprocess.run(
            [BOX, root, "-", "env", "CCACHE_DIR=/var/cache/ccache", "sh",
             "-euc", "cd /%s/kvstore; dpkg-buildpackage -b -us -uc" % name],
            check=True, stdout=log, stderr=log)
    return folder


def build_released(release: str, version: str) -> str:
    """Returns the directory with the packages of a released version of kvstore.
    The first call builds them, with that version's own packaging."""
    folder = os.path.join(CACHE, "%s-%s" % (release, version))
    if os.path.exists(folder):
        return folder
    commit = subprocess.check_output(
        ["tests/support/nodes/released.sh", "--commit", version], cwd=TREE,
        text=True).strip()
    with tempfile.TemporaryDirectory() as tree:
        shell("git clone -q --shared --no-checkout %s .; git checkout -q %s" %
              (TREE, commit), cwd=tree)
        built = build(release, tree, "released")
    shutil.rmtree(built + "/kvstore")
    os.rename(built, folder)
    return folder


class Container:
    """A system with systemd as process 1 and its own network. Changes to it are
    discarded at the end."""

    def __init__(self, test, root, *command):
        with open("/proc/mounts") as mounts:
            cgroups = next(line.split()[1] for line in mounts
                           if line.split()[2] == "cgroup2")
        self.cgroup = os.path.join(cgroups, "kvstore-test-%d" % os.getpid())
        os.mkdir(self.cgroup)
        test.addCleanup(self.close)

        def enter():
            with open(self.cgroup + "/cgroup.procs", "w") as file:
                file.write(str(os.getpid()))

        self.box = subprocess.Popen(
            [BOX, root, "900m", *(command or (
                "/lib/systemd/systemd", "--system", "--log-target=journal",
                "--show-status=0"))],
            env=dict(os.environ, UNPLUGGED="1"), preexec_fn=enter,
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        self.init = self.wait_for(self.find_init)
        if not command:
            self.wait_for(lambda: self.run(
                "systemctl is-system-running | grep -E 'running|degraded'",
                code=None))

    def find_init(self):
        with open("/proc/%d/task/%d/children" % ((self.box.pid,) * 2)) as file:
            children = file.read().split()
        if not children:
            return None
        with open("/proc/%s/cmdline" % children[0]) as file:
            return children[0] if "box.sh" not in file.read() else None

    @staticmethod
    def wait_for(condition):
        ends = time.monotonic() + PATIENCE
        while time.monotonic() < ends:
            found = condition()
            if found:
                return found
            time.sleep(0.1)
        raise AssertionError("waited in vain")

    def run(self, command, code=0):
        """Returns a command's output. code=None accepts any exit code, and the
        output is then empty unless the code is 0."""
        done = subprocess.run(
            ["nsenter", "-t", self.init, "-a", "env", "-i", "LANG=C.UTF-8",
             "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "SYSTEMD_PAGER=cat",
             "DEBIAN_FRONTEND=noninteractive", "sh", "-c", command],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True)
        if code is None:
            return done.stdout if done.returncode == 0 else ""
        if done.returncode != code:
            raise AssertionError("%s: %d\n%s" % (
                command, done.returncode, done.stdout))
        return done.stdout

    def path(self, name):
        """By which we see a file of its."""
        return "/proc/%s/root%s" % (self.init, name)

    def close(self):
        self.box.kill()
        self.box.wait()

        def remove():
            try:
                for folder, _, _ in os.walk(self.cgroup, topdown=False):
                    os.rmdir(folder)
            except OSError:
                return False
            return True
        self.wait_for(remove)

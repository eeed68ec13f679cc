#!/bin/sh
# Installs the Debian packages that are missing: deps.sh WORD..., where each
# word names one of the lists below. With --list first, it only prints them.
# Quick and silent when nothing is. Works as root or through sudo.
# shellcheck disable=SC2034 # eval reads the lists
set -eu
libraries='libc6-dev libevent-dev libyaml-dev libnng-dev libhttp-parser-dev
    libjansson-dev libxxhash-dev liblz4-dev libzstd-dev libssl-dev libraft-dev
    libstemmer-dev libutf8proc-dev libpcre2-dev libseccomp-dev
    liblua5.1-0-dev lua-bitop-dev libexpat1-dev
    libarchive-dev libunistring-dev'
build="gcc make $libraries"
# The README's transcript uses these.
run="$build curl redis-tools"
# The image kvstore:redis contains a shell and redis-cli. Both images contain
# CA certificates.
image="$build busybox redis-tools ca-certificates"
# A cross build needs a compiler. Its sysroot is unpacked, not installed.
case $(uname -m) in
aarch64) cross="$build gcc-x86-64-linux-gnu" ;;
*) cross="$build gcc-aarch64-linux-gnu" ;;
esac
sysroot="$libraries busybox redis-tools libcunit1-dev"
# C tests, and tests that need only a node.
unit="$build libcunit1-dev"
node="$unit python3"
test="$run $node redis-server"
# e2fsprogs has mkfs.ext4, for power cuts of a real file system. openssl makes
# certificates. nginx, HAProxy, Varnish and nutcracker are proxies for a node.
# g++ and pkg-config build programs that use libkvstore. zsh and fish complete
# kvctl commands. git lists the sources. The examples of the manual use jq.
# gpg signs a mock apt archive. python3-jsonschema checks the OpenAPI file.
# valgrind counts instructions. age decrypts backups.
all="$test $image python3-xxhash python3-redis python3-yaml prometheus
    bsdextrautils e2fsprogs openssl nginx-light haproxy varnish nutcracker g++
    pkg-config zsh fish iproute2 jq git gpg gpg-agent python3-jsonschema
    valgrind age"
# qemu-user is unpacked too, since its package would change binfmt_misc.
emulated="$test $image python3-redis python3-xxhash python3-yaml iproute2"
# For newer_servers.sh, where Debian's version is recent enough.
valkey='valkey-server'
# tests/release/main.py itself.
runner='python3 git iproute2'
ext4="$unit e2fsprogs"
moving="$node redis-server openssl"
# The S3 servers come from s3_servers.sh. promtool evaluates an alert.
s3="$node openssl prometheus"
# git extracts earlier releases. Release 0.1.0 links libsystemd.
upgrade="$node redis-server git"
release_0_1="$build libsystemd-dev"
# Packages, and their linter.
deb="$build build-essential debhelper git lintian"
packages="$deb python3 debootstrap iproute2 curl redis-tools"
# Creates a bare system, which installs everything else by itself.
bare="python3 git debootstrap iproute2"
dockerfile="$bare python3-yaml buildah"
# Nodes in network namespaces, which lose packets.
torn="$node iproute2 nftables"
# Tools that read an image, and another release of Debian to run programs on.
images="$build python3 python3-yaml git iproute2 skopeo umoci buildah
    containerd runc curl redis-tools debootstrap"
# Helm and Kubernetes themselves come from kubernetes_tools.sh.
chart="$build python3 python3-yaml git iproute2 openssl ca-certificates"
bench="$test openssl nginx-light webdis wrk"
# The job queue that bench-peers measures comes from npm.
bullmq=$run
# The benchmark of search, its data and its peers. git extracts the baseline.
vectors="$build python3 python3-numpy python3-scipy libopenblas0-serial
    python3-hnswlib python3-faiss dataset-fashion-mnist dict-gcide valgrind git"
# A service, its packages, and a debugger. The tests have no network.
manual="$run $node $deb iproute2 gdb systemd"
# The benchmark of the engine alone, and the engines that it is compared with.
engine="$build python3"
peers="$engine librocksdb-dev libleveldb-dev liblmdb-dev"
# The cluster that ours is compared with, and its clients.
cluster="$run python3 redis-server etcd-server etcd-client nghttp2-client
    nginx-light wrk"
# Client libraries and job queues. Those of Node.js come from npm.
clients="$run python3 redis-server python3-redis openssl
    php-cli php-redis php-mbstring php-predis
    php-illuminate-broadcasting php-illuminate-cache php-illuminate-config
    php-illuminate-container php-illuminate-events php-illuminate-redis
    php-illuminate-session golang-go golang-github-gomodule-redigo-dev
    libhiredis-dev python3-celery python3-channels-redis python3-django
    python3-django-redis python3-hiredis ruby-redis ruby-sidekiq valkey-tools
    iproute2 nftables"
queues="$build python3 redis-server python3-redis
    php-cli php-illuminate-container php-illuminate-events
    php-illuminate-queue php-illuminate-redis php-predis php-redis
    php-symfony-lock php-symfony-messenger php-symfony-redis-messenger
    python3-celery python3-rq ruby-sidekiq"
search="$test python3-redis python3-xxhash redis-redisearch"
# An npm that came with another installation of Node.js serves as well.
command -v npm >/dev/null || {
	images="$images nodejs npm"
	chart="$chart nodejs npm"
	bullmq="$bullmq nodejs npm"
	clients="$clients nodejs npm"
	queues="$queues nodejs npm"
	search="$search nodejs npm"
}
# libFuzzer is clang's; llvm prints stacks and measures coverage.
fuzz="$unit clang libclang-rt-dev llvm"
fmt="git clang-format"
# With it, the gate compiles only what has changed, also in a new clone.
ccache=ccache
# Both compile the sources, so they need the headers of all libraries.
tidy="$node $fmt"
# ESLint does not start without the packages that it recommends.
lint="$node git clang-tidy shellcheck flake8 node-typescript
    eslint node-chalk node-js-yaml node-strip-ansi node-text-table"
# Pages in a browser, one of them behind a proxy.
page="$build python3 chromium nginx-light nodejs"

known='build run unit node test all runner ext4 moving upgrade deb packages
    bare torn images bench manual engine peers cluster clients queues fuzz fmt
    tidy lint page valkey bullmq chart image cross sysroot emulated dockerfile
    release_0_1 s3 vectors search ccache'
wanted=
add() {
	for package; do
		case "$wanted " in
		*" $package "*) ;;
		*) wanted="$wanted $package" ;;
		esac
	done
}
only_lists=
[ "${1:-}" != --list ] || {
	only_lists=1
	shift
}
for word; do
	for name in $known; do
		[ "$name" = "$word" ] || continue
		eval "add \$$name"
		continue 2
	done
	echo "deps.sh: '$word' is not one of:" $known >&2
	exit 64
done
[ -z "$only_lists" ] || {
	echo $wanted
	exit 0
}

here=${0%/*}
command -v apt-get >/dev/null && command -v dpkg-query >/dev/null ||
	exec "$here/check_requirements.sh" $wanted

# What a release may have in too old a version: older librafts lose acknowledged
# writes (replicator/core/README.md), older Djangos have no cache on Redis, and
# Valkey is not in Debian 12 itself.
minimum_version() { # PACKAGE
	case $1 in
	libraft-dev) echo 0.22.1 ;;
	python3-django) echo 3:4 ;;
	valkey-tools) echo 8 ;;
	esac
}
is_old() { # PACKAGE VERSION
	minimum=$(minimum_version "$1")
	[ -n "$minimum" ] && dpkg --compare-versions "$2" lt "$minimum"
}

# `make -j` starts several of these scripts, and apt refuses to run twice.
exec 9</var/lib/dpkg
flock 9

missing=
for package in $wanted; do
	[ "$package" != libraft-dev ] || [ ! -d "$here/../../build/libraft" ] ||
		continue
	state=$(dpkg-query -W -f='${db:Status-Status} ${Version}' "$package" \
	    2>/dev/null || true)
	[ "${state% *}" = installed ] && ! is_old "$package" "${state#* }" ||
		missing="$missing $package"
done
[ -n "$missing" ] || exit 0

release=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")

candidate_version() { # PACKAGE
	LC_ALL=C apt-cache policy "$1" | sed -n 's/^  Candidate: \([0-9]\)/\1/p'
}

backport_suffices() { # PACKAGE
	! is_old "$1" "$(apt-cache show "$1/$release-backports" 2>/dev/null |
	    sed -n '/^Version: /{s///p;q}')"
}

is_debian() {
	grep -qx ID=debian /etc/os-release
}

can_install() {
	[ "$(id -u)" -eq 0 ] || command -v sudo >/dev/null
}

unpack_libraft() {
	echo "Unpacking Debian's libraft into build/libraft"
	"$here/fetch_libraft.sh"
}

# Root is not needed if only libraft is missing, and no backport can provide it.
if [ "$missing" = " libraft-dev" ] && ! { is_debian && can_install; } &&
    is_old libraft-dev "$(candidate_version libraft-dev)" &&
    ! { can_install && backport_suffices libraft-dev; }; then
	unpack_libraft && exit 0
	# The download may have failed because apt's lists are out of date.
	can_install || exit 69
fi
can_install || {
	echo "These packages are missing, and installing them needs" \
	    "root or sudo:$missing" >&2
	exit 77
}
as_root=
if [ "$(id -u)" -ne 0 ]; then
	# By default sudo removes the proxy variables.
	proxies=$(env | sed -nE 's/^((https?|no)_proxy)=.+/\1/p' | paste -sd ,)
	as_root="sudo${proxies:+ --preserve-env=$proxies}"
fi
echo "Installing:$missing"
# One broken source, such as an abandoned PPA, fails the whole update.
$as_root apt-get update -qq ||
	echo "apt-get update failed; using the package lists that apt has." >&2

# Adds Debian's backports suite, from the mirror that apt is configured with, if
# it has the package. The sources of other distributions are never changed.
enable_backports_for() { # PACKAGE
	is_debian &&
		! apt-cache policy | grep -q "n=$release-backports" || return 1
	list=/etc/apt/sources.list.d/kvstore-backports.list
	mirror=$(apt-get indextargets --format '$(RELEASE) $(REPO_URI)' \
	    'Created-By: Packages' | sed -n "s/^$release //p" | head -n 1)
	printf 'deb %s %s-backports main\n' "$mirror" "$release" |
		$as_root tee "$list" >/dev/null
	$as_root apt-get update -qq || true
	! backport_suffices "$1" || return 0
	$as_root rm "$list"
	return 1
}

chosen=
for package in $missing; do
	candidate=$(candidate_version "$package")
	if ! is_old "$package" "$candidate"; then
		chosen="$chosen $package"
	elif backport_suffices "$package" || enable_backports_for "$package"; then
		chosen="$chosen $package/$release-backports"
		[ "$package" != libraft-dev ] ||
			chosen="$chosen libraft0/$release-backports"
	else
		echo "$package $(minimum_version "$package") or later is needed," \
		    "and this distribution has ${candidate:-none}." >&2
		[ "$package" = libraft-dev ] || exit 69
		unpack_libraft
	fi
done
[ -z "$chosen" ] || $as_root "$here/install_packages.sh" $chosen

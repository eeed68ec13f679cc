#!/bin/sh
# Fills the root directory of an image: root.sh [-r] PROGRAMS ROOT. -r adds the
# files that make it a replacement for Redis's image.
set -eu
is_redis=
[ "$1" != -r ] || {
	is_redis=1
	shift
}
programs=$1
root=$2
here=$(dirname "$0")
. "$here/../common.sh"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
select_architecture "$programs"
mkdir -p "$root/usr/bin" "$root/usr/lib/kvstore" "$root/usr/share/doc/kvstore" \
    "$root/var/lib/dpkg/status.d" "$root/etc" "$root/data" "$root/tmp"

copy_programs "$programs" "$root/usr/lib/kvstore" $programs_of_node
copy_programs "$programs" "$root/usr/bin" kvctl
ln -s ../lib/kvstore/server "$root/usr/bin/kvstore-server"
cp LICENSE "$root/usr/share/doc/kvstore"

# Any user may run it; names come from /etc/hosts first.
echo 'root:x:0:0::/:/
kvstore:x:65532:65532::/data:/' >"$root/etc/passwd"
echo 'root:x:0:
kvstore:x:65532:' >"$root/etc/group"
echo 'hosts: files dns' >"$root/etc/nsswitch.conf"

applets='[ ash awk basename cat chmod chown cp cut date df dirname du echo env
    expr false find grep head hostname id kill ln ls mkdir mv printf ps pwd rm
    sed sh sha256sum sleep sort stat tail tar tee test timeout touch tr true wc
    wget whoami xargs'

add_redis_programs() {
	bin=$root/usr/local/bin
	mkdir -p "$bin" "$root/bin" "$root/run/valkey"
	copy_programs "$programs/../workers/launcher" "$bin" redis-server
	ln -s redis-server "$bin/valkey-server"
	install workers/launcher/bin/* "$sysroot/usr/bin/redis-cli" "$bin"
	install "$sysroot/bin/busybox" "$root/bin"
	for applet in $applets; do
		ln -s busybox "$root/bin/$applet"
	done
	ln -s ../usr/local/bin/bash ../usr/local/bin/nc "$root/bin"
	ln -s ../../bin/busybox "$root/usr/bin/env"
	# kvctl looks for a node here.
	ln -s ../dev/shm/kvstore "$root/run/kvstore"
	ln -s ../run "$root/var/run"
	# The ids of Redis's image, and names that Compose files use.
	for name in redis valkey; do
		echo "$name:x:999:999::/data:/bin/sh" >>"$root/etc/passwd"
		echo "$name:x:999:" >>"$root/etc/group"
	done
	packages="$packages busybox redis-tools"
}

# For kvctl's TLS connections, at OpenSSL's default path. The bundle is made from
# the package's files, because the host's own bundle may have local additions.
# The package is the same for all architectures, so the host's is used.
add_ca_certificates() (
	sysroot=
	mkdir -p "$root/etc/ssl/certs" "$root/usr/lib/ssl"
	query_packages -L ca-certificates >"$work/certificates"
	grep '\.crt$' "$work/certificates" | grep -v /examples/ | LC_ALL=C sort |
	    xargs -r -d '\n' awk 1 >"$root/etc/ssl/certs/ca-certificates.crt"
	ln -s ../../../etc/ssl/certs/ca-certificates.crt "$root/usr/lib/ssl/cert.pem"
	copy_licences "$root/usr/share/doc" ca-certificates
	query_packages -s ca-certificates \
	    >"$root/var/lib/dpkg/status.d/ca-certificates"
)

packages=$packages_linked_statically
[ -z "$is_redis" ] || add_redis_programs

# The shared libraries, and the loader, where programs look for them. Scanners
# learn from status.d which packages they are of.
find "$root" -type f -perm -u+x | libraries_of >"$work/libraries"
while read -r library; do
	install -D "$library" "$root${library#"$sysroot"}"
done <"$work/libraries"
copy_iconv_modules "$root/usr/lib/$triplet"
packages="$packages $(packages_of <"$work/libraries")"
copy_unpacked_licence "$root/usr/share/doc"
[ ! -d $unpacked_libraft ] ||
	cp $unpacked_libraft/status "$root/var/lib/dpkg/status.d/libraft-dev"
copy_licences "$root/usr/share/doc" $packages $package_of_headers
for package in $packages; do
	query_packages -s "$package" >"$root/var/lib/dpkg/status.d/${package%%:*}"
done
add_ca_certificates
ln -s doc "$root/usr/share/common-licenses"
cp -L /etc/os-release "$root/etc"

find "$root" -type d -exec chmod 755 {} +
find "$root" -type f ! -perm -u+x -exec chmod 644 {} +
chmod 1777 "$root/data" "$root/tmp"
# Valkey's image has this directory for a UNIX socket.
[ ! -d "$root/run/valkey" ] || chmod 1777 "$root/run/valkey"

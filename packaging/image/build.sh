#!/bin/sh
# Makes an image for containers out of built programs: build.sh PROGRAMS FILE.
# The archive is an OCI image, which podman, skopeo and registries take, and has
# the list besides by which "docker load" finds the same files.
set -eu
programs=$1
image=$2
here=$(dirname "$0")
. "$here/../common.sh"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root
layout=$work/layout
mkdir -p "$root/usr/bin" "$root/usr/lib/kvstore" "$root/usr/share/doc/kvstore" \
    "$root/var/lib/dpkg/status.d" "$root/etc" "$root/data" "$root/tmp" \
    "$layout/blobs/sha256"

release=$(release_of "$programs")
created=$(date -u -d "@$(source_date)" +%Y-%m-%dT%H:%M:%SZ)
debian=$(cat /etc/debian_version)

copy_programs "$programs" "$root/usr/lib/kvstore" $programs_of_node
copy_programs "$programs" "$root/usr/bin" kvctl
ln -s ../lib/kvstore/server "$root/usr/bin/kvstore-server"
cp LICENSE "$root/usr/share/doc/kvstore"

# The shared libraries, and the loader, where programs look for them. Scanners
# learn from status.d which packages they are of.
ldd "$root"/usr/bin/kvctl "$root"/usr/lib/kvstore/* |
    sed -n 's/^.*[[:space:]]\(\/[^ ]*\) (0x.*$/\1/p' | sort -u >"$work/libraries"
while read -r library; do
	mkdir -p "$root${library%/*}"
	cp -L "$library" "$root$library"
done <"$work/libraries"
# Lua is linked statically.
packages="$(packages_of <"$work/libraries") liblua5.1-0-dev"
copy_licences "$root/usr/share/doc" $packages $package_of_headers
for package in $packages; do
	dpkg-query -s "$package" >"$root/var/lib/dpkg/status.d/${package%%:*}"
done
ln -s doc "$root/usr/share/common-licenses"
cp -L /etc/os-release "$root/etc"

# Any user may run it; names come from /etc/hosts first.
echo 'root:x:0:0::/:/
kvstore:x:65532:65532::/data:/' >"$root/etc/passwd"
echo 'root:x:0:
kvstore:x:65532:' >"$root/etc/group"
echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
find "$root" -type d -exec chmod 755 {} +
find "$root" -type f ! -perm -u+x -exec chmod 644 {} +
chmod 1777 "$root/data" "$root/tmp"

# Adds a file by the name of its content, which it prints.
add() { # FILE
	digest=$(sha256sum <"$1" | cut -d ' ' -f 1)
	mv "$1" "$layout/blobs/sha256/$digest"
	echo "$digest"
}
size_of() { # DIGEST
	stat -c %s "$layout/blobs/sha256/$1"
}

pack "$root" . >"$work/layer"
content=$(sha256sum <"$work/layer" | cut -d ' ' -f 1)
gzip -n -9 "$work/layer"
layer=$(add "$work/layer.gz")

cat >"$work/config" <<END
{
  "created": "$created",
  "architecture": "$(dpkg --print-architecture)",
  "os": "linux",
  "config": {
    "User": "65532:65532",
    "WorkingDir": "/",
    "Env": ["PATH=/usr/bin"],
    "Entrypoint": ["/usr/bin/kvstore-server"],
    "Volumes": {"/data": {}},
    "ExposedPorts": {"8080/tcp": {}, "9090/tcp": {}, "2112/tcp": {}},
    "StopSignal": "SIGTERM",
    "Labels": {
      "org.opencontainers.image.title": "kvstore",
      "org.opencontainers.image.description": "A durable, replicated, ordered key-value store",
      "org.opencontainers.image.version": "$release",
      "org.opencontainers.image.created": "$created",
      "org.opencontainers.image.licenses": "MIT",
      "kvstore.debian": "$debian"
    }
  },
  "rootfs": {"type": "layers", "diff_ids": ["sha256:$content"]},
  "history": [{"created": "$created", "created_by": "packaging/image/build.sh"}]
}
END
config=$(add "$work/config")
cat >"$work/manifest" <<END
{
  "schemaVersion": 2,
  "mediaType": "application/vnd.oci.image.manifest.v1+json",
  "config": {
    "mediaType": "application/vnd.oci.image.config.v1+json",
    "digest": "sha256:$config",
    "size": $(size_of "$config")
  },
  "layers": [{
    "mediaType": "application/vnd.oci.image.layer.v1.tar+gzip",
    "digest": "sha256:$layer",
    "size": $(size_of "$layer")
  }]
}
END
manifest=$(add "$work/manifest")
cat >"$layout/index.json" <<END
{
  "schemaVersion": 2,
  "mediaType": "application/vnd.oci.image.index.v1+json",
  "manifests": [{
    "mediaType": "application/vnd.oci.image.manifest.v1+json",
    "digest": "sha256:$manifest",
    "size": $(size_of "$manifest"),
    "annotations": {
      "io.containerd.image.name": "docker.io/library/kvstore:latest",
      "org.opencontainers.image.ref.name": "kvstore:latest"
    }
  }]
}
END
echo '{"imageLayoutVersion": "1.0.0"}' >"$layout/oci-layout"
cat >"$layout/manifest.json" <<END
[{
  "Config": "blobs/sha256/$config",
  "RepoTags": ["kvstore:$release", "kvstore:latest"],
  "Layers": ["blobs/sha256/$layer"]
}]
END
find "$layout" -type f -exec chmod 644 {} +
pack "$layout" blobs index.json manifest.json oci-layout >"$image.new"
mv "$image.new" "$image"

#!/bin/sh
# Makes a container image out of built programs: build.sh [-r] PROGRAMS FILE.
# With -r it is kvstore:redis, which stands in for Redis's image.
# The archive is an OCI image, which podman, skopeo and registries take, and has
# the list besides by which "docker load" finds the same files.
# containerd takes the name as it is, so IMAGE_PREFIX can put a registry and a
# namespace in front of it.
set -eu
is_redis=
[ "$1" != -r ] || {
	is_redis=1
	shift
}
programs=$1
image=$2
here=$(dirname "$0")
. "$here/../common.sh"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root
layout=$work/layout
mkdir -p "$layout/blobs/sha256"

release=$(release_of "$programs")
created=$(date -u -d "@$(source_date)" +%Y-%m-%dT%H:%M:%SZ)
debian=$(cat /etc/debian_version)

ports='"8080/tcp": {}, "9090/tcp": {}, "2112/tcp": {}'
if [ -z "$is_redis" ]; then
	tag=latest
	release_tag=$release
	process='"User": "65532:65532",
    "WorkingDir": "/",
    "Env": ["PATH=/usr/bin"],
    "Entrypoint": ["/usr/bin/kvstore-server"]'
else
	tag=redis
	release_tag=$release-redis
	# Tools that wait for an image's ports expect only this one.
	ports='"6379/tcp": {}'
	process='"WorkingDir": "/data",
    "Env": [
      "PATH=/usr/local/bin:/usr/bin:/bin",
      "KVSTORE_RUNTIME_DIR=/dev/shm/kvstore"
    ],
    "Entrypoint": ["docker-entrypoint.sh"],
    "Cmd": ["redis-server"]'
fi
"$here/root.sh" ${is_redis:+-r} "$programs" "$root"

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
    $process,
    "Volumes": {"/data": {}},
    "ExposedPorts": {$ports},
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
      "io.containerd.image.name": "${IMAGE_PREFIX:+$IMAGE_PREFIX/}kvstore:$tag",
      "org.opencontainers.image.ref.name": "kvstore:$tag"
    }
  }]
}
END
echo '{"imageLayoutVersion": "1.0.0"}' >"$layout/oci-layout"
cat >"$layout/manifest.json" <<END
[{
  "Config": "blobs/sha256/$config",
  "RepoTags": ["kvstore:$release_tag", "kvstore:$tag"],
  "Layers": ["blobs/sha256/$layer"]
}]
END
find "$layout" -type f -exec chmod 644 {} +
pack "$layout" blobs index.json manifest.json oci-layout >"$image.new"
mv "$image.new" "$image"

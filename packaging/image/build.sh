#!/bin/sh
# Builds a container image from compiled programs:
#
#   build.sh [-r] [-s] PROGRAMS... FILE
#
# Each PROGRAMS directory is for a different architecture. FILE is an OCI
# archive with all of them. For Docker's older image store, which cannot choose,
# it also has a manifest.json with the first one. IMAGE_PREFIX replaces
# "localhost" in the image's name. packaging/README.md explains the names.
# Tests save time with a lower IMAGE_GZIP_LEVEL than 9.
#
#   -r  the image is kvstore:redis, a drop-in replacement for Redis's image
#   -s  also write a separate Docker archive for each architecture: for
#       NAME.tar, NAME-amd64.tar and NAME-arm64.tar
set -eu
is_redis=
has_separate=
while getopts rs option; do
	case $option in
	r) is_redis=1 ;;
	s) has_separate=1 ;;
	*) exit 64 ;;
	esac
done
shift $((OPTIND - 1))
[ $# -ge 2 ] || {
	echo "usage: $0 [-r] [-s] PROGRAMS... FILE" >&2
	exit 64
}
for image; do :; done
here=$(dirname "$0")
. "$here/../common.sh"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
layout=$work/layout
mkdir -p "$layout/blobs/sha256"

release=$(source_release)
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

# Adds a file by the name of its content, which it prints.
add() { # FILE
	digest=$(sha256sum <"$1" | cut -d ' ' -f 1)
	mv "$1" "$layout/blobs/sha256/$digest"
	echo "$digest"
}
size_of() { # DIGEST
	stat -c %s "$layout/blobs/sha256/$1"
}

# Adds the blobs of one architecture, and sets layer, config and manifest.
add_image() { # PROGRAMS
	root=$work/root-$architecture
	"$here/root.sh" ${is_redis:+-r} "$1" "$root"
	pack "$root" . >"$work/layer"
	content=$(sha256sum <"$work/layer" | cut -d ' ' -f 1)
	gzip -n -"${IMAGE_GZIP_LEVEL:-9}" "$work/layer"
	layer=$(add "$work/layer.gz")
	cat >"$work/config" <<END
{
  "created": "$created",
  "architecture": "$architecture",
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
}

# Prints an index of the descriptors that it reads, one per line.
print_index() {
	cat <<END
{
  "schemaVersion": 2,
  "mediaType": "application/vnd.oci.image.index.v1+json",
  "manifests": [
$(sed 's/^/    /;$!s/$/,/')
  ]
}
END
}

print_descriptor() { # TYPE DIGEST FIELD
	printf '{"mediaType": "%s", "digest": "sha256:%s", "size": %d, %s}\n' \
	    "application/vnd.oci.image.$1.v1+json" "$2" "$(size_of "$2")" "$3"
}

write_archive() { # FILE NAME...
	file=$1
	shift
	chmod -R u=rwX,go=rX "$layout"
	pack "$layout" "$@" >"$file.new"
	mv "$file.new" "$file"
}

while [ $# -gt 1 ]; do
	select_architecture "$1"
	add_image "$1"
	print_descriptor manifest "$manifest" \
	    '"platform": {"os": "linux", "architecture": "'"$architecture"'"}' \
	    >>"$work/descriptors"
	cat >"$layout/manifest.json" <<END
[{
  "Config": "blobs/sha256/$config",
  "RepoTags": ["kvstore:$release_tag", "kvstore:$tag"],
  "Layers": ["blobs/sha256/$layer"]
}]
END
	[ -e "$work/first.json" ] || cp "$layout/manifest.json" "$work/first.json"
	[ -z "$has_separate" ] ||
		write_archive "${image%.tar}-$architecture.tar" \
		    "blobs/sha256/$config" "blobs/sha256/$layer" manifest.json
	shift
done
mv "$work/first.json" "$layout/manifest.json"

# Tools expect one entry in index.json, so several images need a nested index.
if [ "$(wc -l <"$work/descriptors")" -eq 1 ]; then
	type=manifest
	digest=$manifest
else
	print_index <"$work/descriptors" >"$work/index"
	type=index
	digest=$(add "$work/index")
fi
names=$(printf '"%s": "%s", "%s": "%s"' \
    io.containerd.image.name "${IMAGE_PREFIX:-localhost}/kvstore:$tag" \
    org.opencontainers.image.ref.name "kvstore:$tag")
print_descriptor $type "$digest" "\"annotations\": {$names}" | print_index \
    >"$layout/index.json"
echo '{"imageLayoutVersion": "1.0.0"}' >"$layout/oci-layout"
write_archive "$image" blobs index.json manifest.json oci-layout

#!/bin/sh
# Prints the directory with the programs of a release or a git revision, by
# default of 0.1.0. The first call builds them from git.
set -eu
cd "$(dirname "$0")/../../.."
release=${1:-0.1.0}
case $release in
0.1.0) commit=3e2671d ;;
0.2.0) commit=c7cb051 ;;
0.3.0) commit=e451124 ;;
0.4.0) commit=b3ad4330 ;;
0.5.0) commit=78025657 ;;
0.6.0) commit=e4f8643d ;;
*)
	commit=$(git rev-parse --quiet --verify "$release^{commit}") || {
		echo "released.sh: $release is neither a release from 0.1.0" \
		    "to 0.6.0 nor a git revision" >&2
		exit 64
	}
	release=$commit
	;;
esac
folder=$PWD/build/released
mkdir -p "$folder"
exec 9>"$folder/lock"
flock 9 # several tests may call it at once
if [ ! -d "$folder/$release" ]; then
	git archive -o "$folder/source.tar" "$commit" || {
		echo "released.sh: this clone lacks release $release, commit" \
		    "$commit: git fetch --unshallow" >&2
		exit 69
	}
	rm -rf "$folder/new"
	mkdir "$folder/new"
	tar -xf "$folder/source.tar" -C "$folder/new"
	mv "$folder/new" "$folder/$release"
	rm "$folder/source.tar"
fi
# A release cannot get a libraft where the distribution's is too old, so it uses
# the one that was unpacked for this build.
target=build
if [ -d build/libraft ]; then
	[ "$release" != 0.1.0 ] || tests/support/deps.sh release_0_1 >&2
	export C_INCLUDE_PATH="$PWD/build/libraft/include"
	export LDFLAGS="-L../../libraft/lib"
	target="-j$(nproc) programs"
fi
# It installs what it needs, and this build does not. Nothing of what this one
# was asked for is for that one.
env -u MAKEFLAGS -u MAKEOVERRIDES make -s -C "$folder/$release" MODE=release \
    CC="${CCACHE:-} ${CC:-cc}" CCACHE= $target >&2
echo "$folder/$release/build/release/bin"

#!/bin/sh
# Prints the directory with the programs of a release or a git revision, by
# default of 0.1.0. The first call builds them from git, in the user's cache,
# where all checkouts find them. With --commit first, it prints only the commit.
set -eu
cd "$(dirname "$0")/../../.."
only_commit=
if [ "${1:-}" = --commit ]; then
	only_commit=1
	shift
fi
release=${1:-0.1.0}
case $release in
0.1.0) commit=3e2671d ;;
0.2.0) commit=c7cb051 ;;
0.3.0) commit=e451124 ;;
0.4.0) commit=b3ad4330 ;;
0.5.0) commit=78025657 ;;
0.6.0) commit=e4f8643d ;;
0.7.0) commit=a5510cdad ;;
*)
	commit=$(git rev-parse --quiet --verify "$release^{commit}") || {
		echo "released.sh: $release is neither a release from 0.1.0" \
		    "to 0.7.0 nor a git revision" >&2
		exit 64
	}
	;;
esac
if [ -n "$only_commit" ]; then
	echo "$commit"
	exit
fi
compiler=$({ ${CC:-cc} --version && ${CC:-cc} -dumpmachine; } | cksum)
cache=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/kvstore-releases
tree=$cache/$commit-${compiler%% *}
mkdir -p "$cache"
exec 9>"$tree.lock"
flock 9 # several tests may call it at once
if [ -e "$tree/build/complete" ]; then
	echo "$tree/build/release/bin"
	exit
fi
git cat-file -e "$commit^{commit}" || {
	echo "released.sh: this clone lacks release $release, commit" \
	    "$commit: git fetch --unshallow" >&2
	exit 69
}
# A build that was killed may have left truncated files.
rm -rf "$tree"
mkdir -p "$tree/build"
git archive "$commit" | tar -xf - -C "$tree"
# A release cannot get a libraft where the distribution's is too old, so it uses
# the one that was unpacked for this build.
target=build
if [ -d build/libraft ]; then
	[ "$release" != 0.1.0 ] || tests/support/deps.sh release_0_1 >&2
	cp -RL build/libraft "$tree/build"
	export C_INCLUDE_PATH="$tree/build/libraft/include"
	export LDFLAGS=-Lbuild/libraft/lib
	target="-j$(nproc) programs"
fi
# It installs what it needs, and this build does not. Nothing of what this one
# was asked for is for that one.
env -u MAKEFLAGS -u MAKEOVERRIDES make -s -C "$tree" MODE=release \
    CC="${CCACHE:-} ${CC:-cc}" CCACHE= $target >&2
touch "$tree/build/complete"
echo "$tree/build/release/bin"

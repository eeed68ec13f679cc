#!/bin/sh
# Provides DIR/redis-server (Redis 8.8) and DIR/valkey-server (Valkey 9.1), which
# the tests of newer commands compare with: newer_servers.sh DIR. Each comes
# from Debian if that has the version or a later one, and otherwise from
# conda-forge if micromamba is installed. With micromamba it also provides
# DIR/redis-server-6 (Redis 6.2) and DIR/kvrocks (Kvrocks 2.14). The benchmarks
# call `newer_servers.sh DIR kvrocks`, which fails without Kvrocks.
set -eu
mkdir -p "$1"
directory=$(cd "$1" && pwd)

debian_has() { # PACKAGE VERSION
	candidate=$(apt-cache policy "$1" 2>/dev/null |
	    sed -n 's/^  Candidate: \([0-9]*:\)\{0,1\}\([0-9].*\)/\2/p')
	[ -n "$candidate" ] && dpkg --compare-versions "$candidate" ge "$2"
}

install_from_conda() { # PACKAGE VERSION NAME
	echo "Installing $1 $2 from conda-forge into $directory"
	rm -rf "$directory/$1-$2"
	micromamba create --quiet --yes --prefix "$directory/$1-$2" \
	    --override-channels --channel conda-forge "$1=$2"
	ln -sf "$1-$2/bin/$1" "$directory/$3"
}

provide() { # PACKAGE VERSION [LIST_IN_DEPS]
	[ ! -x "$directory/$1" ] || return 0
	if [ -n "${3-}" ] && debian_has "$1" "$2"; then
		"${0%/*}/deps.sh" "$3"
		ln -sf "/usr/bin/$1" "$directory/$1"
	elif command -v micromamba >/dev/null; then
		install_from_conda "$1" "$2" "$1"
	else
		echo "$1 $2 is not in this release of Debian. Install" \
		    "micromamba, or link $directory/$1 to the program." >&2
		exit 69
	fi
}

provide redis-server 8.8 test
provide valkey-server 9.1 valkey

# Further sources of an import, which Debian lacks. Their tests skip themselves.
provide_source() { # PACKAGE VERSION NAME
	[ ! -x "$directory/$3" ] && command -v micromamba >/dev/null || return 0
	install_from_conda "$1" "$2" "$3"
}

provide_source redis-server 6.2 redis-server-6
provide_source kvrocks 2.14 kvrocks
[ "${2-}" != kvrocks ] || provide kvrocks 2.14

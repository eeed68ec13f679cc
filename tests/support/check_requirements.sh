#!/bin/sh
# On a system without apt, reports which requirements are missing or too old:
# check_requirements.sh PACKAGE..., by Debian's names. Fails only if the build
# cannot succeed. It uses CC, CPPFLAGS, CFLAGS and LDFLAGS, as the build does.
set -eu
compiler=${CC:-cc}
missing=
optional=
unchecked=

need_header() { # DESCRIPTION HEADER [CONDITION [FLAG]]
	command -v "${compiler%% *}" >/dev/null &&
		printf '#include <%s>\n#if !(%s)\n#error\n#endif\n' "$2" "${3:-1}" |
		$compiler ${CPPFLAGS:-} ${CFLAGS:-} ${4:-} -E -x c - >/dev/null 2>&1 ||
		missing="$missing
  $1 (<$2>)"
}

need_archive() { # DESCRIPTION FILE
	command -v "${compiler%% *}" >/dev/null &&
		echo 'int main(void) { return 0; }' |
		$compiler -x c - ${LDFLAGS:-} "-l:$2" -o /dev/null 2>/dev/null ||
		missing="$missing
  $1 ($2)"
}

want_program() { # DESCRIPTION PROGRAM
	command -v "$2" >/dev/null || optional="$optional
  $1"
}

for package; do
	case $package in
	make) ;;
	gcc) need_header "a C11 compiler, such as gcc 11 or later" stdatomic.h ;;
	libc6-dev)
		need_header "glibc 2.34 or later" features.h \
		    '__GLIBC__ * 100 + __GLIBC_MINOR__ >= 234'
		need_header "the headers of Linux 5.11 or later" linux/version.h \
		    'LINUX_VERSION_CODE >= 0x050b00'
		;;
	libevent-dev)
		need_header "libevent 2.1 or later" event2/event.h \
		    'LIBEVENT_VERSION_NUMBER >= 0x02010000'
		;;
	libyaml-dev) need_header "libyaml 0.2 or later" yaml.h ;;
	libnng-dev)
		need_header "nng 1.5 or a later 1.x" nng/nng.h \
		    'NNG_MAJOR_VERSION == 1 && NNG_MINOR_VERSION >= 5'
		;;
	libhttp-parser-dev)
		need_header "http-parser 2.9" http_parser.h \
		    'HTTP_PARSER_VERSION_MINOR >= 9'
		;;
	libexpat1-dev) need_header "expat 2" expat.h ;;
	libarchive-dev)
		need_header "libarchive 3.6 or later" archive.h \
		    'ARCHIVE_VERSION_NUMBER >= 3006000'
		need_archive "the static library of libarchive" libarchive.a
		;;
	libstemmer-dev) need_header "Snowball's libstemmer 2.2" libstemmer.h ;;
	libunistring-dev)
		need_header "libunistring 1.0 or later" unistr.h
		need_archive "the static library of libunistring" libunistring.a
		;;
	libutf8proc-dev) need_header "utf8proc 2" utf8proc.h ;;
	libpcre2-dev)
		need_header "PCRE2 10.30 or later" pcre2.h 'PCRE2_MINOR >= 30' \
		    -DPCRE2_CODE_UNIT_WIDTH=8
		;;
	libseccomp-dev)
		need_header "libseccomp 2.5 or later" seccomp.h \
		    'SCMP_VER_MAJOR * 100 + SCMP_VER_MINOR >= 205'
		;;
	libjansson-dev)
		need_header "jansson 2.13 or later" jansson.h \
		    'JANSSON_VERSION_HEX >= 0x020d00'
		;;
	libxxhash-dev)
		need_header "xxHash 0.8 or later" xxhash.h \
		    'XXH_VERSION_NUMBER >= 800'
		;;
	liblz4-dev)
		need_header "LZ4 1.9 or later" lz4.h 'LZ4_VERSION_NUMBER >= 10900'
		;;
	libzstd-dev)
		need_header "zstd 1.4 or later" zstd.h \
		    'ZSTD_VERSION_NUMBER >= 10400'
		;;
	libssl-dev)
		need_header "OpenSSL 3.0 or later" openssl/opensslv.h \
		    'OPENSSL_VERSION_MAJOR >= 3'
		;;
	libraft-dev)
		need_header "cowsql's libraft 0.22.1 or later" raft.h \
		    'RAFT_VERSION_NUMBER >= 2201'
		;;
	liblua5.1-0-dev)
		need_header "Lua 5.1" lua5.1/lua.h 'LUA_VERSION_NUM == 501'
		need_archive "the static library of Lua 5.1" liblua5.1.a
		;;
	lua-bitop-dev)
		need_archive "the static library of Lua BitOp" liblua5.1-bitop.a
		;;
	libcunit1-dev) need_header "CUnit 2.1 or later" CUnit/CUnit.h ;;
	python3) want_program "Python 3.10 or later" python3 ;;
	curl) want_program curl curl ;;
	redis-tools) want_program "redis-cli 6.0 or later" redis-cli ;;
	redis-server) want_program "redis-server 7.0" redis-server ;;
	*) unchecked="$unchecked $package" ;;
	esac
done

[ -z "$optional" ] ||
	echo "Examples and tests use these programs, which are missing:$optional" >&2
[ -z "$unchecked" ] ||
	echo "This target also uses the equivalents of these Debian" \
	    "packages:$unchecked" >&2
[ -z "$missing" ] || {
	echo "This system has no apt. These are missing or too old:$missing"
	case $missing in
	*glibc*) echo "kvstore builds only on Linux with glibc, not with musl or on macOS." ;;
	esac
	echo "Install them with their headers, or build a container image with"
	echo "  docker build -f packaging/image/Dockerfile -t kvstore ."
	exit 69
} >&2

# Helpers for the packaging scripts. Source this file after set -eu.

programs_of_node='server storaged frontend exporter replicator script archiver'
programs_of_node="$programs_of_node saver sharder indexer"

# Prints the release of the sources, such as "0.8.0".
source_release() {
	sed -n 's/^#define KVSTORE_VERSION "\(.*\)"$/\1/p' common/base/version.h
}

# Sets architecture, triplet and sysroot for the programs in a directory. The
# sysroot has their libraries; it is empty for the host's own architecture.
select_architecture() { # PROGRAMS
	case $(LC_ALL=C readelf -h "$1/server") in
	*X86-64*) architecture=amd64 triplet=x86_64-linux-gnu ;;
	*AArch64*) architecture=arm64 triplet=aarch64-linux-gnu ;;
	*)
		echo "$1/server is not a program for amd64 or arm64" >&2
		return 1
		;;
	esac
	sysroot=
	[ "$architecture" = "$(dpkg --print-architecture)" ] ||
		sysroot=$(realpath -e "$1/../../sysroot")
}

query_packages() { # ARGUMENT...
	dpkg-query --admindir="$sysroot/var/lib/dpkg" "$@"
}

# Prints the time of the last source change, in seconds since 1970, so that
# builds are reproducible. Without git history, the sources came from an
# archive, and a file's time is used.
source_date() {
	[ -z "${SOURCE_DATE_EPOCH:-}" ] || {
		echo "$SOURCE_DATE_EPOCH"
		return
	}
	# Root may build a tree that another user owns.
	git -c safe.directory='*' log -1 --format=%ct 2>/dev/null ||
		date -r LICENSE +%s
}

# Copies programs without what only a debugger reads, and without the id that
# depends on the folder in which they were built.
copy_programs() ( # FROM TO NAME...
	from=$1
	to=$2
	shift 2
	for name; do
		# The programs of a training build have no sandbox.
		if grep -q GCOV_PREFIX "$from/$name"; then
			echo "$from/$name is instrumented, and must not be shipped" >&2
			exit 1
		fi
		"$triplet-strip" -R .note.gnu.build-id -o "$to/$name" \
		    "$from/$name"
		chmod 755 "$to/$name"
	done
)

# Prints the loader and the shared libraries that the files need, recursively.
# Unlike ldd, readelf works for any architecture. It prints nothing for a script.
libraries_of() ( # <FILES
	found=
	files=$(cat)
	while [ -n "$files" ]; do
		files=$(echo "$files" |
		    LC_ALL=C xargs -d '\n' readelf -dl 2>/dev/null | sed -n \
			-e "s,.*interpreter: \(.*\)]$,$sysroot\1,p" \
			-e '/(NEEDED).*\[ld-linux/d' \
			-e "s,.*(NEEDED).*\[\(.*\)]$,$sysroot/lib/$triplet/\1,p" |
		    sort -u | grep -vxF "$found" || true)
		found=$(printf '%s\n%s' "$found" "$files")
	done
	echo "$found" | grep .
)

# The C library loads these for `kvctl import`, to convert other encodings.
copy_iconv_modules() { # FOLDER
	mkdir -p "$1"
	cp -RL "$sysroot/usr/lib/$triplet/gconv" "$1"
}

# The packages whose archives are in the programs of every build.
packages_linked_statically='liblua5.1-0-dev lua-bitop-dev libarchive-dev
    libunistring-dev'
# A package whose code is in the programs by a header alone.
package_of_headers=libxxhash-dev

# The Debian packages that the files are of whose names it reads. dpkg may know
# these with /usr before /lib, or without.
packages_of() { # <FILES
	xargs realpath --relative-to="$sysroot/" | sed 's,^,/,;s,^/usr,,' |
	    sort -u >"$work/files"
	query_packages -S $(sed 'p;s,^,/usr,' "$work/files") \
	    >"$work/owners" 2>/dev/null || true
	if [ "$(wc -l <"$work/owners")" -ne "$(wc -l <"$work/files")" ]; then
		echo "some of these files belong to no package, so their licence is unknown:" >&2
		cat "$work/files" >&2
		return 1
	fi
	sed 's/: .*//' "$work/owners" | sort -u
}

# Copies what their authors ask to be passed on with them.
copy_licences() ( # FOLDER PACKAGE...
	mkdir -p "$1"
	folder=$1
	shift
	for package; do
		mkdir -p "$folder/${package%%:*}"
		cp -L "$sysroot/usr/share/doc/${package%%:*}/copyright" \
		    "$folder/${package%%:*}"
	done
	# They name the common ones by their places.
	grep -rhoE '/usr/share/common-licenses/[A-Za-z0-9.-]*[A-Za-z0-9]' \
	    "$folder" | sort -u | while read -r licence; do
		[ ! -e "$licence" ] || cp -L "$licence" "$folder"
	done
)

# Where the distribution's libraft is too old, the replicator contains the one
# in this directory, which dpkg does not know.
unpacked_libraft=build/libraft

copy_unpacked_licence() { # FOLDER
	[ ! -d $unpacked_libraft ] ||
		install -D -m 644 $unpacked_libraft/copyright "$1/libraft-dev/copyright"
}

# Packs a reproducible archive: its bytes depend on neither user nor time.
pack() ( # FOLDER NAME...
	folder=$1
	shift
	tar --sort=name --format=gnu --mtime="@$(source_date)" --numeric-owner \
	    --owner=0 --group=0 -C "$folder" -c "$@"
)

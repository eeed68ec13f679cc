#!/bin/sh
# Unpacks Debian packages and their dependencies into a directory, without
# installing anything: unpack.sh ARCHITECTURE DIRECTORY PACKAGE...
#
# The packages come from this host's apt sources, and root is not needed.
# `dpkg-query --root=DIRECTORY` lists them. If their versions have not changed,
# the directory is left as it is, and so is the time of its file .packages.
set -eu
architecture=$1
root=$(realpath -m "$2")
shift 2
state=$root.apt

mkdir -p "$state/lists/partial" "$state/cache/archives/partial"
: >"$state/status"
# The host's hooks would act on the host's lists and cache.
cat >"$state/apt.conf" <<END
#clear APT::Architectures;
#clear APT::Update;
#clear DPkg;
APT::Architecture "$architecture";
APT::Architectures { "$architecture"; };
APT::Install-Recommends "false";
APT::Sandbox::User "$(id -un)";
Acquire::Languages "none";
Dir::State "$state";
Dir::State::status "$state/status";
Dir::Cache "$state/cache";
Dir::Etc::Preferences "$state/preferences";
END
# Debian 12 has a recent libraft only in its backports, which deps.sh enables.
cat >"$state/preferences" <<END
Package: libraft*
Pin: release n=*-backports
Pin-Priority: 500
END

private_apt() {
	apt-get -c "$state/apt.conf" "$@" || {
		echo "Cannot get packages for $architecture from this host's apt" \
		    "sources. To build for this host only, pass" \
		    "ARCHITECTURES=$(dpkg --print-architecture) to make." >&2
		exit 69
	}
}

unpack_package() { # FILE
	name=$(dpkg-deb -f "$1" Package)
	dpkg-deb --fsys-tarfile "$1" >"$state/files.tar"
	tar -xvf "$state/files.tar" -C "$new" --keep-directory-symlink \
	    --no-same-owner >"$state/files"
	sed 's,^\./,/,;s,/$,,;/^$/d' "$state/files" >"$dpkg/info/$name.list"
	dpkg-deb -f "$1" | sed '1a Status: install ok installed' >>"$dpkg/status"
	echo >>"$dpkg/status"
	rm "$state/files.tar" "$1"
}

private_apt -qq update
private_apt --simulate install "$@" >"$state/plan"
sed -n 's/^Inst \([^ ]*\) (\([^ ]*\) .*/\1 \2/p' "$state/plan" | sort \
    >"$state/packages"
! cmp -s "$state/packages" "$root/.packages" || exit 0

echo "Unpacking for $architecture: $*"
private_apt clean
private_apt -qq --download-only install "$@"
new=$root.new
dpkg=$new/var/lib/dpkg
rm -rf "$new"
mkdir -p "$dpkg/info"
for name in bin lib lib64 sbin; do
	mkdir -p "$new/usr/$name"
	ln -s "usr/$name" "$new/$name"
done
for file in "$state"/cache/archives/*.deb; do
	unpack_package "$file"
done
# Absolute links would point to the host's files.
find "$new" -type l -lname '/*' | while read -r link; do
	ln -sfnr "$new$(readlink "$link")" "$link"
done
cp "$state/packages" "$new/.packages"
rm -rf "$root"
mv "$new" "$root"

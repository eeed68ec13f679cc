#!/bin/sh
# Packs the programs of `make static-programs`: build.sh PROGRAMS FOLDER. Beside
# each is the linker's map, which says whose code is in it. Prints the file.
set -eu
programs=$1
here=$(dirname "$0")
. "$here/../common.sh"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
select_architecture "$programs"
name=kvstore-$(source_release)
file=$2/$name-linux-$architecture.tar.gz
root=$work/$name
mkdir -p "$root/bin" "$root/lib/kvctl/loader"

copy_programs "$programs" "$root/bin" $programs_of_node kvctl_loader
mv "$root/bin/kvctl_loader" "$root/bin/kvctl"

# bin/kvctl starts the real one, through the loader: see kvctl_loader.c.
copy_programs "$programs/../lib" "$root/lib/kvctl" kvctl
echo "$programs/../lib/kvctl" | libraries_of >"$work/libraries"
xargs -d '\n' cp -L -t "$root/lib/kvctl" <"$work/libraries"
mv "$root"/lib/kvctl/ld-linux* "$root/lib/kvctl/loader/kvctl"
copy_iconv_modules "$root/lib/kvctl"

sed -n 's,^\([^ (]*/lib[^ (/]*\.a\)(.*,\1,p' "$programs"/*.map \
    "$programs"/../lib/*.map | sort -u >"$work/archives"
# The compiler's own libraries are on the host, also in a cross build.
packages=$(grep -v -e '^/usr/lib/gcc-cross/.*/libgcc' -e "^$unpacked_libraft/" \
    -h "$work/archives" "$work/libraries" | packages_of)
copy_unpacked_licence "$root/licences"
copy_licences "$root/licences" $packages $package_of_headers
if [ -n "$sysroot" ]; then
	sysroot=
	packages=$(grep '^/usr/lib/gcc-cross/' "$work/archives" | packages_of)
	copy_licences "$root/licences" $packages
fi
cp LICENSE config/kvstore.yaml "$root"
cp "$here/README" "$root"
find "$root" -type d -exec chmod 755 {} +
find "$root" -type f ! -path '*/bin/*' -exec chmod 644 {} +
chmod 755 "$root/lib/kvctl/loader/kvctl"
pack "$work" "$name" >"$work/tar"
gzip -n -9 "$work/tar"
mv "$work/tar.gz" "$file"
echo "$file"

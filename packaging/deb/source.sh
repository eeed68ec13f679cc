#!/bin/sh
# source.sh FOLDER: makes it the sources of Debian packages, as dpkg-buildpackage
# takes them. Their version grows with each commit.
set -eu
cd "$(dirname "$0")/../.."
. packaging/common.sh

release=$(source_release)
when=$(TZ=UTC git log -1 --format=%cd --date=format-local:%Y%m%d.%H%M%S)
version=$release+$when.$(git rev-parse --short=8 HEAD)
maintainer=$(sed -n 's/^Maintainer: //p' packaging/deb/debian/control)

rm -rf "$1"
mkdir -p "$1"
# Changes that are not committed are in it, too.
git ls-files -z --cached --others --exclude-standard |
	tar -c --null --ignore-failed-read -T - | tar -x -C "$1"
common/revision/commit.sh >"$1/common/revision/COMMIT"
cp -r packaging/deb/debian "$1"
cat >"$1/debian/changelog" <<END
kvstore ($version) unstable; urgency=medium

  * Release $release at commit $(git rev-parse --short=8 HEAD).

 -- $maintainer  $(git log -1 --format=%cD)
END

#!/bin/sh
# Runs the README's transcript against the package, the tarball and the image.
# The tarball is the only argument. Needs root, and builds the other two.
set -eu

tests/packages/test_packages Packages.test_examples_and_backup
KVSTORE_TARBALL=$1 tests/packages/test_tarball -k test_examples_and_backup
tests/system/integrations/test_image -k test_examples_and_backup

#!/bin/sh
# Runs what a release needs beyond the gate: release.sh [TARGET]...
#
# The default is the quick and the heavy tests under both sanitizers, and every
# test, torture and fuzz target of `make help-all`, so that a new one cannot be
# forgotten. A failure does not end the run. The last line counts the results.
set -u
cd "$(dirname "$0")/.." || exit
logs=build/release-logs

# The gate includes test-all, and torture includes torture-ext4. test-upgrade
# runs test-compare with the releases.
list_targets() {
	help=$(make --no-print-directory help-all) || return
	echo test:asan test:tsan
	echo "$help" | awk '
	    $1 ~ /^(test-|torture|fuzz$)/ &&
	    $1 !~ /^(test-(release|all|compare)|torture-ext4)$/ { print $1 }'
}

[ $# -gt 0 ] || rm -rf $logs
mkdir -p $logs
passed=0
failed=0
entries=${*:-$(list_targets)} || exit
for entry in $entries; do
	case $entry in
	*:*) mode=${entry#*:} tests="quick heavy" ;;
	*) mode=release tests= ;;
	esac
	log=$logs/$entry.log
	started=$(date +%s)
	if make "${entry%:*}" MODE="$mode" ${tests:+TESTS="$tests"} \
	    >"$log" 2>&1 </dev/null; then
		passed=$((passed + 1))
		echo "PASS $entry ($(($(date +%s) - started)) s)"
	else
		failed=$((failed + 1))
		echo "FAIL $entry; see $log"
	fi
	grep -o 'NOT RUN: .*' "$log" | sort -u
done
echo "$passed passed, $failed failed"
[ $failed -eq 0 ] && [ $passed -gt 0 ]

#!/bin/sh
# Runs the long proofs of one build: torture.sh BUILD [NAME]...
# As many at a time as there are processors, each within its bound
# (tests/torture/proofs), in a network of its own if it may, all of them or those
# named; a failing one shows the end of its log. TEST_SEED, if set, is the seed
# of all; each prints the one it used. The last line counts, and the exit code
# follows from that.
set -u
BUILD=$1
export BUILD KVSTORE_BUILD="$BUILD" REAL_TIME=1
shift
logs=$BUILD/torture-logs
alone=
own=
if unshare --net true 2>/dev/null; then
	alone="unshare --net"
	own="ip link set lo up &&"
fi

# Proves one, and says all of it at once.
run_one() {
	name=$1
	log=$logs/$name.log
	proof=$(grep "^$name " tests/torture/proofs)
	started=$(date +%s)
	echo "$proof" | {
		read -r _ seconds command
		$alone timeout -k 5 "$seconds" sh -c "$own $command" \
		    >"$log" 2>&1 </dev/null
	}
	code=$?
	took=$(($(date +%s) - started))
	count=$(sed -n 's/^count: \([0-9][0-9]*\) .*/\1/p' "$log" |
	    awk '{ sum += $1 } END { print sum + 0 }')
	why=
	[ "$code" -eq 0 ] || why="exit code $code"
	[ "$code" -ne 124 ] || why="not done within its time"
	[ -n "$why" ] || [ "$count" -gt 0 ] || why="it counted nothing"
	{
		if [ -z "$why" ]; then
			echo "PASS $name: $count cases ($took s)"
		else
			echo "FAIL $name: $why; see $log ($took s)"
		fi
		sed -n 's/^.*TEST_SEED=/    TEST_SEED=/p; s/^count: /    /p' "$log"
		[ -z "$why" ] || tail -n 60 "$log" | sed 's/^/    | /'
	} >"$logs/$name.result"
	cat "$logs/$name.result"
}

if [ "${1:-}" = --one ]; then
	run_one "$2"
	exit 0
fi
rm -rf "$logs"
mkdir -p "$logs"
begun=$(date +%s)
names=${*:-$(sed '/^#/d; s/ .*//' tests/torture/proofs)}
echo "$names" | xargs -P "$(nproc)" -n 1 "$0" "$BUILD" --one
passed=$(cat "$logs"/*.result | grep -c '^PASS')
cases=$(sed -n 's/^PASS [^ ]* \([0-9]*\) cases.*/\1/p' "$logs"/*.result |
    awk '{ sum += $1 } END { print sum + 0 }')
failed=$(($(echo "$names" | wc -w) - passed))
echo "$passed passed, $failed failed, $cases cases, $(($(date +%s) - begun)) s"
[ "$failed" -eq 0 ]

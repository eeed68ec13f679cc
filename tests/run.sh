#!/bin/sh
# Runs the tests of one build, in parallel and the longest first:
#
#   run.sh BUILD [--list] [SELECTION]...
#
# A selection is a suite of tests/suite.txt, a directory below tests/ such as
# "unit" or "tests/system/redis", or the path of one test. The default is all
# suites. --list prints the tests instead. The suite "alone" runs last, serially.
# PART=2/4 takes the second of four parts of the selection, of similar duration.
#
# Each test is a process of its own; its output is shown only if it fails.
# Its line has its duration, and the CPU time of all its processes.
# The last line counts them, and the exit code follows from that count.
# STALL names programs that sleep at random (tests/support/nodes/stalls.c).
# PAUSE=1 stops a process once in each test (nodes/random_pause.py there).
# Neither applies to the suite "alone".
set -u
build=$1
shift
logs=$build/test-logs
stalls=$build/tests/support/nodes/stalls.so
part=${PART:-1/1}
unset PART # a test may call this script too
if ! echo "$part" | grep -qx '[1-9][0-9]*/[1-9][0-9]*'; then
	echo "PART is $part; it must have the form 2/4" >&2
	exit 64
fi
# In a git hook, these would direct a test's git at the user's repository.
unset GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE
timeout_s=900
suites='quick heavy gate full alone'
export KVSTORE_BUILD="$build"
# The same commit gives the same run. make torture draws new seeds.
export TEST_SEED="${TEST_SEED:-1}"

# Prints "SECONDS SUITE PROGRAM[:CASE]" for the tests in these directories. They
# are found by their sources, since a build may still have programs of deleted
# ones.
find_tests() {
	find "$@" -type f -name 'test_*' \( -name '*.c' -o -perm -u+x \) |
	    awk -v build="$build" '
	    FILENAME != "-" {
		sub(/\r$/, "")
		if (NF == 0 || /^#/)
			next
		path = "tests/" $4
		if (NF == 4)
			listed[path] = $1 " " $3
		else
			cases[path] = cases[path] $1 " " $3 " " path ":" $5 "\n"
		next
	    }
	    {
		is_c = sub(/\.c$/, "")
		unlisted = /^tests\/unit\// ? "0 quick" : "30 full"
		print ($0 in listed ? listed[$0] : unlisted),
		    (is_c ? build "/" : "") $0
		printf "%s", cases[$0]
	    }' tests/suite.txt -
}

find_suite() {
	find_tests tests/unit tests/fuzz tests/component tests/model \
	    tests/matrix tests/system
}

# Prints "SUITE PROGRAM[:CASE]", the longest test first.
select_tests() {
	[ $# -gt 0 ] || set -- $suites
	for selection; do
		path=${selection#./}
		path=tests/${path#tests/}
		if printf '%s\n' $suites | grep -qxF -e "$selection"; then
			find_suite | grep " $selection "
		elif [ -x "$path" ]; then
			find_tests "$path"
		else
			find_tests "${path%.c}.c" 2>/dev/null | grep . ||
			    echo "0 named $selection"
		fi
	done | LC_ALL=C sort -k 1,1nr -k 3 | uniq |
	    awk -v part="${part%/*}" -v parts="${part#*/}" \
		'(NR - 1) % parts + 1 == part { print $2, $3 }'
}

# Runs a program in a network of its own, which no other host can reach.
isolated() {
	unshare --net sh -c 'ip link set lo up && exec "$0" "$@"' "$@"
}

# Prints what a test left out: its own NOT RUN lines, and unittest's skips.
report_skips() { # LOG
	grep -ao 'NOT RUN: .*' "$1" | uniq
	sed -n "s/\(.* \)\?skipped ['\"]\(.*\)['\"]$/\2/p" "$1" | sort | uniq -c |
	    while read -r count reason; do
		[ "$count" -eq 1 ] && cases=case || cases=cases
		echo "NOT RUN: $count $cases: $reason"
	    done
	# A test may run another one without -v.
	awk '/skipped ["\047].*["\047]$/ { unexplained-- }
	    sub(/^OK \(.*skipped=/, "") { unexplained += $0 }
	    END { exit (unexplained > 0) }' "$1" ||
	    echo "NOT RUN: unittest skipped a case, and printed no reason"
}

# Prints the end of a log, without the cases that passed.
report_failure() { # LOG
	grep -av ' \.\.\. ok$' "$1" | tail -n 60 | sed 's/^/    /'
}

log_of() { # PROGRAM[:CASE]
	echo "$logs/$(echo "$1" | tr /: _.).log"
}

# A case that calls exit(0) prevents the later ones from running.
lacks_summary() { # LOG PROGRAM
	if grep -Iq 'unittest\.main(' "$2"; then
		! grep -aq '^Ran [0-9]* test\|NOT RUN: ' "$1"
	else
		grep -aq 'CUnit - A unit testing framework' "$1" &&
		    ! grep -aq '^Run Summary:' "$1"
	fi
}

# Succeeds if the test has passed. Adds a cause that it cannot report itself.
judge() { # EXIT_CODE LOG PROGRAM
	if [ "$1" -eq 124 ]; then
		echo "The test timed out after $timeout_s s." >>"$2"
	elif [ "$1" -gt 128 ] && signal=$(kill -l "$1" 2>/dev/null); then
		echo "The test was ended by SIG$signal." >>"$2"
	elif [ "$1" -eq 0 ] && grep -aq '^Ran 0 tests' "$2" &&
	    ! grep -aq 'skipped\|NOT RUN: ' "$2"; then
		echo "unittest found no test case." >>"$2"
		return 1
	elif [ "$1" -eq 0 ] && lacks_summary "$2" "$3"; then
		echo "The test exited before its summary." >>"$2"
		return 1
	elif grep -aq 'Exception in thread ' "$2"; then
		# unittest ignores it, even if it is a failed assertion.
		echo "A thread raised an exception." >>"$2"
		return 1
	fi
	[ "$1" -eq 0 ]
}

run_one() { # PROGRAM[:CASE]
	log=$(log_of "$1")
	program=${1%:*}
	only=${1#"$program"}
	wrapper=
	case $1 in
	*/unit/*) ;;
	*) isolated true 2>/dev/null && wrapper=isolated ;;
	esac
	# unittest gives the reason for a skip only with this option.
	verbose=
	head -c 20 "$program" 2>/dev/null | grep -aq '^#!.*python' && verbose=-v
	TEST_NODE_LOGS=$(realpath "${log%.log}.nodes")
	export TEST_NODE_LOGS
	rm -rf "$TEST_NODE_LOGS"
	preload=
	[ -z "${STALL:-}" ] ||
	    preload=LD_PRELOAD=$(realpath "$stalls")
	if [ "${PAUSE:-0}" != 0 ]; then
		PAUSE_WITHIN=$(find_tests "$program" | awk '{ print $1; exit }')
		export PAUSE_WITHIN
	fi
	started=$(date +%s)
	$wrapper tests/cpu_time.py "$log.cpu" timeout -k 30 $timeout_s \
	    env ${preload:+"$preload"} "$program" $verbose \
	    ${only:+"${only#:}"} >"$log" 2>&1
	if judge $? "$log" "$program"; then
		result=PASS
		rm -rf "$TEST_NODE_LOGS"
	else
		result=FAIL
	fi
	line="$result $1 ($(($(date +%s) - started)) s, CPU $(cat "$log.cpu") s)"
	rm -f "$log.cpu"
	skips=$(report_skips "$log")
	echo "$line${skips:+ in part}" >>"$logs/results"
	# One write, so that the reports of parallel tests do not mix.
	printf '%s\n' "$(
		echo "$line"
		[ -z "$skips" ] || printf '%s\n' "$skips"
		[ $result = PASS ] || report_failure "$log"
		[ $result = PASS ] || grep -a '^PAUSE_AT=' "$log"
		[ ! -d "$TEST_NODE_LOGS" ] ||
		    echo "    The logs of its nodes are in $TEST_NODE_LOGS."
	)"
}

# Repeats the failures, for readers who have only the end of the output.
summarize_failures() {
	unittest='^(FAIL|ERROR): |^  File .*/test_|^[A-Za-z_.]*(Error|Expired)'
	cunit=' had failures:$|^ +[0-9]+\. [^ ]+:[0-9]+  - '
	grep ^FAIL "$logs/results" | while read -r result test times; do
		echo "$result $test $times"
		log=$(log_of "$test")
		{ grep -aE "$unittest|$cunit" "$log" || tail -n 8 "$log"; } |
		    head -n 8 | cut -c 1-300 | sed 's/^/    /'
	done
}

# Without this check, the tests would pass without any stall.
check_stall() {
	if [ ! -f "$stalls" ]; then
		echo "STALL needs $stalls: run make node-programs" >&2
		exit 64
	fi
	for name in $(echo "$STALL" | tr , ' '); do
		command -v "$name" >/dev/null && continue
		[ -z "$(find "$build/" -name "$name" ! -type d)" ] || continue
		echo "STALL: $name is no program in $build or in PATH" >&2
		exit 64
	done
}

report_cpu_time() {
	sort -k 6,6nr "$logs/results" | awk '
	    NR == 1 { print "Most CPU time:" }
	    NR <= 10 { printf "%7.1f s %s\n", $6, $2 }
	    { total += $6 }
	    END { printf "%7.1f s in total\n", total }'
}

case ${1:-} in
--one)
	run_one "$2"
	exit 0
	;;
--list)
	shift
	select_tests "$@" | awk '{ sub(/:.*/, "") } !seen[$2]++ { print $2 }'
	exit 0
	;;
esac

[ -z "${STALL:-}" ] || check_stall
mkdir -p "$logs"
# Two runs would count each other's results. The tests do not inherit the lock.
exec 9<"$logs"
if ! flock --nonblock 9; then
	echo "Waiting for another run of the tests in $build."
	flock 9 || exit
fi
: >"$logs/results"
begun=$(date +%s)
# Tests write no bytecode, so each would compile these modules again.
/usr/bin/python3 -m compileall -qq tests/support tests/matrix tests/soak
tests=$(select_tests "$@")
echo "$tests" | awk '$1 != "alone" { print $2 }' |
    TEST_IN_PARALLEL=1 tests/schedule.py "$0" "$build" --one 9<&-
for test in $(echo "$tests" | awk '$1 == "alone" { print $2 }'); do
	STALL='' PAUSE='' "$0" "$build" --one "$test" </dev/null 9<&-
done
passed=$(grep -c ^PASS "$logs/results")
failed=$(($(echo "$tests" | grep -c .) - passed))
report_cpu_time
summarize_failures
echo "The tests took $(($(date +%s) - begun)) s."
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]

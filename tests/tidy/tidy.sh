#!/bin/sh
# Checks what a script can check of the house style: layers, circles, lengths of
# files, functions and lines, headers that compile alone, banned calls, formatting,
# test cases that no target runs, sleeps in system tests, and the gate's budget.
# Prints one line for each finding; the exit code is 0 when there is none.
# Files that the compiler or the formatter found clean are remembered in the
# user's cache, for all checkouts.
set -u
cd "$(dirname "$0")/../.." || exit
sources=$(git ls-files --cached --others --exclude-standard \
    '*.[ch]' ':!tests') || exit
tests=$(git ls-files --cached --others --exclude-standard 'tests/*.[ch]')
findings=$(mktemp)
trap 'rm -f "$findings"' EXIT

tests/tidy/includes.py $sources >>"$findings" 2>&1
tests/tidy/circles.py >>"$findings"
tests/tidy/second_ways.py $sources $tests >>"$findings" 2>&1
tests/tidy/unrun.py >>"$findings" 2>&1
tests/tidy/real_time.py >>"$findings" 2>&1
tests/tidy/unpassed.py >>"$findings" 2>&1
tests/suite.py check >>"$findings" 2>&1

awk '
function width(line,    i, columns) {
	columns = 0
	for (i = 1; i <= length(line); i++)
		if (substr(line, i, 1) == "\t")
			columns += 8 - columns % 8
		else
			columns++
	return columns
}
FNR == 1 && NR > 1 && lines > 1200 {
	print last ":1: " lines " lines, more than 1200"
}
{ lines = FNR; last = FILENAME }
width($0) > 80 { print FILENAME ":" FNR ": line over 80 columns" }
/[ \t]$/ { print FILENAME ":" FNR ": blanks at the end of the line" }
/^[a-z_][a-zA-Z0-9_]*\(/ { name = $0; sub(/\(.*/, "", name) }
/^\{/ { start = FNR }
/^\}/ {
	if (start > 0 && FNR - start > 71)
		print FILENAME ":" start ": " name " has " FNR - start - 1 \
		    " lines, more than 70"
	start = 0
}
/[^a-z_](strcpy|strncpy|sprintf|vsprintf|gets|strtok|alloca|atoi|atol)\(/ {
	print FILENAME ":" FNR ": banned call"
}
END { if (lines > 1200) print last ":1: " lines " lines, more than 1200" }
' $sources $tests >>"$findings"

cache=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/kvstore-tidy
mkdir -p "$cache"

# What stands on libraft is built only where it is.
headers=$(printf '%s\n' $sources $tests | grep '\.h$')
[ -e /usr/include/raft.h ] || [ -d build/libraft ] ||
	headers=$(printf '%s\n' $headers | grep -v '^replicator/')
export compile="${CC:-cc} -std=c11 -I. -D_GNU_SOURCE -fsyntax-only -x c"
printf '%s\n' $headers |
    tests/tidy/unjudged.py "$cache" "$compile $(${CC:-cc} --version)" \
	2>>"$findings" |
    xargs -r -P "$(nproc)" -n 2 sh -c '
	if $compile "$2" 2>/dev/null; then
		touch "$0/$1"
	else
		echo "$2:1: does not compile alone"
	fi' "$cache" >>"$findings"

check_format() { # <"KEY FILE" lines
	unchecked=$(cat)
	[ -n "$unchecked" ] || return
	# One call for all: starting it takes longer than a file.
	warnings=$(echo "$unchecked" | cut -d ' ' -f 2 |
	    xargs clang-format --dry-run 2>&1) || {
		echo ".clang-format:1: clang-format failed: $warnings"
		return
	}
	echo "$warnings" | awk -F: '/clang-formatted/ && !seen[$1]++ {
	    print $1 ":" $2 ": not formatted; run make fmt" }'
	echo "$unchecked" | while read -r key file; do
		case $warnings in
		*"$file:"*) ;;
		*) true >"$cache/$key" ;;
		esac
	done
}

# Other versions of the formatter break lines elsewhere.
if formatter=$(clang-format --version 2>/dev/null | grep 'version 14'); then
	printf '%s\n' $sources $tests |
	    tests/tidy/unjudged.py "$cache" "$formatter $(cat .clang-format)" |
	    check_format >>"$findings"
else
	echo "tidy: clang-format 14 is not installed, formatting unchecked" >&2
fi

cat "$findings"
[ ! -s "$findings" ] && echo "tidy: clean"

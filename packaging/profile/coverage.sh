#!/bin/sh
# coverage.sh COUNTS: prints how many of the profile's hot functions still fit
# the sources. gcc ignores the counts of a function whose control flow changed.
#
# COUNTS has the profile (*.gcda), and the notes (*.gcno) that gcc wrote when it
# compiled with it. Run it in the root of the sources.
set -eu
counts=$1

find "$counts" -name '*.gcda' | while read -r file; do
	stem=${file%.gcda}
	echo FILE
	# The notes of a removed source may be left from an earlier build.
	if [ -e "$stem.gcno" ] && [ -e "${stem#"$counts"/}.c" ]; then
		gcov-dump "$stem.gcno"
	fi
	gcov-dump -l "$file"
done | awk -v hot_count=1000 '
$1 == "FILE" { split("", is_compiled) }
/FUNCTION ident=/ {
	match($0, /ident=[0-9]+/)
	name = substr($0, RSTART, RLENGTH)
	match($0, /cfg_checksum=0x[0-9a-f]+/)
	name = name substr($0, RSTART, RLENGTH)
	if ($1 ~ /gcno:$/)
		is_compiled[name] = 1
	is_counted = 0
	in_arcs = 0
	next
}
/COUNTERS/ { in_arcs = /COUNTERS arcs/; next }
in_arcs {
	for (i = 3; i <= NF && !is_counted; i++)
		if ($i + 0 >= hot_count) {
			is_counted = 1
			hot++
			fitting += name in is_compiled
		}
}
END {
	printf "  The profile fits %d of its %d hot functions.\n", fitting, hot
}'

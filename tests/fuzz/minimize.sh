#!/bin/sh
# Minimizes corpora: minimize.sh BUILD [TARGET]...
# Keeps the seeds and the inputs that someone has named. Of those that libFuzzer
# has named, in the corpus or in what run.sh has found, keeps the ones that add
# coverage.
set -eu
build=$1
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

tests/fuzz/corpus.py unpack "$work/kept" "$@"
for kept in "$work"/kept/*; do
	name=${kept##*/}
	mkdir -p "$work/$name" "$build/fuzz-corpus/$name"
	find "$kept" -regextype posix-extended -regex '.*/[0-9a-f]{40}' \
	    -exec mv -t "$work/$name" {} +
	if ! "$build/tests/fuzz/fuzz_$name" -merge=1 "$kept" "$work/$name" \
	    "$build/fuzz-corpus/$name" >"$work/merge.log" 2>&1 ||
	    grep -q 'attempt 2$' "$work/merge.log"; then
		# After a crash libFuzzer merges again, and omits that input.
		tail -n 40 "$work/merge.log"
		echo "FAIL $name: its corpus is unchanged"
		exit 1
	fi
	tests/fuzz/corpus.py pack "$work/kept" "$name"
	echo "$name: $(wc -l <"tests/fuzz/corpus/$name") inputs"
done

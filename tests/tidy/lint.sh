#!/bin/sh
# Looks for faults, with clang-tidy, shellcheck, flake8, ESLint and tsc, in all
# files but those that are unchanged since before there was a linter: unlinted
# names their contents as git does, so that a checkout needs no history. Prints
# one line for each finding; the exit code is 0 when there is none. What was
# found clean is remembered in the user's cache folder, for all checkouts.
set -eu
cd "$(dirname "$0")/../.."
for tool in git clang-tidy shellcheck flake8 eslint tsc; do
	command -v $tool >/dev/null || {
		echo "lint: $tool is not installed" >&2
		exit 69
	}
done

# Checks that rarely err, and that the compiler's warnings do not cover.
checks='-*,clang-analyzer-core*,clang-analyzer-deadcode*,clang-analyzer-unix*'
for check in infinite-loop integer-division macro-repeated-side-effects \
    misplaced-operator-in-strlen-in-alloc misplaced-widening-cast \
    misplaced-pointer-arithmetic-in-alloc multiple-statement-macro \
    posix-return redundant-branch-condition signed-char-misuse \
    string-literal-with-embedded-nul suspicious-enum-usage \
    suspicious-memory-comparison suspicious-memset-usage \
    suspicious-missing-comma suspicious-semicolon suspicious-string-compare \
    swapped-arguments terminating-continue too-small-loop-variable; do
	checks=$checks,bugprone-$check
done
checks=$checks,misc-misplaced-const,misc-redundant-expression
checks=$checks,readability-duplicate-include,readability-misleading-indentation

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# The engines that ours is measured beside, and clients, need not be installed.
git ls-files --cached --others --exclude-standard -- . \
    ':!tests/fuzz/corpus' ':!tests/golden' ':!tests/bench/engine/*db.c' \
    ':!tests/clients/*.c' |
    while read -r file; do [ ! -f "$file" ] || echo "$file"; done >"$work/all"
git hash-object --stdin-paths <"$work/all" | paste -d ' ' - "$work/all" |
    awk 'NR == FNR { if (!/^#/) known[$1]; next }
	!(substr($1, 1, 12) in known) { print $2 }' \
	tests/tidy/unlinted - >"$work/new"
[ -s "$work/all" ] || exit 1

touch "$work/c" "$work/shell" "$work/python" "$work/javascript"
while read -r file; do
	case $file in
	*.[ch]) kind=c ;;
	*.py) kind=python ;;
	*.js) kind=javascript ;;
	*)
		case $(head -c 64 "$file" | tr -d '\0' | head -n 1) in
		'#!'*python3) kind=python ;;
		'#!'*sh) kind=shell ;;
		*) continue ;;
		esac
		;;
	esac
	echo "$file" >>"$work/$kind"
done <"$work/new"

# Functions are judged one by one: followed into others, each error that they
# return might be none for all that the analyser knows, and it takes twice as
# long.
export checks
cache=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/kvstore-lint
mkdir -p "$cache"
tests/tidy/unjudged.py "$cache" "$checks $(clang-tidy --version)" <"$work/c" \
    >"$work/unjudged"
cut -d ' ' -f 2- "$work/unjudged" |
    xargs -r -P "$(nproc)" -n 8 sh -c 'clang-tidy --quiet --checks="$checks" \
    "$@" -- -xc -std=c11 -I. -D_GNU_SOURCE -Xclang -analyzer-config \
    -Xclang ipa=none 2>/dev/null ||
    for file; do echo "$file:1: error: clang-tidy failed"; done' clang-tidy |
    sed -n "s,^$PWD/,,; / \(warning\|error\): /p" | sort -u >"$work/findings"
while read -r key file; do
	grep -qF "$file:" "$work/findings" || : >"$cache/$key"
done <"$work/unjudged"
# Names that eval has set are assigned for all that it knows.
xargs -r shellcheck --format=gcc --severity=warning --exclude=SC2154 \
    <"$work/shell" \
    >>"$work/findings" || true
# Tests say where the modules are before they import them.
flake8='flake8 --max-line-length=80 --extend-ignore=E402'
tests/tidy/unjudged.py "$cache" "$flake8 $(flake8 --version)" <"$work/python" \
    >"$work/unjudged"
if cut -d ' ' -f 2- "$work/unjudged" | xargs -r $flake8 >>"$work/findings"; then
	while read -r key _; do : >"$cache/$key"; done <"$work/unjudged"
fi

# Types stand in comments, so that browsers take the files as they are.
tsc --project tests/tidy/tsconfig.json >>"$work/findings" || true
# A Node.js that is not Debian's does not look for modules where ESLint's are.
NODE_PATH=/usr/share/nodejs TMPDIR=$work xargs -r eslint --format unix \
    <"$work/javascript" >>"$work/findings" 2>&1 || true

cat "$work/findings"
[ ! -s "$work/findings" ] &&
	echo "lint: nothing found in $(cat "$work/c" "$work/shell" "$work/python" \
	    "$work/javascript" | wc -l) files"

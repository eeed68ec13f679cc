#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "kvctl/migrate/stream/json_edit.h"
#include "tests/support/suite.h"
#include "tests/support/words.h"

static void
edits_are_classified_by_their_syntax(void)
{
	/* A letter for each edit: ambiguous, root, or plain. */
	static const char *const rows[][2] = {
	    {"SET k v", ""},
	    {"JSON.DEL k", ""},
	    {"json.forget k $", ""},
	    {"JSON.MSET k $", ""},
	    {"json.set k . 1 nx", "r"},
	    {"JSON.SET k $ [1] FPHA FP16", "a"},
	    {"JSON.SET k $.a[0]['b.c'][\"*\"] 1", "p"},
	    {"JSON.DEL k a.b", "p"},
	    {"JSON.DEL k $..a", "a"},
	    {"JSON.DEL k $.*", "a"},
	    {"JSON.DEL k $[-1]", "a"},
	    {"JSON.DEL k $[0,1]", "a"},
	    {"JSON.DEL k $['a','b']", "a"},
	    {"JSON.DEL k $['a\\n']", "a"},
	    {"JSON.DEL k $['", "a"},
	    {"JSON.DEL k $[?(@.a)]", "a"},
	    {"JSON.STRAPPEND k \"*\"", "p"},
	    {"JSON.ARRPOP k", "p"},
	    {"JSON.ARRTRIM k $ 0 9", "p"},
	    {"JSON.ARRTRIM k $ -9 -1", "a"},
	    {"JSON.NUMPOWBY k $ 2", "a"},
	    {"JSON.MSET k $.a.b 1 k $.a.c 2 j $ 3", "ppr"},
	    {"JSON.MSET k $ {} k $.a 2", "ra"},
	    {"JSON.MSET k $.a.b 1 k ['a'] 2", "pa"},
	    {"JSON.MSET k $.a 1 k .a 2", "pa"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct slice words[WORDS_MAX];
		size_t count = split(rows[i][0], words);
		struct json_edit *edits = NULL;
		char letters[WORDS_MAX] = "";
		size_t edit_count = 0;

		if (json_command_edits(words, count))
			edits = json_command_split(words, count, &edit_count);
		for (size_t at = 0; at < edit_count; at++)
			letters[at] = edits[at].is_ambiguous ? 'a'
			    : edits[at].sets_root            ? 'r'
							     : 'p';
		if (strcmp(letters, rows[i][1]) != 0)
			printf("%s: %s\n", rows[i][0], letters);
		CU_ASSERT_STRING_EQUAL(letters, rows[i][1]);
		mem_free(edits);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(edits_are_classified_by_their_syntax),
	};

	return suite_run("json_edit", cases, SUITE_COUNT(cases), argc, argv);
}

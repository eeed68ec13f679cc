#include "common/engine/command/import_failures.h"

#include <ctype.h>
#include <inttypes.h>

#define WORDS_SHOWN 3u
#define WORD_BYTES_SHOWN 40u

/* EVALSHA, the digest, and the number of keys. */
#define SCRIPT_WORDS 3u

void
import_failures_name_command(const struct slice *words, uint32_t count,
    char out[IMPORT_COMMAND_NAME_BYTES])
{
	const size_t size = IMPORT_COMMAND_NAME_BYTES;
	uint32_t first = 0;
	size_t used = 0;

	/* The arguments of kvctl's script begin with the source's command. */
	if (count > SCRIPT_WORDS &&
	    slice_equal(words[0], slice_of_string("EVALSHA")))
		first = SCRIPT_WORDS;
	for (uint32_t i = first; i < count && i < first + WORDS_SHOWN; i++) {
		struct slice word = words[i];

		if (i > first && used + 1 < size)
			out[used++] = ' ';
		for (size_t at = 0;
		     at < word.size && at < WORD_BYTES_SHOWN && used + 1 < size;
		     at++)
			out[used++] =
			    isprint(word.data[at]) ? (char)word.data[at] : '?';
	}
	out[used] = '\0';
}

void
import_failures_write(uint32_t count, const char *first, struct buffer *mark)
{
	if (count > 0)
		buffer_printf(mark, IMPORT_FAILURES_HEADER "%" PRIu32 " %s",
		    count, first);
}

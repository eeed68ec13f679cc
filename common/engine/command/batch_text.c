#include "common/engine/command/batch_text.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/engine/command/batch.h"
#include "common/engine/command/key_text.h"

/* A further key starts only up to here, so that it and the ending fit. */
#define KEY_START_MAX (BATCH_TEXT_BYTES - KEY_TEXT_BYTES - 50)

/* A run of commands on one key names the key once. */
static void
append_keys(const struct batch *batch, struct buffer *text)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct command previous = {0};
	struct command command;
	char key[KEY_TEXT_BYTES];
	bool is_group_end;

	for (uint32_t i = 0;
	     batch_cursor_next(&cursor, &command, &is_group_end); i++) {
		if (i > 0 && command.database == previous.database &&
		    slice_equal(command.key, previous.key))
			continue;
		if (buffer_size(text) > KEY_START_MAX) {
			buffer_printf(text, " and %" PRIu32 " more commands",
			    batch->command_count - i);
			return;
		}
		buffer_printf(text, "%s %s", i == 0 ? ", with keys" : ",",
		    key_text(command.key, key));
		if (command.database != 0)
			buffer_printf(text, " (db %u)", command.database);
		previous = command;
	}
}

const char *
batch_text(const struct batch *batch, struct batch_position position,
    char out[BATCH_TEXT_BYTES])
{
	struct buffer text = {0};

	buffer_printf(&text, "batch %" PRIu64, position.sequence);
	if (position.index != 0)
		buffer_printf(&text, " in log entry %" PRIu64, position.index);
	if (batch->kind == BATCH_WRITES)
		append_keys(batch, &text);
	snprintf(out, BATCH_TEXT_BYTES, "%.*s", (int)buffer_size(&text),
	    (const char *)text.data);
	buffer_deinit(&text);
	return out;
}

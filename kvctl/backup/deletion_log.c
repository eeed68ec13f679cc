#include "kvctl/backup/deletion_log.h"

#include <stdio.h>

#include <jansson.h>

#include "common/engine/command/batch.h"
#include "common/engine/command/drop_marker.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/time_text.h"
#include "common/protocols/search/catalog_key.h"

struct deletion {
	const char *command; /* NULL: it deletes a range of a client's keys */
	struct slice name; /* the argument of that command, or empty */
	uint8_t database;
};

static bool
describe_system_range(struct slice start, struct deletion *out)
{
	if (drop_marker_decode(start, &out->database, &out->name))
		out->command = "FT.DROPINDEX DD";
	else if (slice_equal(start, slice_of_string(SCRIPT_KEY_PREFIX)))
		*out = (struct deletion){
		    .command = "SCRIPT FLUSH", .database = SYSTEM_DATABASE};
	return out->command != NULL;
}

static bool
describe_system_key(struct slice key, struct deletion *out)
{
	struct catalog_key entry;

	out->name = key;
	if (catalog_key_decode(key, &entry) && entry.kind == CATALOG_INDEX)
		*out = (struct deletion){.command = "FT.DROPINDEX",
		    .name = entry.name,
		    .database = entry.database};
	else if (text_take(&out->name, USER_KEY_PREFIX))
		out->command = "ACL DELUSER";
	/* The key without a name is the catalog of the libraries. */
	else if (text_take(&out->name, FUNCTION_CATALOG_KEY) &&
	    out->name.size > 0)
		out->command = "FUNCTION DELETE";
	return out->command != NULL;
}

/* Returns false for other commands, and for the store's own housekeeping. */
static bool
describe_deletion(const struct command *command, struct deletion *out)
{
	bool is_range = command->op == COMMAND_DELETE_RANGE;

	*out = (struct deletion){.database = command->database};
	if (command->database != SYSTEM_DATABASE)
		return is_range;
	if (is_range)
		return describe_system_range(command->key, out);
	return command->op == COMMAND_DELETE &&
	    describe_system_key(command->key, out);
}

static void
print_json(const char *time, const struct command *command,
    const struct deletion *deletion)
{
	json_t *row = json_pack(
	    "{s:s, s:i}", "time", time, "database", (int)deletion->database);

	if (deletion->command == NULL) {
		output_set(row, "start", command->key);
		output_set(row, "end", command->value);
	} else {
		json_object_set_new(
		    row, "command", json_string(deletion->command));
		output_set(row, "name", deletion->name);
	}
	output_json(row);
}

static void
print_range(const struct command *command)
{
	bool is_all = command->value.size == 0 &&
	    (command->key.size == 0 ||
		slice_equal(command->key, key_space_start(command->database)));

	if (is_all && command->key.size == 0 && command->database == 0) {
		printf("all keys");
		return;
	}
	printf("database %u", command->database);
	if (is_all)
		printf(", all keys");
	if (!is_all && command->key.size > 0) {
		printf(", from ");
		output_escaped(command->key);
	}
	if (command->value.size > 0) {
		printf(", up to ");
		output_escaped(command->value);
	}
}

static void
print_command(const struct deletion *deletion)
{
	if (deletion->database != SYSTEM_DATABASE)
		printf("database %u, ", deletion->database);
	printf("%s%s", deletion->command, deletion->name.size > 0 ? ": " : "");
	output_escaped(deletion->name);
}

void
deletion_log_print(const struct batch *batch, uint64_t time_ms, bool is_json)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct deletion deletion;
	struct command command;
	bool group_end;

	while (batch_cursor_next(&cursor, &command, &group_end)) {
		char time[TIME_TEXT_BYTES];

		if (!describe_deletion(&command, &deletion))
			continue;
		time_text_format(time_ms, time);
		if (is_json) {
			print_json(time, &command, &deletion);
			continue;
		}
		printf("%s  ", time);
		if (deletion.command != NULL)
			print_command(&deletion);
		else
			print_range(&command);
		putchar('\n');
	}
}

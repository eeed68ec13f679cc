#include "kvctl/migrate/target/import_mark.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "common/base/limits.h"
#include "common/client/failover.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

#define HOLDS_FIELDS " fields"
/* One round trip covers the default number of databases. */
#define DATABASES_PER_ROUND 16

static const char *const words[] = {"copying", "following", "switched"};

bool
import_mark_is_of(
    const struct import_mark *mark, const char *id, const char *previous_id)
{
	const char *own = mark->id[0] != '\0' ? mark->id : mark->copy.id;

	return own[0] != '\0' &&
	    (strcmp(own, id) == 0 || strcmp(own, previous_id) == 0);
}

void
import_mark_join(struct import_mark *common, const struct import_mark *other)
{
	common->holds_fields |= other->holds_fields;
	if (common->phase == IMPORT_FOREIGN || other->phase == IMPORT_FOREIGN) {
		common->phase = IMPORT_FOREIGN;
	} else if (common->phase == IMPORT_SWITCHED ||
	    other->phase == IMPORT_SWITCHED) {
		common->phase = IMPORT_SWITCHED;
	} else if (common->phase != other->phase ||
	    !copy_name_equal(&common->copy, &other->copy)) {
		*common = (struct import_mark){.phase = IMPORT_COPYING,
		    .holds_fields = common->holds_fields};
		return;
	}
	if (other->position < common->position) {
		common->position = other->position;
		common->database = other->database;
	}
	if (other->horizon_ms < common->horizon_ms)
		common->horizon_ms = other->horizon_ms;
	if (common->failed_count == 0)
		memcpy(common->failed_command, other->failed_command,
		    sizeof(common->failed_command));
	common->failed_count += other->failed_count;
}

void
import_mark_write(const struct import_mark *mark, struct buffer *out)
{
	buffer_printf(out,
	    IMPORT_MARK_HEADER "%s %s %" PRIu64 " %s %" PRIu64 " %d %" PRIu64,
	    words[mark->phase], mark->copy.id[0] != '\0' ? mark->copy.id : "-",
	    mark->copy.offset, mark->id[0] != '\0' ? mark->id : "-",
	    mark->position, mark->database, mark->horizon_ms);
	/* The remaining fields are optional. */
	if (mark->holds_fields)
		buffer_printf(out, HOLDS_FIELDS);
	if (mark->split_count > 0)
		buffer_printf(out, " split %" PRIu64, mark->split_count);
	import_failures_write(mark->failed_count, mark->failed_command, out);
}

static void
take_id(const char *text, char out[REPLICATION_ID_BYTES + 1])
{
	snprintf(out, REPLICATION_ID_BYTES + 1, "%s",
	    strcmp(text, "-") == 0 ? "" : text);
}

bool
import_mark_read(struct slice text, struct import_mark *out)
{
	char line[IMPORT_MARK_BYTES_MAX];
	char word[12];
	char copy[REPLICATION_ID_BYTES + 1];
	char id[REPLICATION_ID_BYTES + 1];
	const char *rest;
	int size = 0;

	if (text.size >= sizeof(line))
		return false;
	text_copy(line, sizeof(line), text);
	out->split_count = 0;
	out->failed_count = 0;
	out->failed_command[0] = '\0';
	if (sscanf(line,
		IMPORT_MARK_HEADER "%11s %40s %" SCNu64 " %40s %" SCNu64
				   " %d %" SCNu64 "%n",
		word, copy, &out->copy.offset, id, &out->position,
		&out->database, &out->horizon_ms, &size) < 7)
		return false;
	rest = line + size;
	out->holds_fields =
	    strncmp(rest, HOLDS_FIELDS, strlen(HOLDS_FIELDS)) == 0;
	if (out->holds_fields)
		rest += strlen(HOLDS_FIELDS);
	if (sscanf(rest, " split %" SCNu64 "%n", &out->split_count, &size) == 1)
		rest += size;
	(void)sscanf(rest, IMPORT_FAILURES_HEADER "%" SCNu32 " %90[^\n]",
	    &out->failed_count, out->failed_command);
	take_id(copy, out->copy.id);
	take_id(id, out->id);
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strcmp(word, words[i]) == 0) {
			out->phase = (enum import_phase)i;
			return true;
		}
	return false;
}

static struct frame_request
make_scan(unsigned database, bool is_shard)
{
	return (struct frame_request){.opcode = FRAME_OPCODE_SCAN,
	    .flags = FRAME_WITH_TYPES | FRAME_CONSISTENCY_QUORUM,
	    .database = (uint8_t)database,
	    .is_local = is_shard && database == 0,
	    .start = slice_of_string(IMPORT_MARK_PREFIX),
	    .end = slice_of_string(IMPORT_MARK_PREFIX "\xff"),
	    .count_max = FRAME_SCAN_COUNT_MAX};
}

enum status
import_mark_list(struct failover *nodes, unsigned database, bool is_shard,
    struct frame_reply *out, struct error *err)
{
	const struct frame_request request = make_scan(database, is_shard);

	return failover_call(nodes, &request, out, err);
}

static bool
has_mark(struct frame_reply *reply)
{
	struct frame_entry entry;
	struct import_mark mark;

	while (frame_reply_next_entry(&reply->list, &entry))
		if (import_mark_read(entry.value, &mark))
			return true;
	return false;
}

/* The first database that the node refuses is beyond its last one. */
static bool
search_other_databases(struct client *client)
{
	bool is_found = false;
	bool is_refused = false;
	unsigned next = 1;

	while (!is_found && !is_refused && next <= DATABASE_MAX) {
		struct frame_reply reply;
		struct error ignored;

		while (next <= DATABASE_MAX &&
		    client_in_flight(client) < DATABASES_PER_ROUND) {
			const struct frame_request scan =
			    make_scan(next++, false);

			client_send(client, &scan);
		}
		while (client_in_flight(client) > 0)
			if (client_receive(client, &reply, &ignored) ==
			    STATUS_OK)
				is_found |= has_mark(&reply);
			else
				is_refused = true;
	}
	return is_found;
}

bool
import_mark_exists(struct failover *nodes, bool in_all_databases)
{
	struct frame_reply reply;
	struct error err;

	return import_mark_list(nodes, 0, true, &reply, &err) == STATUS_OK &&
	    (has_mark(&reply) ||
		(in_all_databases && search_other_databases(nodes->client)));
}

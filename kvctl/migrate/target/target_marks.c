#include "kvctl/migrate/target/target_marks.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/codec/checksum.h"
#include "common/engine/shard/slot_table.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"
#include "common/protocols/binary/frame_reply.h"

void
target_marks_key(const struct import_target *target, const char *name,
    char out[IMPORT_MARK_KEY_BYTES])
{
	const struct slot_table *table = target->table;
	size_t size = (size_t)snprintf(out, IMPORT_MARK_KEY_BYTES, "%s", name);
	unsigned attempt = 0;
	uint64_t slots;

	if (table == NULL)
		return;
	/* A socket's path may have a hash tag, which would fix the slot. */
	for (char *brace; (brace = strchr(out, '{')) != NULL;)
		*brace = '(';
	slots = checksum64(slice_of(table->served, sizeof(table->served)), 0);
	do
		snprintf(out + size, IMPORT_MARK_KEY_BYTES - size,
		    "=slots-%016" PRIx64 "-%u", slots, attempt++);
	while (slot_table_is_foreign(
	    table, target->first_database, slice_of_string(out)));
}

enum status
target_marks_load(struct target_set *set, const char *name, struct error *err)
{
	char edits_name[IMPORT_MARK_KEY_BYTES];

	snprintf(edits_name, sizeof(edits_name), IMPORT_EDITS_PREFIX "%s",
	    name + strlen(IMPORT_MARK_PREFIX));
	FOR_EACH_TARGET(target, set) {
		target_marks_key(target, name, target->writer.mark_key);
		target_marks_key(target, edits_name, target->edits_key);
		if (node_writer_load_mark(&target->writer, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

struct import_mark
target_marks_common(const struct target_set *set)
{
	struct import_mark common = set->targets[0].writer.mark;
	uint64_t furthest = common.position;

	for (unsigned i = 1; i < set->count; i++) {
		const struct import_mark *mark = &set->targets[i].writer.mark;

		/* An idle target keeps the id from before a failover. */
		if (mark->position > furthest) {
			furthest = mark->position;
			memcpy(common.id, mark->id, sizeof(common.id));
		}
		import_mark_join(&common, mark);
	}
	return common;
}

uint64_t
target_marks_furthest(const struct target_set *set)
{
	uint64_t position = 0;

	FOR_EACH_TARGET(target, set)
		position = u64_max(position, target->writer.mark.position);
	return position;
}

bool
target_marks_have(const struct target_set *set, struct slice key)
{
	FOR_EACH_TARGET(target, set)
		if (slice_equal(
			key, slice_of_string(target->writer.mark_key)) ||
		    slice_equal(key, slice_of_string(target->edits_key)))
			return true;
	return false;
}

enum status
target_marks_write(
    struct target_set *set, const struct import_mark *mark, struct error *err)
{
	FOR_EACH_TARGET(target, set)
		if (node_writer_mark(&target->writer, mark, NULL, err) !=
		    STATUS_OK)
			return err->code;
	return STATUS_OK;
}

struct deletion {
	const struct target_set *set;
	struct import_target *target;
	unsigned database;
	const struct key_page *page;
};

/* A shard refuses one UNLINK of keys in several slots. */
static enum status
send_deletions(void *context, struct redis_client *client, struct error *err)
{
	const struct deletion *deletion = context;
	const struct target_set *set = deletion->set;
	unsigned count = 0;

	if (redis_server_select(client, deletion->database, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < deletion->page->count; i++) {
		struct slice key = deletion->page->entries[i].key;

		if (target_marks_have(set, key) ||
		    (set->is_other_mark != NULL &&
			set->is_other_mark(set->context, key)))
			continue;
		redis_client_send_on(client, key, "UNLINK @");
		count++;
	}
	return redis_server_expect(client, count, err);
}

static enum status
delete_page(void *context, const struct key_page *page, struct error *err)
{
	struct deletion *deletion = context;

	deletion->page = page;
	return node_link_run(
	    &deletion->target->writer.link, send_deletions, deletion, err);
}

/* A user who may not use the record's key has none (edit_support.h). */
static enum status
delete_edit_record(
    void *context, struct redis_client *client, struct error *err)
{
	const struct deletion *deletion = context;
	const char *key = deletion->target->edits_key;

	/* The import of a file has none. */
	if (key[0] == '\0')
		return STATUS_OK;
	if (redis_server_select(client, deletion->database, err) != STATUS_OK)
		return err->code;
	redis_client_send_on(client, slice_of_string(key), "DEL @");
	if (redis_server_expect(client, 1, err) == STATUS_OK ||
	    redis_client_has_error(client, "NOPERM"))
		return STATUS_OK;
	return err->code;
}

enum status
target_marks_clear(const struct target_set *set, struct import_target *target,
    int database, struct error *err)
{
	struct node_link *link = &target->writer.link;

	for (unsigned i = target->first_database; i <= target->last_database;
	     i++) {
		struct deletion deletion = {
		    .set = set, .target = target, .database = i};

		if ((database < 0 || (unsigned)database == i) &&
		    (node_link_scan(link, i, &set->scope.keys, delete_page,
			 &deletion, err) != STATUS_OK ||
			node_link_run(link, delete_edit_record, &deletion,
			    err) != STATUS_OK))
			return err->code;
	}
	return STATUS_OK;
}

static enum status
restart_target(const struct target_set *set, struct import_target *target,
    const struct import_mark *mark, struct error *err)
{
	struct node_writer *writer = &target->writer;
	const struct import_mark none = {
	    .phase = IMPORT_COPYING, .holds_fields = writer->mark.holds_fields};
	bool has_all_keys = key_range_is_all(&set->scope.keys);

	if (has_all_keys && target->first_database == target->last_database)
		return node_writer_mark(writer, mark, "FLUSHDB", err);
	if (has_all_keys && !set->is_sharded)
		return node_writer_mark(writer, mark, "FLUSHALL", err);
	/* A later run must not resume on a range that is half deleted. */
	if (node_writer_mark(writer, &none, NULL, err) != STATUS_OK ||
	    target_marks_clear(set, target, -1, err) != STATUS_OK)
		return err->code;
	return node_writer_mark(writer, mark, NULL, err);
}

enum status
target_marks_restart(
    struct target_set *set, const struct import_mark *mark, struct error *err)
{
	FOR_EACH_TARGET(target, set)
		if (restart_target(set, target, mark, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

enum status
target_marks_delete(struct target_set *set, struct error *err)
{
	const struct redis_reply *reply;

	FOR_EACH_TARGET(target, set)
		if (node_link_request(&target->writer.link,
			target->first_database,
			WORDS(slice_of_string("DEL"),
			    slice_of_string(target->writer.mark_key)),
			&reply, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

void
target_marks_discard_evicted(struct target_set *set)
{
	FOR_EACH_TARGET(target, set)
		node_writer_discard_evicted(&target->writer);
}

#include "kvctl/migrate/import/import_finish.h"

#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/os/sleep.h"
#include "common/protocols/binary/frame_format.h"
#include "kvctl/cli/advice.h"
#include "kvctl/migrate/loader/import_documents.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/migrate/target/deadline_pass.h"
#include "kvctl/migrate/stream/edited_documents.h"
#include "common/client/redis/redis_client.h"
#include "common/protocols/binary/frame_reply.h"
#include "kvctl/migrate/target/node_fence.h"

/* An import that receives writes changes its mark many times within this. */
#define OBSERVATION_MS 1000

/* The marks of all targets, at one time. */
struct marks {
	struct buffer keys; /* for each: u32 target, u8 database, sized key */
	struct buffer texts;
	bool is_partial; /* a snapshot was still being copied */
	bool may_hold_fields;
};

static void
marks_deinit(struct marks *marks)
{
	buffer_deinit(&marks->keys);
	buffer_deinit(&marks->texts);
}

static enum status
read_database(struct target_set *set, struct import_target *target,
    unsigned database, struct marks *out, struct error *err)
{
	struct frame_reply reply;
	struct frame_entry entry;
	struct import_mark mark;

	if (import_mark_list(&target->writer.link.nodes, database,
		set->is_sharded, &reply, err) != STATUS_OK)
		return err->code;
	while (frame_reply_next_entry(&reply.list, &entry)) {
		if (!import_mark_read(entry.value, &mark))
			continue;
		u32_append(&out->keys, (uint32_t)(target - set->targets));
		buffer_append_byte(&out->keys, (uint8_t)database);
		sized_append(&out->keys, entry.key);
		buffer_append_slice(&out->texts, entry.value);
		out->is_partial |= mark.phase == IMPORT_COPYING;
		/* The mark records held fields only after the snapshot. */
		out->may_hold_fields |= mark.holds_fields || out->is_partial;
	}
	return STATUS_OK;
}

static enum status
read_marks(struct target_set *set, struct marks *out, struct error *err)
{
	FOR_EACH_TARGET(target, set)
		for (unsigned i = target->first_database;
		     i <= target->last_database; i++)
			if (read_database(set, target, i, out, err) !=
			    STATUS_OK)
				return err->code;
	return STATUS_OK;
}

/* The reply is an error if the user may not list clients. */
static enum status
find_import(void *context, struct redis_client *client, struct error *err)
{
	static const char field[] = " name=" IMPORT_CLIENT_NAME " ";
	const struct redis_reply *reply;
	bool *is_running = context;

	redis_client_send_line(client, "CLIENT LIST");
	if (redis_client_receive(client, &reply, err) != STATUS_OK)
		return err->code;
	*is_running |= reply->text.size > 0 &&
	    memmem(reply->text.data, reply->text.size, field, strlen(field)) !=
		NULL;
	return STATUS_OK;
}

/* A running import would have to copy all keys again without its mark. */
static enum status
check_stopped(
    struct target_set *set, const struct marks *marks, struct error *err)
{
	struct marks later = {0};
	bool is_running = false;
	enum status status;

	sleep_ms(OBSERVATION_MS);
	/* While its source is idle, only its connection shows an import. */
	FOR_EACH_TARGET(target, set)
		if (node_link_run(&target->writer.link, find_import,
			&is_running, err) != STATUS_OK)
			return err->code;
	status = read_marks(set, &later, err);
	if (status == STATUS_OK &&
	    (is_running ||
		!slice_equal(
		    buffer_slice(&marks->texts), buffer_slice(&later.texts))))
		status = error_set(err, STATUS_CONFLICT,
		    "an import is still writing to this store; end it with %s, "
		    "stop it, or check --endpoint",
		    ADVICE("import URL --switch"));
	marks_deinit(&later);
	return status;
}

/* A mark has only a hash of its range of keys, so this covers all keys. */
static enum status
release_deadlines(
    struct target_set *set, const struct marks *marks, struct error *err)
{
	FOR_EACH_TARGET(target, set) {
		struct deadline_pass pass = {.link = &target->writer.link,
		    .first_database = (uint8_t)target->first_database,
		    .last_database = (uint8_t)target->last_database,
		    .releases_fields = marks->may_hold_fields};

		if (deadline_pass_run(&pass, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
adopt_edit_record(void *context, const struct key_page *page, struct error *err)
{
	struct import_target *target = context;

	(void)err;
	for (size_t i = 0; i < page->count; i++)
		if (page->entries[i].type == VALUE_HASH &&
		    page->entries[i].key.size < sizeof(target->edits_key))
			text_copy(target->edits_key, sizeof(target->edits_key),
			    page->entries[i].key);
	return STATUS_OK;
}

/* Points each target to one of its records of edited documents, if any. */
static enum status
find_edit_records(struct target_set *set, struct error *err)
{
	const struct import_range range = {
	    .start = slice_of_string(IMPORT_EDITS_PREFIX),
	    .end = slice_of_string(IMPORT_EDITS_PREFIX "\xff")};

	FOR_EACH_TARGET(target, set) {
		text_copy(
		    target->edits_key, sizeof(target->edits_key), range.start);
		for (unsigned i = target->first_database;
		     i <= target->last_database; i++)
			if (node_link_scan(&target->writer.link, i, &range,
				adopt_edit_record, target, err) != STATUS_OK)
				return err->code;
	}
	return STATUS_OK;
}

/* Each source has its own record, so this may take several rounds. */
static enum status
end_edit_records(struct target_set *set, struct doubtful_documents *doubtful,
    struct error *err)
{
	enum status status;
	uint64_t count;

	do {
		struct edited_documents *edited;

		if (find_edit_records(set, err) != STATUS_OK)
			return err->code;
		status = edited_documents_open(set, &edited, err);
		count = edited_documents_count(edited);
		if (status == STATUS_OK)
			status = import_documents_name(edited, doubtful, err);
		if (status == STATUS_OK)
			status = edited_documents_discard(edited, err);
		edited_documents_close(edited);
	} while (status == STATUS_OK && count > 0);
	return status;
}

static enum status
delete_marks(
    struct target_set *set, const struct marks *marks, struct error *err)
{
	struct slice rest = buffer_slice(&marks->keys);
	const struct redis_reply *reply;
	struct slice key;
	uint8_t database;
	uint32_t at;

	while (u32_take(&rest, &at) && u8_take(&rest, &database) &&
	    sized_take(&rest, &key))
		if (node_link_request(&set->targets[at].writer.link, database,
			WORDS(slice_of_string("DEL"), key), &reply,
			err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* Also those of an export, and of an import that has no mark yet. */
static enum status
remove_fences(struct target_set *set, unsigned *count, struct error *err)
{
	enum status status = STATUS_OK;

	FOR_EACH_TARGET(target, set) {
		struct node_link *link = &target->writer.link;
		struct buffer list = {0};
		struct fence fence;
		struct slice rest;

		status = node_fence_list(link, &list, err);
		rest = buffer_slice(&list);
		for (; status == STATUS_OK && fence_decode(&rest, &fence);
		     ++*count)
			status = node_fence_change(
			    link, FRAME_FENCE_REMOVE, &fence, err);
		buffer_deinit(&list);
		if (status != STATUS_OK)
			break;
	}
	return status;
}

static enum exit_code
finish_without_marks(struct target_set *set, const struct marks *marks)
{
	unsigned count = 0;
	struct error err;

	if (check_stopped(set, marks, &err) != STATUS_OK ||
	    remove_fences(set, &count, &err) != STATUS_OK)
		return kvctl_fail(&err);
	if (count == 0)
		return kvctl_say(
		    EXIT_REFUSED, "the store has no unfinished import");
	import_print("the migration has ended, and the store accepts writes");
	return EXIT_DONE;
}

/* The marks go last, so that an interrupted run can be repeated. */
static enum exit_code
finish_imports(
    const struct kvctl *kvctl, struct target_set *set, struct marks *marks)
{
	struct doubtful_documents doubtful = {0};
	unsigned fence_count = 0;
	enum exit_code code;
	struct error err;

	if (target_set_count_databases(set, &err) != STATUS_OK ||
	    read_marks(set, marks, &err) != STATUS_OK)
		return kvctl_fail(&err);
	if (buffer_size(&marks->keys) == 0)
		return finish_without_marks(set, marks);
	if (check_stopped(set, marks, &err) != STATUS_OK ||
	    release_deadlines(set, marks, &err) != STATUS_OK ||
	    target_set_check_shards(set, &err) != STATUS_OK ||
	    end_edit_records(set, &doubtful, &err) != STATUS_OK ||
	    remove_fences(set, &fence_count, &err) != STATUS_OK ||
	    delete_marks(set, marks, &err) != STATUS_OK)
		return kvctl_fail(&err);
	import_print("keys expire at their true deadlines again, and the "
		     "import has ended");
	code = import_documents_report(kvctl, &doubtful);
	if (marks->is_partial)
		return kvctl_say(EXIT_REFUSED,
		    "the store has only a part of the source's keys, because "
		    "the import had not copied its whole snapshot");
	return code;
}

enum exit_code
import_finish_run(const struct kvctl *kvctl)
{
	struct target_set set = {.pattern.consistency = CONSISTENCY_QUORUM,
	    .scope.database = -1,
	    .passes_fences = true};
	struct marks marks = {0};
	enum exit_code code = import_open_targets(kvctl, &set);

	if (code == EXIT_DONE)
		code = finish_imports(kvctl, &set, &marks);
	marks_deinit(&marks);
	target_set_deinit(&set);
	return code;
}

#include "frontend/migration/redis_export_groups.h"

#include <stdio.h>

#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "frontend/migration/redis_client.h"
#include "frontend/migration/redis_export_private.h"

#define PAGE_ENTRIES "1000"

/* The items of a group in XINFO GROUPS, and of an entry in XPENDING. */
#define GROUP_ITEMS 12
#define GROUP_NAME 2
#define GROUP_LAST_ID 8
#define PENDING_ITEMS 4

#define WORD slice_of_string

static void
send_to_target(
    struct redis_export *export, const struct slice *words, size_t count)
{
	redis_target_do(export->target,
	    redis_export_database(export, export->large.key.database), words,
	    count);
}

static void
put_pending(struct redis_export *export, struct slice key, struct slice group,
    const struct redis_reply *entry)
{
	char idle[DECIMAL_BYTES_MAX];
	char count[DECIMAL_BYTES_MAX];
	const struct slice words[] = {WORD("XCLAIM"), key, group, entry[2].text,
	    WORD("0"), entry[1].text, WORD("IDLE"),
	    slice_of(idle, decimal_format(entry[3].integer, idle)),
	    WORD("RETRYCOUNT"),
	    slice_of(count, decimal_format(entry[4].integer, count)),
	    WORD("FORCE"), WORD("JUSTID")};

	send_to_target(export, words, sizeof(words) / sizeof(words[0]));
}

static enum status
copy_pending(struct redis_export *export, struct slice key, struct slice group,
    struct error *err)
{
	struct export_large *large = &export->large;
	const struct redis_reply *page;

	snprintf(large->cursor, sizeof(large->cursor), "-");
	do {
		const struct slice words[] = {WORD("XPENDING"), large->key.key,
		    group, WORD(large->cursor), WORD("+"), WORD(PAGE_ENTRIES)};
		const struct redis_reply *entry;

		redis_client_send(
		    large->node, words, sizeof(words) / sizeof(words[0]));
		/* If the group was destroyed, the key is sent again anyway. */
		if (redis_client_receive(large->node, &page, err) != STATUS_OK)
			return err->code;
		if (page->type == REDIS_REPLY_ERROR)
			return slice_starts_with(page->text, WORD("NOGROUP"))
			    ? STATUS_OK
			    : error_set(err, STATUS_INVALID,
				  "XPENDING failed: %.*s", (int)page->text.size,
				  (const char *)page->text.data);
		entry = redis_reply_first(page);
		for (uint32_t i = 0;
		     i < page->count && entry->count == PENDING_ITEMS; i++) {
			put_pending(export, key, group, entry);
			snprintf(large->cursor, sizeof(large->cursor), "(%.*s",
			    (int)entry[1].text.size,
			    (const char *)entry[1].text.data);
			entry = redis_reply_next(entry);
		}
		if (redis_target_push(export->target, err) != STATUS_OK)
			return err->code;
	} while (page->count > 0);
	return STATUS_OK;
}

enum status
redis_export_groups(
    struct redis_export *export, struct slice key, struct error *err)
{
	struct export_large *large = &export->large;
	const struct redis_reply *groups;
	const struct redis_reply *group;
	enum status status = STATUS_OK;
	struct buffer names = {0};
	struct slice rest;
	struct slice name;

	redis_client_send_on(large->node, large->key.key, "XINFO GROUPS @");
	if (redis_client_receive(large->node, &groups, err) != STATUS_OK)
		return err->code;
	/* A node of release 0.3.0 has no groups, and refuses the command. */
	if (groups->type == REDIS_REPLY_ERROR)
		return slice_starts_with(groups->text, WORD("ERR unknown"))
		    ? STATUS_OK
		    : error_set(err, STATUS_INVALID,
			  "XINFO GROUPS failed: %.*s", (int)groups->text.size,
			  (const char *)groups->text.data);
	group = redis_reply_first(groups);
	for (uint32_t i = 0; i < groups->count && group->count == GROUP_ITEMS;
	     i++) {
		send_to_target(export,
		    (struct slice[]){WORD("XGROUP"), WORD("CREATE"), key,
			group[GROUP_NAME].text, group[GROUP_LAST_ID].text},
		    5);
		sized_append(&names, group[GROUP_NAME].text);
		group = redis_reply_next(group);
	}
	for (rest = buffer_slice(&names);
	     status == STATUS_OK && sized_take(&rest, &name);)
		status = copy_pending(export, key, name, err);
	buffer_deinit(&names);
	return status;
}

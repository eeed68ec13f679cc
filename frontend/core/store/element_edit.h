/*
 * element_edit - turns an edit of one element into commands, after checking
 * that the element is still as its client has seen it.
 *
 * The check reads one state of the key, and the commands are conditional on
 * that state. So they either do what was checked, or fail without any effect.
 * frontend/core/session/edit_commit.h then repeats the edit.
 *
 * Failure    That of value_view.h. After STATUS_COLD, plan again.
 * Ownership  An edit borrows its slices. A plan borrows the edit's key.
 */
#ifndef FRONTEND_CORE_STORE_ELEMENT_EDIT_H
#define FRONTEND_CORE_STORE_ELEMENT_EDIT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/command.h"
#include "common/engine/types/stream.h"
#include "frontend/core/store/list_ref.h"

/* A rename, a claim and some removals from a list take two mutations. */
#define EDIT_COMMANDS_MAX 2u

struct entity_tags;

enum edit_action {
	EDIT_ADD, /* to an existing key; a list grows on the right */
	EDIT_REPLACE, /* not in a stream */
	EDIT_REMOVE,
	EDIT_ACK, /* XACK */
	EDIT_CLAIM, /* XCLAIM with JUSTID */
};

/* The members that an edit uses depend on its action and type. */
struct edited_element {
	struct slice member; /* a field, a member, or an element of a list */
	/* A field's value, an encoded score, or the fields of an entry. */
	struct slice value;
	bool has_value; /* false: an old element may have any value */
	struct list_ref ref; /* of an old element of a list */
	struct stream_id id; /* 0-0 in a new entry: the store chooses it */
	struct slice consumer; /* of a pending entry */
	uint64_t deliveries; /* of an old pending entry */
};

struct element_edit {
	enum edit_action action;
	enum value_type type;
	uint8_t database;
	struct slice key;
	struct slice group; /* ACK and CLAIM */
	struct edited_element old;
	struct edited_element new;
};

enum edit_verdict {
	EDIT_ACCEPTED,
	EDIT_NO_KEY,
	EDIT_WRONG_TYPE,
	EDIT_GONE, /* the old element */
	EDIT_CHANGED, /* its value or score */
	EDIT_UNCERTAIN, /* LIST_MATCH_UNCERTAIN */
	EDIT_EXISTS, /* the new field or member */
	EDIT_ID_TOO_SMALL,
	EDIT_TOO_LARGE,
	EDIT_NO_GROUP,
	EDIT_NOT_PENDING,
	EDIT_REDELIVERED, /* it has another consumer, or more deliveries */
	EDIT_ENTRY_DELETED, /* CLAIM: pending, but deleted */
};

/* Zero it before its first use. */
struct edit_plan {
	enum edit_verdict verdict;
	/* If ACCEPTED: one group. */
	struct command commands[EDIT_COMMANDS_MAX];
	struct buffer mutations[EDIT_COMMANDS_MAX];
	size_t count;
};

/* Replaces *plan by one for the current state of the store. */
enum status element_edit_plan(const struct element_edit *edit,
    const struct tcp_store *store, struct entity_tags *tags,
    struct edit_plan *plan, struct error *err) MUST_CHECK;

void edit_plan_deinit(struct edit_plan *plan);

#endif

#include "frontend/redis/pubsub/notifier.h"

#include <string.h>

#include "common/base/buffer.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/engine/command/key_space.h"
#include "common/handover/state_coder.h"
#include "common/loop/loop.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/type_encoding.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/expiry/event_classes.h"
#include "frontend/core/session/session.h"
#include "frontend/core/watch/watch.h"

#define KEYSPACE "__keyspace@"
#define KEYEVENT "__keyevent@"

/* Changes handled in one loop iteration, so that other work is not starved. */
#define CHANGES_MAX 512u

/*
 * The store starts its change feed on demand. SUBSCRIBE waits this long for it.
 */
#define AWAIT_MS failure_timeout(SILENCE_OF_WORKER, 3000)

/* Until the parameter is read again after a failure. */
#define RETRY_MS 100u

struct notifier {
	struct front *front;
	void (*on_message)(void *context, const struct message *message);
	void (*on_loss)(void *context, subscription_filter *is_affected);
	void *context;
	struct watcher *watcher; /* NULL without local subscribers */
	struct loop_timer *next; /* continues in a later loop iteration */
	uint64_t begun_ms; /* when the watcher was created */
	bool is_heard; /* the feed has started, or waiting for it timed out */
	/* The watcher has a cursor, and `classes` is valid at it. */
	bool is_live;
	bool has_place; /* the watcher has a cursor */
	uint64_t wanted; /* subscriptions that may match an event */
	unsigned classes; /* the enabled event classes */
	uint64_t sequence; /* of the change whose events are being sent */
	/*
	 * A pending copy. If its source is deleted next, it was a RENAME or
	 * MOVE.
	 */
	bool has_copy;
	uint8_t copy_database;
	struct buffer copy_key;
	/*
	 * The pending pop event of an LMOVE, which is sent after the push
	 * event. NULL if there is none.
	 */
	const char *taken_event;
	bool taken_is_last; /* the pop emptied the list */
	uint8_t taken_database;
	struct buffer taken_key;
	struct buffer channel;
};

/* Sending events */

static void
send(struct notifier *notifier, const char *space, uint8_t database,
    struct slice name, struct slice text)
{
	struct message message = {
	    .text = text, .time.sequence = notifier->sequence};

	buffer_clear(&notifier->channel, 4096);
	buffer_printf(&notifier->channel, "%s%u__:", space, database);
	buffer_append_slice(&notifier->channel, name);
	message.channel = buffer_slice(&notifier->channel);
	notifier->on_message(notifier->context, &message);
}

static void
tell(struct notifier *notifier, unsigned class, const char *event,
    uint8_t database, struct slice key)
{
	if ((notifier->classes & class) == 0)
		return;
	if ((notifier->classes & EVENT_CLASS_KEYSPACE) != 0)
		send(notifier, KEYSPACE, database, key, slice_of_string(event));
	if ((notifier->classes & EVENT_CLASS_KEYEVENT) != 0)
		send(notifier, KEYEVENT, database, slice_of_string(event), key);
}

bool
notifier_database(struct slice channel, uint8_t *database)
{
	struct slice digits;
	int64_t number;

	if ((!text_take(&channel, KEYSPACE) &&
		!text_take(&channel, KEYEVENT)) ||
	    !text_cut(&channel, '_', &digits) ||
	    !decimal_parse(digits, &number) || number < 0 || number > UINT8_MAX)
		return false;
	*database = (uint8_t)number;
	return true;
}

/* Returns the Redis event name of an operation on a string. */
static const char *
string_event(const struct change *change)
{
	switch (change->op) {
	case COMMAND_INCREMENT:
		return "incrby";
	case COMMAND_OVERWRITE:
		return change->variant == CHANGE_AT_END ? "append" : "setrange";
	case COMMAND_BITS:
		return "setbit";
	case COMMAND_ADD:
		return "incrbyfloat";
	default:
		return "set";
	}
}

/* LMOVE within one list: Redis sends the push event before the pop event. */
static void
notify_moved_within(struct notifier *notifier, const struct change *change)
{
	if (change->elements_op != (enum elements_op)ORDERED_TAKE ||
	    change->type != VALUE_LIST ||
	    (change->elements_flags & (TAKE_TO_LEFT | TAKE_TO_RIGHT)) == 0)
		return;
	tell(notifier, EVENT_CLASS_LIST,
	    (change->elements_flags & TAKE_TO_RIGHT) != 0 ? "rpush" : "lpush",
	    change->database, change->key);
}

/* Sends the event of the operation `op` for this change, if it has one. */
static void
send_mutation_event(
    struct notifier *notifier, const struct change *change, enum elements_op op)
{
	const char *letter = &type_encoding(change->type)->event_class;
	const char *event =
	    mutation_command_find(change->type, op, change->elements_flags)
		->event;
	unsigned class;

	if (strcmp(event, MUTATION_NO_EVENT) != 0 &&
	    event_classes_parse(slice_of(letter, 1), &class))
		tell(notifier, class, event, change->database, change->key);
}

static void
notify_elements(struct notifier *notifier, const struct change *change)
{
	notify_moved_within(notifier, change);
	send_mutation_event(notifier, change, change->elements_op);
	/* HSETEX with a time also has the event of HEXPIRE. */
	if (change->type == VALUE_HASH &&
	    change->elements_op == ELEMENTS_SET_FIELDS &&
	    (change->elements_flags & FIELD_HAS_TIME) != 0)
		send_mutation_event(notifier, change, ELEMENTS_EXPIRE_FIELDS);
}

static void
notify_put(struct notifier *notifier, const struct change *change)
{
	if (change->op == COMMAND_ELEMENTS) {
		notify_elements(notifier, change);
	} else if (change->op == COMMAND_EXTENSION) {
		tell(notifier, EVENT_CLASS_MODULE, watch_cause(change),
		    change->database, change->key);
	} else if (change->op == COMMAND_EXPIRE ||
	    change->op == COMMAND_PERSIST) {
		tell(notifier, EVENT_CLASS_GENERIC, watch_cause(change),
		    change->database, change->key);
	} else {
		tell(notifier, EVENT_CLASS_STRING, string_event(change),
		    change->database, change->key);
		if (change->variant == CHANGE_WITH_DEADLINE)
			tell(notifier, EVENT_CLASS_GENERIC, "expire",
			    change->database, change->key);
	}
}

static void
notify_delete(struct notifier *notifier, const struct change *change)
{
	/* The last element was removed, unless an empty result was stored. */
	if (change->op == COMMAND_ELEMENTS &&
	    change->elements_op != ELEMENTS_REPLACE)
		notify_elements(notifier, change);
	tell(notifier, EVENT_CLASS_GENERIC, "del", change->database,
	    change->key);
}

/*
 * Sends the events of the pending copy. `next` decides whether it was a move.
 */
static void
notify_copy(struct notifier *notifier, const struct change *next)
{
	bool is_move = next != NULL && next->variant == CHANGE_MOVED;
	struct slice key = buffer_slice(&notifier->copy_key);
	bool is_rename = is_move && next->database == notifier->copy_database;

	notifier->has_copy = false;
	if (is_move)
		tell(notifier, EVENT_CLASS_GENERIC,
		    is_rename ? "rename_from" : "move_from", next->database,
		    next->key);
	tell(notifier, EVENT_CLASS_GENERIC,
	    is_rename     ? "rename_to"
		: is_move ? "move_to"
			  : "copy_to",
	    notifier->copy_database, key);
}

static void
keep_copy(struct notifier *notifier, const struct change *change)
{
	notifier->has_copy = true;
	notifier->copy_database = change->database;
	buffer_clear(&notifier->copy_key, 4096);
	buffer_append_slice(&notifier->copy_key, change->key);
}

/*
 * Defers the pop event and returns true if the next change pushes the popped
 * element to another list.
 */
static bool
keep_taken(struct notifier *notifier, const struct change *change)
{
	if (change->op != COMMAND_ELEMENTS || change->type != VALUE_LIST ||
	    change->elements_op != (enum elements_op)ORDERED_TAKE ||
	    (change->elements_flags & TAKE_SOME) == 0 ||
	    (change->elements_flags & (TAKE_TO_LEFT | TAKE_TO_RIGHT)) != 0 ||
	    change->is_last)
		return false;
	notifier->taken_event = watch_cause(change);
	notifier->taken_is_last = change->kind == CHANGE_DELETE;
	notifier->taken_database = change->database;
	buffer_clear(&notifier->taken_key, 4096);
	buffer_append_slice(&notifier->taken_key, change->key);
	return true;
}

static void
notify_taken(struct notifier *notifier)
{
	const char *event = notifier->taken_event;
	struct slice key = buffer_slice(&notifier->taken_key);

	if (event == NULL)
		return;
	notifier->taken_event = NULL;
	tell(notifier, EVENT_CLASS_LIST, event, notifier->taken_database, key);
	if (notifier->taken_is_last)
		tell(notifier, EVENT_CLASS_GENERIC, "del",
		    notifier->taken_database, key);
}

/* Sends the events of a change that a label has renamed or silenced. */
static void
send_labeled(struct notifier *notifier, const struct change *change)
{
	const struct labeled_event *event = event_label_event(change->label);
	bool is_deleted = change->kind == CHANGE_DELETE;
	unsigned class;

	if (event != NULL && (!is_deleted || event->removes) &&
	    event_classes_parse(slice_of(&event->class, 1), &class))
		tell(notifier, class, event->name, change->database,
		    change->key);
	/* In Redis, these two events take the place of "del". */
	if (is_deleted && change->label != EVENT_LABEL_EVICTED &&
	    change->label != EVENT_LABEL_JSON_DEL)
		tell(notifier, EVENT_CLASS_GENERIC, "del", change->database,
		    change->key);
}

static void
notify_change(struct notifier *notifier, const struct change *change)
{
	bool is_told = notifier->has_copy && change->variant == CHANGE_MOVED;

	if (notifier->has_copy)
		notify_copy(notifier, change);
	if (change->label != EVENT_LABEL_NONE) {
		send_labeled(notifier, change);
		return;
	}
	if (is_told || keep_taken(notifier, change))
		return;
	switch (change->kind) {
	case CHANGE_PUT:
		if (change->op == COMMAND_COPY)
			keep_copy(notifier, change);
		else
			notify_put(notifier, change);
		break;
	case CHANGE_DELETE:
		notify_delete(notifier, change);
		break;
	case CHANGE_EXPIRED:
		tell(notifier, EVENT_CLASS_EXPIRED, "expired", change->database,
		    change->key);
		break;
	case CHANGE_DELETE_RANGE:
		break;
	}
	notify_taken(notifier);
	if (notifier->has_copy && change->is_last)
		notify_copy(notifier, NULL);
}

/* Following the change feed */

/* Returns true if the channel or pattern may match a keyspace event. */
static bool
is_wanted(enum subscription kind, struct slice name)
{
	static const char *const spaces[] = {KEYSPACE, KEYEVENT};

	if (kind == SUBSCRIPTION_SHARDED)
		return false;
	for (unsigned i = 0; i < 2; i++) {
		struct slice space = slice_of_string(spaces[i]);
		size_t same = 0;

		while (same < name.size && same < space.size &&
		    name.data[same] == space.data[same])
			same++;
		if (same == space.size)
			return true;
		if (kind == SUBSCRIPTION_PATTERN && same < name.size &&
		    strchr("*?[\\", name.data[same]) != NULL)
			return true;
	}
	return false;
}

/* Like is_wanted(), for the event "expired" only. */
static bool
wants_expired(enum subscription kind, struct slice name)
{
	const struct slice end = slice_of_string(":expired");

	if (kind != SUBSCRIPTION_CHANNEL ||
	    !slice_starts_with(name, slice_of_string(KEYEVENT)))
		return is_wanted(kind, name);
	return slice_equal(
	    slice_of(name.data + name.size - end.size, end.size), end);
}

static void
leave(struct notifier *notifier)
{
	watcher_close(notifier->watcher);
	notifier->watcher = NULL;
	notifier->is_heard = false;
	notifier->is_live = false;
	notifier->has_place = false;
	notifier->classes = 0;
	notifier->has_copy = false;
	notifier->taken_event = NULL;
	loop_timer_stop(notifier->next);
}

/* Wakes the sessions whose SUBSCRIBE waits for the feed. */
static void
begin(struct notifier *notifier)
{
	struct session *session;

	notifier->is_heard = true;
	TAILQ_FOREACH(session, &notifier->front->sessions, link)
		session_wake(session);
}

/* Subscribers have missed changes, and so events, unless none are sent. */
static void
report_gap(struct notifier *notifier)
{
	if (notifier_is_enabled(notifier) ||
	    event_classes_send(notifier->classes, EVENT_CLASS_ALL))
		notifier->on_loss(notifier->context, is_wanted);
}

static void
on_system_change(struct notifier *notifier, const struct change *change)
{
	if (notifier->has_copy)
		notify_copy(notifier, NULL);
	notify_taken(notifier);
	if (slice_equal(change->key, slice_of_string(EVENT_CLASSES_KEY)))
		(void)event_classes_parse(change->value, &notifier->classes);
	else if (change_is_expiry_gap(change) &&
	    event_classes_send(notifier->classes, EVENT_CLASS_EXPIRED))
		notifier->on_loss(notifier->context, wants_expired);
}

static void
handle_event(struct notifier *notifier, const struct watch_event *event)
{
	notifier->sequence = event->change.sequence;
	if (event->kind == WATCH_GAP || !notifier->has_place) {
		if (notifier->is_heard)
			report_gap(notifier);
		notifier->has_copy = false;
		notifier->taken_event = NULL;
		notifier->has_place = true;
		notifier->is_live = false;
	} else if (event->kind != WATCH_CHANGE) {
		return;
	} else if (event->change.database == SYSTEM_DATABASE) {
		on_system_change(notifier, &event->change);
	} else {
		notify_change(notifier, &event->change);
	}
}

/* Reads notify-keyspace-events once the watcher has its first cursor. */
static bool
go_live(struct notifier *notifier)
{
	struct error ignored;

	notifier->is_live = event_classes_read(notifier->front,
				&notifier->classes, &ignored) == STATUS_OK;
	if (notifier->is_live && !notifier->is_heard)
		begin(notifier);
	return notifier->is_live;
}

/* Returns the time until the next call; UINT64_MAX: the watcher calls. */
static uint64_t
handle_events(struct notifier *notifier)
{
	struct watch_event event;

	for (unsigned i = 0; i < CHANGES_MAX; i++) {
		if (notifier->has_place && !notifier->is_live &&
		    !go_live(notifier))
			return RETRY_MS;
		if (!watcher_next(notifier->watcher, &event))
			return UINT64_MAX;
		handle_event(notifier, &event);
	}
	return 0;
}

static void
on_event(void *context)
{
	struct notifier *notifier = context;
	uint64_t delay_ms = handle_events(notifier);

	if (delay_ms != UINT64_MAX)
		loop_timer_start(notifier->next, delay_ms);
	if (loop_now_ms(notifier->front->loop) - notifier->begun_ms < AWAIT_MS)
		return;
	if (!notifier->is_heard)
		begin(notifier);
	else if (notifier->wanted == 0)
		leave(notifier);
	else if (!notifier->has_place)
		report_gap(notifier); /* there is no feed */
}

static struct watcher_options
options_of(struct notifier *notifier)
{
	return (struct watcher_options){
	    .front = notifier->front,
	    .has_system_keys = true,
	    .on_event = on_event,
	    .context = notifier,
	};
}

static void
await_feed(struct notifier *notifier)
{
	notifier->begun_ms = loop_now_ms(notifier->front->loop);
	loop_timer_start(notifier->next, AWAIT_MS);
}

bool
notifier_is_settled(const struct notifier *notifier)
{
	return !watcher_is_in_group(notifier->watcher);
}

void
notifier_code(struct notifier *notifier, struct state_coder *coder)
{
	const struct watcher_options options = options_of(notifier);
	/* Otherwise the successor's first event reports a gap. */
	bool continues = notifier->is_live && notifier_is_settled(notifier);

	if (!state_flag(coder, notifier->watcher != NULL) ||
	    (coder->is_decoding && notifier->watcher != NULL))
		return;
	notifier->is_heard = state_flag(coder, notifier->is_heard);
	continues = state_flag(coder, continues);
	STATE_NUMBER(coder, notifier->classes, UINT32_MAX);
	notifier->watcher =
	    watcher_code(notifier->watcher, NULL, &options, coder);
	if (!coder->is_decoding)
		return;
	notifier->is_live = notifier->has_place = continues;
	await_feed(notifier);
}

bool
notifier_may_match(
    enum subscription kind, const struct slice *names, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		if (is_wanted(kind, names[i]))
			return true;
	return false;
}

bool
notifier_is_enabled(const struct notifier *notifier)
{
	struct error ignored;
	unsigned classes;

	return event_classes_read(notifier->front, &classes, &ignored) !=
	    STATUS_OK ||
	    event_classes_send(classes, EVENT_CLASS_ALL);
}

bool
notifier_is_active(struct notifier *notifier, enum subscription kind,
    const struct slice *names, uint32_t count)
{
	const struct watcher_options options = options_of(notifier);

	if (!notifier_may_match(kind, names, count))
		return true;
	if (notifier->watcher == NULL) {
		notifier->watcher = watcher_create(NULL, &options);
		await_feed(notifier);
	}
	return notifier->is_heard;
}

void
notifier_subscribed(struct notifier *notifier, enum subscription kind,
    struct slice name, bool begins)
{
	if (!is_wanted(kind, name))
		return;
	if (begins)
		notifier->wanted++;
	else
		notifier->wanted--;
	if (notifier->wanted == 0 && notifier->watcher != NULL)
		leave(notifier);
}

struct notifier *
notifier_create(struct front *front,
    void (*on_message)(void *context, const struct message *message),
    void (*on_loss)(void *context, subscription_filter *is_affected),
    void *context)
{
	struct notifier *notifier = mem_new(sizeof(*notifier));

	notifier->front = front;
	notifier->on_message = on_message;
	notifier->on_loss = on_loss;
	notifier->context = context;
	notifier->next = loop_timer_create(front->loop, on_event, notifier);
	return notifier;
}

void
notifier_close(struct notifier *notifier)
{
	if (notifier == NULL)
		return;
	watcher_close(notifier->watcher);
	loop_timer_close(notifier->next);
	buffer_deinit(&notifier->copy_key);
	buffer_deinit(&notifier->taken_key);
	buffer_deinit(&notifier->channel);
	mem_free(notifier);
}

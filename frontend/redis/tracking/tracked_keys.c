#include "frontend/redis/tracking/tracked_keys.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/base/limits.h"
#include "common/handover/state_coder.h"

/* Keys or notes processed in one loop iteration. */
#define STEPS_MAX 2048

/* One client has read one key. */
struct key_note {
	struct key_notes *notes;
	struct tracked_key *key;
	uint64_t sequence; /* the client has seen all changes up to this one */
	TAILQ_ENTRY(key_note) of_key;
	TAILQ_ENTRY(key_note) of_client;
};

TAILQ_HEAD(key_note_list, key_note);

/* The keys that a client has read since its last full invalidation. */
struct key_notes {
	struct tracked_client *client; /* NULL once detached */
	struct key_note_list list;
	size_t count;
	TAILQ_ENTRY(key_notes) link; /* in `left`, once detached */
};

struct tracked_key {
	struct named named;
	struct key_note_list notes;
	size_t count;
	TAILQ_ENTRY(tracked_key) link;
	uint64_t deadline_ns;
	size_t place; /* in the heap */
};

void
tracked_keys_init(struct tracked_keys *tracking,
    tracked_keys_on_stale *on_stale, void *context)
{
	*tracking =
	    (struct tracked_keys){.on_stale = on_stale, .context = context};
	TAILQ_INIT(&tracking->keys);
	TAILQ_INIT(&tracking->left);
	tracked_keys_read_budget(tracking);
}

void
tracked_keys_read_budget(struct tracked_keys *tracking)
{
	tracking->bytes_max =
	    memory_budget(BUDGET_TRACKING, TRACKING_BYTES_MAX);
}

void
tracked_keys_deinit(struct tracked_keys *tracking)
{
	while (!tracked_keys_tidy(tracking))
		continue;
	CHECK(tracking->names.count == 0);
	CHECK(tracking->prefixes.count == 0);
	timer_heap_deinit(&tracking->deadlines);
	name_table_deinit(&tracking->names);
	name_table_deinit(&tracking->prefixes);
}

/* Keys */

static struct tracked_key *
key_create(struct tracked_keys *tracking, unsigned database, struct slice name)
{
	struct tracked_key *key =
	    name_table_add(&tracking->names, database, name, sizeof(*key));

	TAILQ_INIT(&key->notes);
	TAILQ_INSERT_TAIL(&tracking->keys, key, link);
	tracking->bytes += sizeof(*key) + name.size;
	return key;
}

static void
note_close(struct tracked_keys *tracking, struct key_note *note)
{
	TAILQ_REMOVE(&note->key->notes, note, of_key);
	note->key->count--;
	TAILQ_REMOVE(&note->notes->list, note, of_client);
	note->notes->count--;
	tracking->note_count--;
	tracking->bytes -= sizeof(*note);
	mem_free(note);
}

static void
key_close(struct tracked_keys *tracking, struct tracked_key *key)
{
	struct key_note *note;

	while ((note = TAILQ_FIRST(&key->notes)) != NULL)
		note_close(tracking, note);
	if (key->place != 0)
		timer_heap_remove(&tracking->deadlines, &key->place);
	TAILQ_REMOVE(&tracking->keys, key, link);
	tracking->bytes -= sizeof(*key) + key->named.name.size;
	name_table_remove(&tracking->names, &key->named);
}

/* Invalidates the key for all clients that have read it, and forgets it. */
static void
end_key(struct tracked_keys *tracking, struct tracked_key *key)
{
	const struct key_note *note;

	TAILQ_FOREACH(note, &key->notes, of_key)
		if (note->notes->client != NULL)
			tracking->on_stale(tracking->context,
			    note->notes->client, key->named.space,
			    key->named.name);
	key_close(tracking, key);
}

/*
 * Invalidates the key for the clients that read it before the change
 * `sequence`. Skips those that get the invalidation through a prefix.
 */
static void
change_key(
    struct tracked_keys *tracking, struct tracked_key *key, uint64_t sequence)
{
	struct key_note *next = TAILQ_FIRST(&key->notes);

	while (next != NULL) {
		struct key_note *note = next;
		struct tracked_client *client = note->notes->client;

		next = TAILQ_NEXT(note, of_key);
		if (note->sequence >= sequence)
			continue;
		if (client != NULL &&
		    !tracked_client_follows(client, key->named.name))
			tracking->on_stale(tracking->context, client,
			    key->named.space, key->named.name);
		note_close(tracking, note);
	}
	if (key->count == 0)
		key_close(tracking, key);
}

/* Clients */

void
tracked_client_init(struct tracked_client *client)
{
	client->notes = NULL;
	TAILQ_INIT(&client->prefixes);
}

void
tracked_keys_forget(
    struct tracked_keys *tracking, struct tracked_client *client)
{
	if (client->notes == NULL)
		return;
	client->notes->client = NULL;
	TAILQ_INSERT_TAIL(&tracking->left, client->notes, link);
	client->notes = NULL;
}

void
tracked_keys_leave(struct tracked_keys *tracking, struct tracked_client *client)
{
	struct prefix_use *use;

	tracked_keys_forget(tracking, client);
	while ((use = TAILQ_FIRST(&client->prefixes)) != NULL) {
		struct tracked_prefix *prefix = use->prefix;

		TAILQ_REMOVE(&client->prefixes, use, of_client);
		TAILQ_REMOVE(&prefix->uses, use, of_prefix);
		mem_free(use);
		if (TAILQ_EMPTY(&prefix->uses))
			name_table_remove(&tracking->prefixes, &prefix->named);
	}
}

/* Returns true if the client has read the key. Searches the shorter list. */
static bool
is_noted(const struct key_notes *notes, const struct tracked_key *key)
{
	const struct key_note *note;

	if (notes->count < key->count) {
		TAILQ_FOREACH(note, &notes->list, of_client)
			if (note->key == key)
				return true;
		return false;
	}
	TAILQ_FOREACH(note, &key->notes, of_key)
		if (note->notes == notes)
			return true;
	return false;
}

static struct key_notes *
notes_of(struct tracked_client *client)
{
	if (client->notes == NULL) {
		client->notes = mem_new(sizeof(*client->notes));
		client->notes->client = client;
		TAILQ_INIT(&client->notes->list);
	}
	return client->notes;
}

static void
set_deadline(struct tracked_keys *tracking, struct tracked_key *key,
    uint64_t deadline_ns)
{
	if (key->deadline_ns == deadline_ns)
		return;
	if (key->place != 0)
		timer_heap_remove(&tracking->deadlines, &key->place);
	key->deadline_ns = deadline_ns;
	if (deadline_ns != 0)
		timer_heap_add(
		    &tracking->deadlines, deadline_ns, &key->place, key);
}

void
tracked_keys_note(struct tracked_keys *tracking, struct tracked_client *client,
    unsigned database, struct slice name, uint64_t sequence,
    uint64_t deadline_ns)
{
	struct tracked_key *key =
	    name_table_find(&tracking->names, database, name);
	struct key_notes *notes = notes_of(client);
	struct key_note *note;

	if (key == NULL) {
		key = key_create(tracking, database, name);
	} else {
		TAILQ_REMOVE(&tracking->keys, key, link);
		TAILQ_INSERT_TAIL(&tracking->keys, key, link);
	}
	set_deadline(tracking, key, deadline_ns);
	/*
	 * Keep the older sequence: the client may still cache its first read.
	 */
	if (is_noted(notes, key))
		return;
	note = mem_new(sizeof(*note));
	note->sequence = sequence;
	note->notes = notes;
	note->key = key;
	TAILQ_INSERT_TAIL(&key->notes, note, of_key);
	key->count++;
	TAILQ_INSERT_TAIL(&notes->list, note, of_client);
	notes->count++;
	tracking->note_count++;
	tracking->bytes += sizeof(*note);
	while (tracking->bytes > tracking->bytes_max)
		end_key(tracking, TAILQ_FIRST(&tracking->keys));
}

void
tracked_keys_code(struct tracked_keys *tracking, struct tracked_client *client,
    struct state_coder *coder)
{
	static const struct tracked_key no_key;
	const struct key_note *note =
	    client->notes != NULL ? TAILQ_FIRST(&client->notes->list) : NULL;

	while (state_flag(coder, note != NULL)) {
		const struct tracked_key *key =
		    note != NULL ? note->key : &no_key;
		uint64_t database =
		    state_number(coder, key->named.space, UINT8_MAX);
		struct slice name =
		    state_bytes(coder, key->named.name, KEY_BYTES_MAX);
		uint64_t deadline_ns =
		    state_number(coder, key->deadline_ns, UINT64_MAX);
		uint64_t sequence = state_number(
		    coder, note != NULL ? note->sequence : 0, UINT64_MAX);

		if (note != NULL)
			note = TAILQ_NEXT(note, of_client);
		else if (state_is_restoring(coder))
			tracked_keys_note(tracking, client, (unsigned)database,
			    name, sequence, deadline_ns);
	}
}

/* Prefixes */

void
tracked_keys_follow(struct tracked_keys *tracking,
    struct tracked_client *client, struct slice name)
{
	struct prefix_use *use = mem_new(sizeof(*use));

	use->client = client;
	use->prefix = name_table_find(&tracking->prefixes, 0, name);
	if (use->prefix == NULL) {
		use->prefix = name_table_add(
		    &tracking->prefixes, 0, name, sizeof(*use->prefix));
		TAILQ_INIT(&use->prefix->uses);
	}
	TAILQ_INSERT_TAIL(&use->prefix->uses, use, of_prefix);
	TAILQ_INSERT_TAIL(&client->prefixes, use, of_client);
}

bool
tracked_client_follows(const struct tracked_client *client, struct slice key)
{
	const struct prefix_use *use;

	TAILQ_FOREACH(use, &client->prefixes, of_client)
		if (slice_starts_with(key, tracked_prefix_name(use)))
			return true;
	return false;
}

/* Changes and expiry */

void
tracked_keys_change(struct tracked_keys *tracking, unsigned database,
    struct slice name, uint64_t sequence)
{
	struct tracked_key *key =
	    name_table_find(&tracking->names, database, name);
	const struct prefix_use *use;

	if (key != NULL)
		change_key(tracking, key, sequence);
	for (size_t i = 0; i < tracking->prefixes.count; i++) {
		const struct tracked_prefix *prefix = tracking->prefixes.all[i];

		if (slice_starts_with(name, prefix->named.name))
			TAILQ_FOREACH(use, &prefix->uses, of_prefix)
				tracking->on_stale(tracking->context,
				    use->client, database, name);
	}
}

bool
tracked_keys_expire(struct tracked_keys *tracking, uint64_t now_ns)
{
	unsigned steps = 0;

	while (tracked_keys_deadline_ns(tracking) <= now_ns) {
		if (steps++ == STEPS_MAX)
			return false;
		end_key(
		    tracking, timer_heap_first(&tracking->deadlines)->owner);
	}
	return true;
}

uint64_t
tracked_keys_deadline_ns(const struct tracked_keys *tracking)
{
	const struct timer_entry *first =
	    timer_heap_first(&tracking->deadlines);

	return first == NULL ? UINT64_MAX : first->deadline_ns;
}

bool
tracked_keys_tidy(struct tracked_keys *tracking)
{
	struct key_notes *notes;
	unsigned steps = 0;

	while ((notes = TAILQ_FIRST(&tracking->left)) != NULL) {
		struct key_note *note = TAILQ_FIRST(&notes->list);

		if (note == NULL) {
			TAILQ_REMOVE(&tracking->left, notes, link);
			mem_free(notes);
			continue;
		}
		if (steps++ == STEPS_MAX)
			return false;
		if (note->key->count == 1)
			key_close(tracking, note->key);
		else
			note_close(tracking, note);
	}
	return true;
}

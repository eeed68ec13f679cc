#include "common/pubsub/subscriptions.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/name_table.h"

struct entry {
	struct named named;
	uint64_t counts[SUBSCRIBERS];
};

/* An entry, its cells in a name_table, and the allocator's header. */
#define ENTRY_BYTES (sizeof(struct entry) + 48)

struct subscriptions {
	void (*on_change)(void *context, enum subscription kind,
	    struct slice name, enum subscriber whose, uint64_t count);
	void *context;
	struct name_table kinds[SUBSCRIPTION_KINDS];
	size_t bytes;
};

static void
set(struct subscriptions *subscriptions, enum subscription kind,
    struct slice name, enum subscriber whose, uint64_t count)
{
	struct name_table *names = &subscriptions->kinds[kind];
	struct entry *entry = name_table_find(names, 0, name);

	if (subscriptions->on_change != NULL &&
	    count != (entry == NULL ? 0 : entry->counts[whose]))
		subscriptions->on_change(
		    subscriptions->context, kind, name, whose, count);
	if (entry == NULL && count == 0)
		return;
	if (entry == NULL) {
		entry = name_table_add(names, 0, name, sizeof(*entry));
		subscriptions->bytes += ENTRY_BYTES + name.size;
	}
	entry->counts[whose] = count;
	for (unsigned i = 0; i < SUBSCRIBERS; i++)
		if (entry->counts[i] > 0)
			return;
	subscriptions->bytes -= ENTRY_BYTES + name.size;
	name_table_remove(names, &entry->named);
}

void
subscriptions_change(struct subscriptions *subscriptions,
    enum subscription kind, struct slice name, enum subscriber whose,
    bool begins)
{
	uint64_t count = subscriptions_count(subscriptions, kind, name, whose);

	CHECK(begins || count > 0);
	set(subscriptions, kind, name, whose, begins ? count + 1 : count - 1);
}

uint64_t
subscriptions_count(const struct subscriptions *subscriptions,
    enum subscription kind, struct slice name, enum subscriber whose)
{
	const struct entry *entry =
	    name_table_find(&subscriptions->kinds[kind], 0, name);

	return entry == NULL ? 0 : entry->counts[whose];
}

uint64_t
subscriptions_sum(const struct subscriptions *subscriptions,
    enum subscription kind, struct slice name, enum subscriber farthest)
{
	const struct entry *entry =
	    name_table_find(&subscriptions->kinds[kind], 0, name);
	uint64_t sum = 0;

	for (unsigned i = 0; entry != NULL && i <= farthest; i++)
		sum += entry->counts[i];
	return sum;
}

bool
subscriptions_next(const struct subscriptions *subscriptions,
    enum subscription kind, size_t *place, struct slice *name,
    const uint64_t **counts)
{
	const struct name_table *names = &subscriptions->kinds[kind];
	const struct entry *entry;

	if (*place >= names->count)
		return false;
	entry = names->all[(*place)++];
	*name = entry->named.name;
	*counts = entry->counts;
	return true;
}

size_t
subscriptions_bytes(const struct subscriptions *subscriptions)
{
	return subscriptions->bytes;
}

void
subscriptions_set_peer_count(struct subscriptions *subscriptions,
    enum subscriber whose, struct subscriptions *told, enum subscription kind,
    struct slice name, uint64_t count)
{
	uint64_t before = subscriptions_count(told, kind, name, whose);
	uint64_t all = subscriptions_count(subscriptions, kind, name, whose);

	/* `name` may point into the peer's table, so update that last. */
	set(subscriptions, kind, name, whose, all - before + count);
	set(told, kind, name, whose, count);
}

void
subscriptions_forget(struct subscriptions *subscriptions, enum subscriber whose,
    struct subscriptions *told)
{
	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++) {
		struct name_table *names = &told->kinds[kind];

		while (names->count > 0) {
			const struct named *last = names->all[names->count - 1];

			subscriptions_set_peer_count(
			    subscriptions, whose, told, kind, last->name, 0);
		}
	}
}

struct subscriptions *
subscriptions_create(
    void (*on_change)(void *context, enum subscription kind, struct slice name,
	enum subscriber whose, uint64_t count),
    void *context)
{
	struct subscriptions *subscriptions = mem_new(sizeof(*subscriptions));

	subscriptions->on_change = on_change;
	subscriptions->context = context;
	return subscriptions;
}

void
subscriptions_close(struct subscriptions *subscriptions)
{
	if (subscriptions == NULL)
		return;
	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++)
		name_table_deinit(&subscriptions->kinds[kind]);
	mem_free(subscriptions);
}

#include "common/codec/name_table.h"

#include "common/base/mem.h"
#include "common/codec/checksum.h"

#define CHAINS_MIN 64u

void
name_table_deinit(struct name_table *table)
{
	for (size_t i = 0; i < table->count; i++)
		mem_free(table->all[i]);
	mem_free(table->all);
	mem_free(table->chains);
	*table = (struct name_table){0};
}

static struct named **
chain_of(const struct name_table *table, uint64_t hash)
{
	return &table->chains[hash & (table->chain_count - 1)];
}

void *
name_table_find(
    const struct name_table *table, unsigned space, struct slice name)
{
	struct named *thing;
	uint64_t hash;

	if (table->count == 0)
		return NULL;
	hash = hash64(name) + space;
	thing = *chain_of(table, hash);
	while (thing != NULL &&
	    (thing->hash != hash || thing->space != space ||
		!slice_equal(thing->name, name)))
		thing = thing->next;
	return thing;
}

static void
enter(struct name_table *table, struct named *thing)
{
	struct named **chain = chain_of(table, thing->hash);

	thing->next = *chain;
	*chain = thing;
}

/* As many chains as things, so that few share one. */
static void
grow(struct name_table *table)
{
	size_t count = table->count == 0 ? CHAINS_MIN : 2 * table->count;

	mem_free(table->chains);
	table->chain_count = count;
	table->chains = mem_new_array(count, sizeof(void *));
	table->all = mem_resize(table->all, count * sizeof(void *));
	for (size_t i = 0; i < table->count; i++)
		enter(table, table->all[i]);
}

void *
name_table_add(
    struct name_table *table, unsigned space, struct slice name, size_t size)
{
	/* The name is stored directly after the struct. */
	struct named *thing = mem_new(size + name.size);
	uint8_t *bytes = (uint8_t *)thing + size;

	if (name.size > 0)
		memcpy(bytes, name.data, name.size);
	*thing = (struct named){.name = slice_of(bytes, name.size),
	    .space = space,
	    .place = (uint32_t)table->count,
	    .hash = hash64(name) + space};
	if (table->count == table->chain_count)
		grow(table);
	enter(table, thing);
	table->all[table->count++] = thing;
	return thing;
}

void
name_table_remove(struct name_table *table, struct named *thing)
{
	struct named **link = chain_of(table, thing->hash);
	struct named *last = table->all[--table->count];

	while (*link != thing)
		link = &(*link)->next;
	*link = thing->next;
	table->all[thing->place] = last;
	last->place = thing->place;
	mem_free(thing);
	if (table->count == 0 && table->chain_count > CHAINS_MIN)
		name_table_deinit(table);
}

#include "common/protocols/rdb/rdb_templates.h"

#include <stdlib.h>

#include "common/base/array.h"
#include "common/codec/append.h"
#include "common/protocols/rdb/redis_pack.h"

/* Of all templates of a file, or the one of a DUMP. */
#define NAMES_BYTES_MAX (256u << 20)

/* How a DUMP has the names. */
#define NAMES_IN_A_PACK 0
#define NAMES_ONE_BY_ONE 1

struct rdb_template {
	uint64_t id;
	size_t start; /* in the names */
	size_t size;
};

void
rdb_templates_deinit(struct rdb_templates *templates)
{
	buffer_deinit(&templates->names);
	mem_free(templates->all);
	*templates = (struct rdb_templates){0};
}

static bool
take_names(struct rdb *rdb, size_t bytes_max, struct buffer *names)
{
	struct buffer name = {0};
	uint64_t count;
	bool is_valid = rdb_take_size(rdb, &count) && count > 0;

	for (; is_valid && count > 0; count--) {
		buffer_clear(&name, SIZE_MAX);
		is_valid = rdb_take_string(rdb, bytes_max, &name) &&
		    buffer_size(names) + buffer_size(&name) < NAMES_BYTES_MAX;
		varint_sized_append(names, buffer_slice(&name));
	}
	buffer_deinit(&name);
	return is_valid;
}

static bool
take_packed_names(struct rdb *rdb, struct buffer *names)
{
	char number[DECIMAL_BYTES_MAX];
	struct buffer bytes = {0};
	struct redis_pack pack;
	struct slice name;
	bool is_valid = rdb_take_string(rdb, REDIS_PACK_BYTES_MAX, &bytes) &&
	    redis_pack_open(PACK_LISTPACK, buffer_slice(&bytes), &pack);

	while (is_valid && !redis_pack_is_end(&pack)) {
		is_valid = redis_pack_next(&pack, number, &name);
		if (is_valid)
			varint_sized_append(names, name);
	}
	buffer_deinit(&bytes);
	return is_valid;
}

bool
rdb_templates_read(
    struct rdb_templates *templates, struct rdb *rdb, size_t bytes_max)
{
	struct rdb_template next = {.start = buffer_size(&templates->names)};

	rdb->large_bytes = 0;
	if (!rdb_take_size(rdb, &next.id) ||
	    !take_names(rdb, bytes_max, &templates->names) ||
	    rdb->large_bytes > 0)
		return false;
	next.size = buffer_size(&templates->names) - next.start;
	templates->all =
	    array_grow(templates->all, templates->count, sizeof(next));
	templates->all[templates->count++] = next;
	templates->is_sorted = false;
	return true;
}

static int
compare_ids(const void *a, const void *b)
{
	uint64_t x = ((const struct rdb_template *)a)->id;
	uint64_t y = ((const struct rdb_template *)b)->id;

	return (x > y) - (x < y);
}

bool
rdb_templates_find(
    struct rdb_templates *templates, uint64_t id, struct slice *names)
{
	const struct rdb_template wanted = {.id = id};
	const struct rdb_template *found;

	if (templates->count == 0)
		return false;
	if (!templates->is_sorted)
		qsort(templates->all, templates->count, sizeof(wanted),
		    compare_ids);
	templates->is_sorted = true;
	found = bsearch(&wanted, templates->all, templates->count,
	    sizeof(wanted), compare_ids);
	if (found != NULL)
		*names = slice_of(
		    buffer_slice(&templates->names).data + found->start,
		    found->size);
	return found != NULL;
}

bool
rdb_templates_take_inline(
    struct rdb *rdb, size_t bytes_max, struct buffer *names)
{
	uint64_t form;

	if (!rdb_take_size(rdb, &form))
		return false;
	return form == NAMES_IN_A_PACK
	    ? take_packed_names(rdb, names)
	    : form == NAMES_ONE_BY_ONE && take_names(rdb, bytes_max, names);
}

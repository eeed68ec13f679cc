#include "frontend/http/reads/http_sizes.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/types/json/value_json.h"
#include "frontend/core/store/element_walk.h"
#include "frontend/http/message/http_page.h"
#include "common/engine/reader/tcp_reader.h"

#define SEPARATOR ':'

/* A key with its elements, or a prefix with its keys. */
struct sized {
	struct buffer name;
	enum value_type type;
	uint64_t bytes;
	uint64_t count;
};

struct http_sizes {
	size_t prefix_size;
	struct sized keys[HTTP_SIZES_KEYS_MAX]; /* the largest first */
	struct sized prefix; /* of the latest keys */
	struct buffer prefixes; /* the earlier ones, as JSON */
};

struct http_sizes *
http_sizes_create(size_t prefix_size)
{
	struct http_sizes *sizes = mem_new(sizeof(*sizes));

	sizes->prefix_size = prefix_size;
	return sizes;
}

void
http_sizes_close(struct http_sizes *sizes)
{
	if (sizes == NULL)
		return;
	for (size_t i = 0; i < HTTP_SIZES_KEYS_MAX; i++)
		buffer_deinit(&sizes->keys[i].name);
	buffer_deinit(&sizes->prefix.name);
	buffer_deinit(&sizes->prefixes);
	mem_free(sizes);
}

static void
rank_key(struct http_sizes *sizes, struct slice key, struct value_tree *value,
    uint64_t bytes)
{
	struct sized *target = &sizes->keys[HTTP_SIZES_KEYS_MAX - 1];
	struct buffer name;

	if (bytes <= target->bytes)
		return;
	buffer_replace(&target->name, key);
	name = target->name;
	for (; target > sizes->keys && target[-1].bytes < bytes; target--)
		*target = target[-1];
	*target = (struct sized){.name = name,
	    .type = value->view.type,
	    .bytes = bytes,
	    .count = element_walk_count(value)};
}

static void
close_prefix(struct http_sizes *sizes)
{
	struct sized *prefix = &sizes->prefix;
	struct buffer *out = &sizes->prefixes;

	if (prefix->count == 0)
		return;
	buffer_printf(out, buffer_size(out) > 0 ? ",{" : "{");
	value_json_append_text(out, "prefix", buffer_slice(&prefix->name));
	buffer_printf(out, ",\"keys\":%" PRIu64 ",\"bytes\":%" PRIu64 "}",
	    prefix->count, prefix->bytes);
	prefix->count = 0;
	prefix->bytes = 0;
}

static void
add_to_prefix(struct http_sizes *sizes, struct slice key, uint64_t bytes)
{
	const uint8_t *colon = memchr(key.data + sizes->prefix_size, SEPARATOR,
	    key.size - sizes->prefix_size);

	if (colon == NULL)
		return;
	key.size = (size_t)(colon - key.data) + 1;
	if (!slice_equal(key, buffer_slice(&sizes->prefix.name))) {
		close_prefix(sizes);
		buffer_replace(&sizes->prefix.name, key);
	}
	sizes->prefix.count++;
	sizes->prefix.bytes += bytes;
}

bool
http_sizes_add(struct http_sizes *sizes, struct key_reader *reader,
    struct slice key, const struct entry *entry)
{
	const struct tcp_store store = tcp_reader_store(reader);
	const struct tcp_entry found = tcp_reader_entry(reader, entry);
	struct value_tree value;
	uint64_t bytes;

	/* An unreadable value counts as empty. */
	(void)value_view_open(&store, &found, &value.view);
	bytes = key.size + value.view.bytes;
	rank_key(sizes, key, &value, bytes);
	add_to_prefix(sizes, key, bytes);
	return buffer_size(&sizes->prefixes) < HTTP_PAGE_BYTES;
}

void
http_sizes_append(struct http_sizes *sizes, struct buffer *body)
{
	for (size_t i = 0; i < HTTP_SIZES_KEYS_MAX; i++) {
		const struct sized *key = &sizes->keys[i];

		if (key->bytes == 0)
			break;
		buffer_printf(body, i > 0 ? ",{" : "{");
		value_json_append_text(body, "key", buffer_slice(&key->name));
		buffer_printf(body, ",\"type\":\"%s\",\"bytes\":%" PRIu64,
		    value_type_name(key->type), key->bytes);
		if (value_type_is_collection(key->type))
			buffer_printf(body, ",\"count\":%" PRIu64, key->count);
		buffer_append_byte(body, '}');
	}
	close_prefix(sizes);
	buffer_printf(body, "],\"prefixes\":[");
	buffer_append_slice(body, buffer_slice(&sizes->prefixes));
}

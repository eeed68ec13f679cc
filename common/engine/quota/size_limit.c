#include "common/engine/quota/size_limit.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/codec/decimal.h"

bool
eviction_policy_find(struct slice name, unsigned *policy)
{
	struct slice names = slice_of_string(EVICTION_POLICY_NAMES);
	struct slice known;

	for (unsigned number = 0; names.size > 0; number++) {
		(void)text_cut(&names, ' ', &known);
		if (known.size == name.size &&
		    strncasecmp((const char *)known.data,
			(const char *)name.data, name.size) == 0) {
			*policy = number;
			return true;
		}
	}
	return false;
}

struct slice
eviction_policy_name(unsigned policy)
{
	struct slice names = slice_of_string(EVICTION_POLICY_NAMES);
	struct slice first;
	struct slice name;

	(void)text_cut(&names, ' ', &first);
	for (unsigned number = 1; names.size > 0; number++) {
		(void)text_cut(&names, ' ', &name);
		if (number == policy)
			return name;
	}
	return first;
}

enum eviction
eviction_of_policy(unsigned policy)
{
	struct slice name = eviction_policy_name(policy);

	if (text_take(&name, "allkeys-"))
		return EVICT_ANY;
	return text_take(&name, "volatile-") ? EVICT_EXPIRING : EVICT_NOTHING;
}

bool
size_limits_set(
    struct size_limits *limits, struct slice name, struct slice value)
{
	struct size_limit *shared = &limits->limits[SHARED_LIMIT];
	struct size_limit own;
	struct slice bytes;
	uint64_t database;

	if (slice_equal(name, slice_of_string(MAXMEMORY_NAME)))
		return decimal_parse_up_to(
		    value, SIZE_LIMIT_BYTES_MAX, &shared->bytes);
	if (slice_equal(name, slice_of_string(MAXMEMORY_POLICY_NAME)))
		return eviction_policy_find(value, &shared->policy);
	if (!decimal_parse_up_to(name, SHARED_LIMIT - 1, &database) ||
	    !text_cut(&value, ':', &bytes) ||
	    !decimal_parse_up_to(bytes, SIZE_LIMIT_BYTES_MAX, &own.bytes) ||
	    !eviction_policy_find(value, &own.policy))
		return false;
	limits->limits[database] = own;
	limits->has_own[database] = true;
	return true;
}

void
size_limits_set_list(struct size_limits *limits, struct slice list)
{
	struct slice item;
	struct slice name;

	while (list.size > 0) {
		(void)text_cut(&list, ',', &item);
		(void)text_cut(&item, '=', &name);
		(void)size_limits_set(limits, name, item);
	}
}

void
size_limit_format(struct size_limit limit, char out[SIZE_LIMIT_TEXT_BYTES])
{
	struct slice policy = eviction_policy_name(limit.policy);

	snprintf(out, SIZE_LIMIT_TEXT_BYTES, "%" PRIu64 ":%.*s", limit.bytes,
	    (int)policy.size, (const char *)policy.data);
}

void
size_limits_append_list(const struct size_limits *limits, struct buffer *out)
{
	const struct size_limit *shared = &limits->limits[SHARED_LIMIT];
	char text[SIZE_LIMIT_TEXT_BYTES];

	buffer_printf(out,
	    MAXMEMORY_NAME "=%" PRIu64 "," MAXMEMORY_POLICY_NAME "=",
	    shared->bytes);
	buffer_append_slice(out, eviction_policy_name(shared->policy));
	for (unsigned i = 0; i < SHARED_LIMIT; i++) {
		if (!limits->has_own[i])
			continue;
		size_limit_format(limits->limits[i], text);
		buffer_printf(out, ",%u=%s", i, text);
	}
}

uint64_t
size_limits_digest(const struct size_limits *limits)
{
	struct size_limits effective = *limits;
	struct buffer list = {0};
	uint64_t digest;

	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++) {
		if (limits->limits[i].bytes > 0)
			continue;
		effective.limits[i].policy = 0;
		if (i != SHARED_LIMIT &&
		    limits->limits[SHARED_LIMIT].bytes == 0)
			effective.has_own[i] = false;
	}
	size_limits_append_list(&effective, &list);
	digest = hash64(buffer_slice(&list));
	buffer_deinit(&list);
	return digest | 1;
}

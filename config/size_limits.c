#include "config/size_limits.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/text.h"
#include "config/config.h"
#include "config/place.h"
#include "config/value.h"

#define WORD_BYTES 64

enum status
config_parse_size_limit(const char *size, const char *policy,
    struct size_limit *out, struct error *err)
{
	*out = (struct size_limit){0};
	if (value_parse_size(size, &out->bytes, err) != STATUS_OK)
		return err->code;
	if (out->bytes > SIZE_LIMIT_BYTES_MAX)
		return error_set(
		    err, STATUS_INVALID, "the size \"%s\" is too large", size);
	if (policy != NULL &&
	    !eviction_policy_find(slice_of_string(policy), &out->policy))
		return error_set(err, STATUS_INVALID,
		    "\"%.40s\" is not a policy; use allkeys-lru, volatile-lru "
		    "or noeviction",
		    policy);
	return STATUS_OK;
}

static const char *
copy_word(struct slice word, char out[WORD_BYTES])
{
	word = text_trim(word);
	snprintf(
	    out, WORD_BYTES, "%.*s", (int)word.size, (const char *)word.data);
	return out;
}

/* An item is "DATABASE=SIZE" or "DATABASE=SIZE:POLICY". */
static enum status
parse_item(struct slice item, uint64_t database_count,
    struct size_limits *limits, struct error *err)
{
	char word[WORD_BYTES];
	char policy[WORD_BYTES];
	struct slice part;
	uint64_t database;
	bool has_policy;

	if (!text_cut(&item, '=', &part))
		return error_set(err, STATUS_INVALID,
		    "write DATABASE=SIZE:POLICY, such as 1=10GB:allkeys-lru");
	if (value_parse_count(copy_word(part, word), &database, err) !=
	    STATUS_OK)
		return err->code;
	if (database >= database_count)
		return error_set(err, STATUS_INVALID,
		    "there is no such database; limits.databases is %" PRIu64,
		    database_count);
	if (limits->has_own[database])
		return error_set(
		    err, STATUS_INVALID, "the database is repeated");
	limits->has_own[database] = true;
	has_policy = text_cut(&item, ':', &part);
	return config_parse_size_limit(copy_word(part, word),
	    has_policy ? copy_word(item, policy) : NULL,
	    &limits->limits[database], err);
}

static enum status
parse_list(
    const struct config *config, struct size_limits *limits, struct error *err)
{
	struct slice list =
	    slice_of_string(config_text(config, CONFIG_DATABASE_SIZES));
	char name[CONFIG_NAME_BYTES_MAX];
	struct slice item;

	if (config_is(config, CONFIG_DATABASE_SIZES, "none"))
		return STATUS_OK;
	config_name(config, CONFIG_DATABASE_SIZES, name);
	while (list.size > 0) {
		(void)text_cut(&list, ',', &item);
		item = text_trim(item);
		if (item.size > 0 &&
		    parse_item(item, config_number(config, CONFIG_DATABASES),
			limits, err) != STATUS_OK) {
			error_wrap(err, "\"%.*s\"",
			    (int)(item.size < 40 ? item.size : 40),
			    (const char *)item.data);
			return place_prepend(err, name);
		}
	}
	return STATUS_OK;
}

enum status
config_list_size_limits(
    const struct config *config, struct buffer *out, struct error *err)
{
	struct size_limits limits = {0};

	if (parse_list(config, &limits, err) != STATUS_OK)
		return err->code;
	limits.limits[SHARED_LIMIT].bytes =
	    config_number(config, CONFIG_MAXMEMORY);
	(void)eviction_policy_find(
	    slice_of_string(config_text(config, CONFIG_MAXMEMORY_POLICY)),
	    &limits.limits[SHARED_LIMIT].policy);
	size_limits_append_list(&limits, out);
	return STATUS_OK;
}

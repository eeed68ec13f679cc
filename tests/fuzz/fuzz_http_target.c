/*
 * Targets and queries of HTTP requests, and whom their Host names. A key that
 * was found, escaped and parsed again, is the same key, also behind a field and
 * parameters; decoded bytes are never more than encoded. No name that has a dot
 * is one of a host that has none.
 */
#include <stdio.h>

#include "common/base/mem.h"
#include "frontend/http/message/http_hosts.h"
#include "frontend/http/message/http_target.h"
#include "tests/fuzz/fuzz.h"

#define KEY_BYTES_MAX_HERE 200

static void
check_key(struct slice key)
{
	struct http_problem problem = {0};
	struct buffer target = {0};
	struct buffer scratch = {0};
	struct http_target again;

	CHECK(key.size >= 1 && key.size <= KEY_BYTES_MAX_HERE);
	buffer_append(&target, "/-/kv/", 6);
	http_target_escape(&target, key);
	CHECK(http_target_parse(buffer_slice(&target), KEY_BYTES_MAX_HERE,
	    &scratch, &again, &problem));
	CHECK(again.resource == HTTP_RESOURCE_KEY);
	CHECK(slice_equal(again.key, key));
	CHECK(again.query.size == 0);
	buffer_deinit(&target);
	buffer_deinit(&scratch);
}

static bool
add_size(void *context, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	size_t *decoded = context;

	*decoded += parameter->name.size + parameter->value.size;
	return true;
}

static void
check_query(struct slice query)
{
	struct http_problem problem = {0};
	struct buffer scratch = {0};
	size_t decoded = 0;

	(void)http_query_take(query, &scratch, add_size, &decoded, &problem);
	CHECK(decoded <= query.size);
	buffer_deinit(&scratch);
}

/* Takes all that a query has of a key, whose bytes stay where they are. */
static void
check_place(struct http_target *target, struct buffer *scratch)
{
	struct http_problem problem = {0};
	size_t decoded = 0;
	size_t size = target->query.size;

	if (!http_target_take_place(target, 2, scratch, &problem)) {
		CHECK(problem.status == 400);
		return;
	}
	CHECK(target->database < 2 && target->field.size <= size);
	(void)http_query_take(
	    target->query, scratch, add_size, &decoded, &problem);
	CHECK(decoded <= size);
	if (target->field.data != NULL)
		mem_free(fuzz_copy(target->field));
	check_key(target->key);
}

/* What a page of another site has there: a name below a domain. */
static void
check_host(struct slice name)
{
	struct http_hosts *hosts = http_hosts_create("", "kv1");
	struct buffer field = {0};

	(void)http_hosts_has(hosts, name);
	buffer_append_slice(&field, name);
	buffer_append(&field, ".example", 8);
	if (name.size > 0 && memchr(name.data, ':', name.size) == NULL &&
	    name.data[0] != '[')
		CHECK(!http_hosts_has(hosts, buffer_slice(&field)));
	buffer_deinit(&field);
	http_hosts_close(hosts);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct http_problem problem = {0};
	struct buffer scratch = {0};
	struct http_target target;

	if (http_target_parse(slice_of(data, size), KEY_BYTES_MAX_HERE,
		&scratch, &target, &problem)) {
		check_query(target.query);
		if (target.resource == HTTP_RESOURCE_KEY)
			check_place(&target, &scratch);
	}
	check_query(slice_of(data, size));
	check_host(slice_of(data, size));
	buffer_deinit(&scratch);
	return 0;
}

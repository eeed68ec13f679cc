#include "kvctl/migrate/digest/value_digest.h"

#include <stdlib.h>

#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/hyperloglog.h"
#include "kvctl/migrate/target/deadline.h"
#include "kvctl/migrate/digest/document_digest.h"
#include "common/protocols/rdb/resp_dump.h"

/* Holds any score that a server prints. */
#define SCORE_TEXT_BYTES 400

static const struct {
	const char *name;
	const char *commands[READ_COUNT]; /* NULL: as the one before it */
} kinds[KIND_COUNT] = {
    [KIND_NONE] = {"none", {"EXISTS @"}},
    [KIND_STRING] = {"string", {"STRLEN @", NULL, "GET @"}},
    [KIND_LIST] = {"list", {"LLEN @", NULL, "LRANGE @ 0 -1"}},
    [KIND_SET] = {"set", {"SCARD @", NULL, "SMEMBERS @"}},
    [KIND_ZSET] = {"zset", {"ZCARD @", NULL, "ZRANGE @ 0 -1 WITHSCORES"}},
    /* HGETALL hides expired fields whose deletion is not replicated yet. */
    [KIND_HASH] = {"hash", {"HLEN @", NULL, "HGETALL @", "DUMP @"}},
    [KIND_STREAM] = {"stream",
	{"XLEN @", "XINFO GROUPS @", "XRANGE @ - +",
	    "XINFO STREAM @ FULL COUNT 0"}},
    [KIND_JSON] = {"ReJSON-RL", {"JSON.GET @"}},
    [KIND_OTHER] = {"other", {"EXISTS @"}},
};

enum value_kind
value_kind_of(struct slice type)
{
	for (int i = 0; i < KIND_OTHER; i++)
		if (slice_equal(type, slice_of_string(kinds[i].name)))
			return (enum value_kind)i;
	return KIND_OTHER;
}

const char *
value_kind_name(enum value_kind kind)
{
	return kinds[kind].name;
}

const char *
value_kind_command(enum value_kind kind, enum value_read read)
{
	while (kinds[kind].commands[read] == NULL)
		read--;
	return kinds[kind].commands[read];
}

static uint64_t
digest_item(const struct redis_reply *item, uint64_t seed)
{
	return checksum64(item->text,
	    seed ^ (uint64_t)item->integer ^ (uint64_t)item->type << 56 ^
		(uint64_t)item->count << 32);
}

/* Servers print the same score with different numbers of digits. */
static uint64_t
digest_score(const struct redis_reply *item, uint64_t seed)
{
	char text[SCORE_TEXT_BYTES];
	double score;

	text_copy(text, sizeof(text), item->text);
	score = strtod(text, NULL);
	if (score == 0)
		score = 0; /* the node stores -0 as 0 */
	return checksum64(slice_of(&score, sizeof(score)), seed);
}

static uint64_t
digest_elements(enum value_kind kind, const struct redis_reply *reply)
{
	/* The items per element of an unordered type, or 0. */
	uint32_t group = kind == KIND_SET ? 1 : kind == KIND_HASH ? 2 : 0;
	uint64_t sum = digest_item(reply, 0);
	uint64_t digest = 0;

	for (uint32_t i = 1; i < reply->span; i++) {
		digest = kind == KIND_ZSET && i % 2 == 0
		    ? digest_score(reply + i, digest)
		    : digest_item(reply + i, digest);
		if (group == 0 || i % group != 0)
			continue;
		sum += digest;
		digest = 0;
	}
	return sum + digest;
}

static uint64_t
digest_hash_dump(const struct redis_reply *dump, bool is_held)
{
	struct buffer mutation = {0};
	uint64_t sum = 0;
	enum value_type type;
	struct error ignored;

	if (resp_dump_decode(dump->text, ELEMENT_BYTES_MAX, &type, &mutation,
		&ignored) != STATUS_OK) {
		sum = digest_item(dump, 0);
	} else if (type != VALUE_HASH) {
		/* A client has replaced the hash since its TYPE was read. */
		sum = type;
	} else {
		struct packed fields = elements_named(buffer_slice(&mutation));
		struct hash_field field;

		while (hash_field_next(&fields, &field))
			sum += checksum64(field.value,
			    checksum64(field.name,
				field_deadline_true(
				    field.deadline_ms, is_held)));
	}
	buffer_deinit(&mutation);
	return sum;
}

/* Takes the reply to XINFO GROUPS, or the groups in XINFO STREAM FULL. */
static uint64_t
digest_groups(const struct redis_reply *groups, uint64_t digest)
{
	const struct redis_reply *group = redis_reply_first(groups);

	for (uint32_t i = 0; i < groups->count; i++) {
		const struct redis_reply *pending =
		    redis_reply_find(group, "pending");
		const struct redis_reply *entry = redis_reply_first(pending);

		digest = digest_item(redis_reply_find(group, "name"), digest);
		digest = digest_item(
		    redis_reply_find(group, "last-delivered-id"), digest);
		digest = digest_item(pending, digest);
		for (uint32_t at = 0; at < pending->count; at++) {
			/* The id and the consumer come first. */
			if (entry->count >= 2)
				digest = digest_item(
				    entry + 1, digest_item(entry + 2, digest));
			entry = redis_reply_next(entry);
		}
		group = redis_reply_next(group);
	}
	return digest;
}

static uint64_t
digest_stream(const struct redis_reply *info)
{
	uint64_t digest =
	    digest_elements(KIND_STREAM, redis_reply_find(info, "entries"));

	digest =
	    digest_item(redis_reply_find(info, "last-generated-id"), digest);
	return digest_groups(redis_reply_find(info, "groups"), digest);
}

/* Servers encode the same HyperLogLog differently, and cache its count. */
static uint64_t
digest_string(const struct redis_reply *reply)
{
	if (slice_starts_with(reply->text, slice_of_string("HYLL"))) {
		struct hll hll = {0};

		if (hll_open(reply->text, &hll) == HLL_VALID)
			return checksum64(
			    slice_of(hll.registers, sizeof(hll.registers)), 0);
	}
	return digest_item(reply, 0);
}

uint64_t
value_digest(enum value_kind kind, enum value_read read,
    const struct redis_reply *reply, bool is_held)
{
	if (kind == KIND_STRING)
		return digest_string(reply);
	if (kind == KIND_JSON && reply->type == REDIS_REPLY_TEXT)
		return document_digest(reply->text);
	/* Servers have different errors for a key whose type has changed. */
	if (kind == KIND_JSON)
		return reply->type;
	if (kind == KIND_HASH && read == READ_ALL)
		return digest_hash_dump(reply, is_held);
	if (kind != KIND_STREAM || reply->type != REDIS_REPLY_ARRAY)
		return digest_elements(kind, reply);
	if (read == READ_SUMMARY)
		return digest_groups(reply, 0);
	return read == READ_ALL ? digest_stream(reply)
				: digest_elements(kind, reply);
}

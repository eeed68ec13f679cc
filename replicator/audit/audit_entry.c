#include "replicator/audit/audit_entry.h"

#include <string.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/base/limits.h"
#include "replicator/log/log_entry.h"

#define VERSION 1

#define UNIT_BYTES 8u

/* A range may begin behind the greatest key. */
#define START_BYTES_MAX (KEY_BYTES_MAX + 1u)

static size_t
padding_behind(size_t size)
{
	return (UNIT_BYTES - size % UNIT_BYTES) % UNIT_BYTES;
}

void
audit_entry_encode(const struct audit_entry *entry, struct buffer *out)
{
	static const uint8_t zeroes[UNIT_BYTES];
	const struct verdict *verdict = &entry->verdict;

	CHECK(entry->start.size <= START_BYTES_MAX);
	buffer_append_byte(out, LOG_AUDIT_MARK);
	buffer_append_byte(out, VERSION);
	buffer_append_byte(out, (uint8_t)verdict->finding);
	buffer_append_byte(out, (uint8_t)verdict->accused_count);
	u32_append(out, entry->bytes_aim);
	for (size_t i = 0; i < verdict->accused_count; i++)
		u64_append(out, verdict->accused[i]);
	sized_append(out, entry->start);
	buffer_append(
	    out, zeroes, padding_behind(sizeof(uint32_t) + entry->start.size));
}

bool
audit_entry_is(struct slice commands)
{
	return commands.size > 0 && commands.data[0] == LOG_AUDIT_MARK;
}

static bool
take_verdict(struct slice *rest, size_t count, struct verdict *out)
{
	if (count > CONFIGURATION_SERVERS_MAX ||
	    out->finding > FINDING_UNCLEAR ||
	    (count == 0) != (out->finding == FINDING_EQUAL))
		return false;
	for (size_t i = 0; i < count; i++) {
		uint64_t server;

		if (!u64_take(rest, &server) || server == 0 ||
		    verdict_accuses(out, server))
			return false;
		out->accused[out->accused_count++] = server;
	}
	return true;
}

static bool
is_padding(struct slice rest, size_t start_size)
{
	static const uint8_t zeroes[UNIT_BYTES];

	return rest.size == padding_behind(sizeof(uint32_t) + start_size) &&
	    memcmp(rest.data, zeroes, rest.size) == 0;
}

enum status
audit_entry_decode(
    struct slice bytes, struct audit_entry *out, struct error *err)
{
	struct slice head;

	*out = (struct audit_entry){0};
	if (!bytes_take(&bytes, 4, &head) || head.data[0] != LOG_AUDIT_MARK)
		return error_set(err, STATUS_CORRUPT, "not an audit entry");
	if (head.data[1] != VERSION)
		return error_set(err, STATUS_VERSION,
		    "audit entry of version %u, this program supports %u",
		    head.data[1], VERSION);
	out->verdict.finding = (enum finding)head.data[2];
	if (!u32_take(&bytes, &out->bytes_aim) || out->bytes_aim == 0 ||
	    !take_verdict(&bytes, head.data[3], &out->verdict) ||
	    !sized_take(&bytes, &out->start) ||
	    out->start.size > START_BYTES_MAX ||
	    !is_padding(bytes, out->start.size))
		return error_set(
		    err, STATUS_CORRUPT, "a malformed audit entry");
	return STATUS_OK;
}

#include "kvctl/migrate/target/deadline_pass.h"

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/engine/types/value_type.h"
#include "kvctl/migrate/target/deadline.h"
#include "kvctl/migrate/target/node_link.h"
#include "common/client/redis/redis_reply.h"
#include "common/protocols/binary/frame_reply.h"

#define SCRIPT_KEYS 500
#define CURSOR_BYTES 32

/*
 * Both scripts take the hold, one more argument, and the keys. Those are not
 * declared, because a shard would then need them in one slot. The scripts
 * return the number of finished keys, and that argument for the next call. A
 * double is exact up to 2^53. This one takes the horizon, and has the rule of
 * deadline_of().
 */
static const char key_script[] =
    "local hold, horizon = tonumber(ARGV[1]), tonumber(ARGV[2]) "
    "for i = 3, #ARGV do "
    "local now = redis.call('PEXPIRETIME', ARGV[i]) "
    "if now > 0 then "
    "local wanted = now % hold "
    "if wanted < horizon then wanted = wanted + hold end "
    "if wanted ~= now then "
    "redis.call('PEXPIREAT', ARGV[i], string.format('%.0f', wanted)) "
    "end end end "
    "return {#ARGV - 2, ARGV[2]}";

/* Takes the cursor in the first hash, and stops after about 1,000 fields. */
static const char field_script[] =
    "local hold, cursor, done, seen = tonumber(ARGV[1]), ARGV[2], 0, 0 "
    "while done < #ARGV - 2 and seen < 1000 do "
    "local key, page = ARGV[done + 3], {'0', {}} "
    "if redis.call('TYPE', key).ok == 'hash' then "
    "page = redis.call('HSCAN', key, cursor, 'COUNT', 200, 'NOVALUES') end "
    "for _, field in ipairs(page[2]) do "
    "local at = redis.call('HPEXPIRETIME', key, 'FIELDS', 1, field)[1] "
    "if at >= hold then redis.call('HPEXPIREAT', key, "
    "string.format('%.0f', at - hold), 'FIELDS', 1, field) end end "
    "cursor, seen = page[1], seen + #page[2] + 1 "
    "if cursor == '0' then done = done + 1 end end "
    "return {done, cursor}";

static bool
needs_change(const struct deadline_pass *pass, const struct frame_entry *entry,
    bool of_fields)
{
	if (of_fields)
		return entry->type == VALUE_HASH;
	return entry->ttl_ms != 0 &&
	    deadline_of(entry->ttl_ms % DEADLINE_HOLD_MS, pass->horizon_ms) !=
	    entry->ttl_ms;
}

/* Runs one of the scripts on the keys of the page that need it. */
static enum status
run_script(const struct deadline_pass *pass, const struct key_page *page,
    bool of_fields, struct error *err)
{
	struct slice words[5 + SCRIPT_KEYS] = {slice_of_string("EVAL"),
	    slice_of_string(of_fields ? field_script : key_script),
	    slice_of_string("0")};
	struct slice *keys = words + 5;
	char digits[DECIMAL_BYTES_MAX];
	char argument[CURSOR_BYTES] = "";
	const struct redis_reply *reply;
	uint64_t horizon_ms = u64_min(pass->horizon_ms, DEADLINE_HOLD_MS);
	size_t count = 0;

	(void)decimal_format(of_fields ? 0 : (int64_t)horizon_ms, argument);
	for (size_t next = 0;;) {
		for (; next < page->count && count < SCRIPT_KEYS; next++)
			if (needs_change(pass, &page->entries[next], of_fields))
				keys[count++] = page->entries[next].key;
		if (count == 0)
			return STATUS_OK;
		words[3] = slice_of(digits,
		    decimal_format(
			of_fields ? FIELD_HOLD_MS : DEADLINE_HOLD_MS, digits));
		words[4] = slice_of_string(argument);
		if (node_link_request(pass->link, page->database, words,
			count + 5, &reply, err) != STATUS_OK)
			return error_wrap(
			    err, "the node cannot update the deadlines");
		if (reply->count != 2 || (uint64_t)reply[1].integer > count)
			return error_set(err, STATUS_INVALID,
			    "the reply to EVAL is malformed");
		count -= (size_t)reply[1].integer;
		memmove(keys, keys + reply[1].integer, count * sizeof(keys[0]));
		text_copy(argument, sizeof(argument), reply[2].text);
	}
}

static enum status
correct_page(void *context, const struct key_page *page, struct error *err)
{
	const struct deadline_pass *pass = context;

	if (run_script(pass, page, false, err) != STATUS_OK ||
	    (pass->releases_fields &&
		run_script(pass, page, true, err) != STATUS_OK))
		return err->code;
	return pass->on_page != NULL ? pass->on_page(pass->context, err)
				     : STATUS_OK;
}

enum status
deadline_pass_run(struct deadline_pass *pass, struct error *err)
{
	for (unsigned i = pass->first_database; i <= pass->last_database; i++)
		if (node_link_scan(pass->link, i, &pass->range, correct_page,
			pass, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

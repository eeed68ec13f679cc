#include "frontend/migration/stream_commands.h"

#include <string.h>

#include "common/base/word.h"

/* ARGV: XNACK key group mode IDS count id... [RETRYCOUNT n] [FORCE] */
const char stream_commands_xnack[] =
    "local key, group, mode = ARGV[2], ARGV[3], ARGV[4]:upper() "
    "local fixed = mode == 'FATAL' and '9223372036854775807' "
    "local at, first, last, forces = 5 "
    "while at <= #ARGV do "
    "local word = ARGV[at]:upper() "
    "if word == 'IDS' then "
    "first, last = at + 2, at + 1 + ARGV[at + 1] at = last "
    "elseif word == 'RETRYCOUNT' then at = at + 1 fixed = ARGV[at] "
    "elseif word == 'FORCE' then forces = true "
    "else return redis.error_reply('ERR unknown option ' .. word) end "
    "at = at + 1 end "
    "for i = first, last do "
    "local id = ARGV[i]:find('-', 1, true) and ARGV[i] or ARGV[i] .. '-0' "
    "local old = redis.call('XPENDING', key, group, id, id, 1)[1] "
    "local count = fixed or not old and 0 "
    "if not count and mode == 'SILENT' and old[4] > 0 and old[4] < 2^53 then "
    "count = string.format('%.0f', old[4] - 1) end "
    "if old or forces then "
    "redis.call('XCLAIM', key, group, '', 0, id, 'TIME', 0, 'FORCE', "
    "'JUSTID', unpack(count and {'RETRYCOUNT', count} or {})) end end";

size_t
stream_commands_reduce(struct slice *words, size_t count)
{
	bool is_exact = true;
	size_t at = 2;

	/* The options end at the id of XADD, or with the command. */
	while (at < count) {
		struct slice word = words[at];
		size_t kept = 0;
		size_t dropped = 0;

		if (slice_is_word(word, "MAXLEN") ||
		    slice_is_word(word, "MINID")) {
			word = at + 1 < count ? words[at + 1] : word;
			is_exact = !slice_is_word(word, "~");
			kept = !is_exact || slice_is_word(word, "=") ? 3 : 2;
		} else if (slice_is_word(word, "NOMKSTREAM")) {
			kept = 1;
		} else if (slice_is_word(word, "KEEPREF")) {
			dropped = 1;
		} else if (slice_is_word(word, "IDMPAUTO") ||
		    (is_exact && slice_is_word(word, "LIMIT"))) {
			dropped = 2;
		} else if (slice_is_word(word, "IDMP")) {
			dropped = 3;
		}
		if (kept + dropped == 0 || at + dropped > count)
			break;
		count -= dropped;
		memmove(words + at, words + at + dropped,
		    (count - at) * sizeof(words[0]));
		at += kept;
	}
	return count;
}

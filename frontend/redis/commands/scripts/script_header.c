#include "frontend/redis/commands/scripts/script_header.h"

#include "common/base/text.h"

const char *const script_flag_names[SCRIPT_FLAG_COUNT] = {"no-writes",
    "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"};

static enum status
refuse(const char *why, struct slice word, struct error *err)
{
	return error_set(
	    err, STATUS_INVALID, "%s%.*s", why, TEXT_SHOWN(word, 64));
}

static enum status
check_flags(struct slice names, unsigned *flags, struct error *err)
{
	while (names.size > 0) {
		struct slice flag;
		size_t i = 0;

		(void)text_cut(&names, ',', &flag);
		/* A hint for Upstash's locks, in its rate limiter's scripts. */
		if (slice_equal(flag, slice_of_string("allow-key-locking")))
			continue;
		while (i < SCRIPT_FLAG_COUNT &&
		    !slice_equal(flag, slice_of_string(script_flag_names[i])))
			i++;
		if (i == SCRIPT_FLAG_COUNT)
			return refuse(
			    "Unexpected flag in script shebang: ", flag, err);
		*flags |= 1U << i;
	}
	return STATUS_OK;
}

enum status
script_header_check(struct slice text, unsigned *flags, struct error *err)
{
	struct slice line;
	struct slice word;

	*flags = 0;
	if (!slice_starts_with(text, slice_of_string("#!"))) {
		*flags = SCRIPT_FLAG_ALLOW_CROSS_SLOT;
		return STATUS_OK;
	}
	if (!text_cut(&text, '\n', &line))
		return error_set(err, STATUS_INVALID, "Invalid script shebang");
	(void)text_cut(&line, ' ', &word);
	if (!slice_equal(word, slice_of_string("#!lua")))
		return refuse(
		    "Unexpected engine in script shebang: ", word, err);
	while (line.size > 0) {
		(void)text_cut(&line, ' ', &word);
		if (word.size > 0 && !text_take(&word, "flags="))
			return refuse(
			    "Unknown lua shebang option: ", word, err);
		if (check_flags(word, flags, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

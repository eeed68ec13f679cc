#include "kvctl/backup/backup_options.h"

#include <string.h>

#include "config/value.h"
#include "kvctl/cli/arguments.h"

#define PART_BYTES_MIN ((uint64_t)64 << 10)
#define PART_BYTES_MAX ((uint64_t)1 << 30)

enum status
backup_options_retention(const struct arguments *arguments,
    struct backup_retention *out, struct error *err)
{
	const char *period = arguments->options[OPTION_KEEP_FOR];
	uint64_t period_ms = 0;

	*out = (struct backup_retention){0};
	if (arguments_number(arguments, OPTION_KEEP, &out->count, err) !=
	    STATUS_OK)
		return err->code;
	if (arguments_has(arguments, OPTION_KEEP) && out->count == 0)
		return error_set(
		    err, STATUS_INVALID, "--keep must be at least 1");
	if (period != NULL &&
	    value_parse_duration(period, &period_ms, err) != STATUS_OK)
		return error_set(err, STATUS_INVALID,
		    "--keep-for takes a duration, such as 14d, not %.60s",
		    period);
	/* Units ignore case, so a month would be taken for a minute. */
	if (period != NULL && strchr(period, 'M') != NULL)
		return error_set(err, STATUS_INVALID,
		    "--keep-for has no unit for months; use days, such as 30d");
	out->period_s = period_ms / 1000 + (period_ms % 1000 != 0);
	return STATUS_OK;
}

enum status
backup_options_part_size(
    const struct arguments *arguments, uint64_t *out, struct error *err)
{
	const char *size = arguments->options[OPTION_PART_SIZE];

	*out = 0;
	if (size != NULL &&
	    (value_parse_size(size, out, err) != STATUS_OK ||
		*out < PART_BYTES_MIN || *out > PART_BYTES_MAX))
		return error_set(err, STATUS_INVALID,
		    "--part-size takes a size from 64KiB to 1GiB, not %.60s",
		    size);
	return STATUS_OK;
}

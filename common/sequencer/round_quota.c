#include "common/sequencer/round_quota.h"

#include <string.h>

#include "common/engine/command/growth_bound.h"

void
round_quota_init(struct round_quota *quota, const char *runtime_directory)
{
	*quota = (struct round_quota){0};
	usage_reader_init(&quota->usage, runtime_directory);
}

void
round_quota_deinit(struct round_quota *quota)
{
	usage_reader_deinit(&quota->usage);
}

void
round_quota_begin(struct round_quota *quota)
{
	usage_reader_refresh(&quota->usage);
	memset(quota->added_bytes, 0, sizeof(quota->added_bytes));
}

bool
round_quota_admit(struct round_quota *quota, const struct command *last,
    const struct command *command)
{
	const struct usage_page *page = quota->usage.page;
	const struct usage_quota *published;
	unsigned number;
	uint64_t bytes;

	if (!page->databases[command->database].is_limited)
		return true;
	bytes = growth_bound_after(last, command);
	number = page->databases[command->database].quota;
	published = &page->quotas[number];
	quota->added_bytes[number] += bytes;
	return bytes == 0 ||
	    (published->state == QUOTA_OPEN &&
		quota->added_bytes[number] <= published->room_bytes);
}

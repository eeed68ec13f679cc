#include "kvctl/migrate/to_redis/write_count.h"

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "kvctl/migrate/target/key_range.h"

/* A line is like "cmdstat_xgroup|create:calls=7,usec=31,...". */
uint64_t
write_count_parse(struct slice info)
{
	uint64_t count = 0;

	while (info.size > 0) {
		struct slice line;
		struct slice name;
		struct slice command;
		struct slice digits;
		int64_t calls;

		(void)text_cut_line(&info, &line);
		if (!text_take(&line, "cmdstat_") ||
		    !text_cut(&line, ':', &name) || !text_take(&line, "calls="))
			continue;
		(void)text_cut(&name, '|', &command);
		(void)text_cut(&line, ',', &digits);
		if (command_writes_keys(command) &&
		    decimal_parse(digits, &calls) && calls > 0)
			count += (uint64_t)calls;
	}
	return count;
}

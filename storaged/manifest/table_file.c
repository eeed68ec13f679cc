#include "storaged/manifest/table_file.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/check.h"
#include "common/base/mem.h"

struct table_file *
table_file_create(
    struct table_summary *summary, enum compression compression, unsigned level)
{
	struct table_file *table = mem_new(sizeof(*table));

	table->summary = *summary;
	table->compression = compression;
	table->level = level;
	*summary = (struct table_summary){0};
	return table;
}

void
table_file_close(struct table_file *table)
{
	if (table == NULL)
		return;
	table_summary_deinit(&table->summary);
	mem_free(table);
}

struct slice
table_file_first_key(const struct table_file *table)
{
	return buffer_slice(&table->summary.first_key);
}

struct slice
table_file_last_key(const struct table_file *table)
{
	return buffer_slice(&table->summary.last_key);
}

bool
table_file_overlaps(const struct table_file *a, const struct table_file *b)
{
	return !table_summary_ends_before(
		   &a->summary, table_file_first_key(b)) &&
	    !table_summary_ends_before(&b->summary, table_file_first_key(a));
}

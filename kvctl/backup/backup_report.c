#include "kvctl/backup/backup_report.h"

#include <inttypes.h>
#include <stdio.h>

#include <jansson.h>

#include "kvctl/backup/backup_source.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"

void
backup_report_created(const struct kvctl *kvctl,
    const struct backup_source *source, const char *path, size_t tables,
    uint64_t bytes, uint64_t copied_bytes)
{
	if (kvctl->is_json)
		output_json(json_pack("{s:s, s:I, s:I, s:I, s:b}", "backup",
		    path, "tables", (json_int_t)tables, "bytes",
		    (json_int_t)bytes, "copied_bytes", (json_int_t)copied_bytes,
		    "stale", backup_source_is_stale(source)));
	else
		printf("%s: %zu tables, %" PRIu64 " bytes, %" PRIu64
		       " of them copied\n",
		    path, tables, bytes, copied_bytes);
}

void
backup_report_stale(void)
{
	kvctl_warn("this backup was made without a leader, and may lack "
		   "writes that were acknowledged before its time");
}

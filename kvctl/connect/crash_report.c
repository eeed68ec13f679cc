#include "kvctl/connect/crash_report.h"

#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/control.h"

bool
crash_report_find(const struct kvctl *kvctl, struct crash_record *out)
{
	char runtime[PATH_BYTES_MAX];
	struct error ignored;

	if (control_find_runtime(kvctl, runtime, &ignored) != STATUS_OK)
		return false;
	/* A server that abandons its start removes the runtime directory. */
	if (!crash_record_read(runtime, out))
		(void)crash_record_read(
		    control_data_directory(kvctl, runtime), out);
	return out->report[0] != '\0';
}

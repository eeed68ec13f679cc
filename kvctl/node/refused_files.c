#include "kvctl/node/refused_files.h"

#include "kvctl/cli/advice.h"
#include "kvctl/cli/field.h"

void
refused_files_add_warnings(const json_t *status, json_t *warnings)
{
	const json_t *file;
	size_t i;

	json_array_foreach(json_object_get(status, "refused_files"), i, file)
	{
		if (field_is_true(file, "fault"))
			json_array_append_new(warnings,
			    json_sprintf("%s: %s is refused (%s); repair it "
					 "before the server restarts%s%s",
				field_text(file, "setting"),
				field_text(file, "path"),
				field_text(file, "reason"),
				field_is_true(file, "needs_reload")
				    ? ", then run "
				    : "",
				field_is_true(file, "needs_reload")
				    ? ADVICE("reload")
				    : ""));
	}
}

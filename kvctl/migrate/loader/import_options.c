#include "kvctl/migrate/loader/import_options.h"

#include <string.h>

#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/target/key_range.h"

bool
import_takes_libraries(const struct kvctl *kvctl)
{
	return !kvctl_has_key_range(kvctl) &&
	    !command_names_have(kvctl->arguments->options[OPTION_SKIP],
		slice_of_string("FUNCTION"));
}

bool
import_takes_indexes(const struct kvctl *kvctl)
{
	return !kvctl_has_key_range(kvctl) &&
	    !command_names_have(kvctl->arguments->options[OPTION_SKIP],
		slice_of_string("MODULE"));
}

struct import_reader_options
import_reading(const struct import_options *options)
{
	const struct arguments *arguments = options->kvctl->arguments;

	return (struct import_reader_options){.form = options->form,
	    .csv = options->csv,
	    .encoding = options->encoding,
	    .skipped = arguments->options[OPTION_SKIP],
	    .is_partial = arguments_has(arguments, OPTION_PARTIAL),
	    .input = options->input};
}

const char *
import_shown_path(const struct import_options *options)
{
	return strcmp(options->path, "-") == 0 ? "standard input"
					       : options->path;
}

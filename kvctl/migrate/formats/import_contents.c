#include "kvctl/migrate/formats/import_contents.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "kvctl/cli/output.h"
#include "kvctl/migrate/target/key_range.h"

#define OTHER_MODULES "others"

/* Of limits.databases. */
#define DATABASES_DEFAULT 16u

void
import_contents_add_module(struct import_contents *contents, const char *name)
{
	struct import_module *module = contents->modules;
	struct import_module *last = module + IMPORT_MODULES_MAX - 1;

	while (module < last && module->keys > 0 &&
	    strcmp(module->name, name) != 0)
		module++;
	snprintf(module->name, sizeof(module->name), "%s",
	    module < last ? name : OTHER_MODULES);
	module->keys++;
}

static uint64_t
count_keys(const struct import_contents *contents, unsigned database)
{
	uint64_t count = 0;

	for (unsigned type = 0; type <= VALUE_TYPE_MAX; type++)
		count += contents->keys[database][type];
	return count;
}

static void
print_keys(const struct import_contents *contents)
{
	printf("%8s", "database");
	for (unsigned type = 0; type <= VALUE_TYPE_MAX; type++)
		if (value_type_is_visible(type))
			printf(" %10s", value_type_name(type));
	putchar('\n');
	for (unsigned database = 0; database <= DATABASE_MAX; database++) {
		if (count_keys(contents, database) == 0)
			continue;
		printf("%8u", database);
		for (unsigned type = 0; type <= VALUE_TYPE_MAX; type++)
			if (value_type_is_visible(type))
				printf(" %10" PRIu64,
				    contents->keys[database][type]);
		putchar('\n');
	}
}

void
import_contents_print_losses(const struct import_contents *contents, FILE *file)
{
	const struct import_module *module = contents->modules;
	unsigned database = DATABASE_MAX;

	if (module->keys + contents->lost_libraries + contents->module_data > 0)
		fputs("cannot be imported:\n", file);
	for (; module->keys > 0; module++)
		fprintf(file, "%10" PRIu64 " keys of the module %s\n",
		    module->keys, module->name);
	if (contents->lost_libraries > 0)
		fprintf(file,
		    "%10" PRIu64 " function libraries that are too large, or "
		    "that the source does not list\n",
		    contents->lost_libraries);
	if (contents->module_data > 0)
		fprintf(file,
		    "%10" PRIu64 " items of module data other than keys\n",
		    contents->module_data);
	if (contents->lost_indexes.count > 0) {
		fprintf(file, "%10s such as ", "");
		output_escaped_to(
		    file, slice_of_string(contents->lost_indexes.first.text));
		fputc('\n', file);
	}
	while (database >= DATABASES_DEFAULT &&
	    count_keys(contents, database) == 0)
		database--;
	if (database >= DATABASES_DEFAULT)
		fprintf(file,
		    "database %u exists only if limits.databases is at least "
		    "%u\n",
		    database, database + 1);
}

void
import_contents_print(const struct import_contents *contents)
{
	printf("RDB version %u", contents->version);
	if (contents->writer[0] != '\0') {
		fputs(", ", stdout);
		output_escaped(slice_of_string(contents->writer));
	}
	putchar('\n');
	print_keys(contents);
	if (contents->libraries > 0)
		printf(
		    "function libraries: %" PRIu64 "\n", contents->libraries);
	if (contents->indexes > 0)
		printf("search indexes: %" PRIu64 "\n", contents->indexes);
	if (contents->has_commands)
		printf("commands follow from byte %" PRIu64
		       ", so the file is an AOF\n",
		    contents->size);
	import_contents_print_losses(contents, stdout);
}

json_t *
import_contents_json(const struct import_contents *contents)
{
	json_t *keys = json_object();
	json_t *lost = json_object();
	json_t *modules = json_object();

	for (unsigned database = 0; database <= DATABASE_MAX; database++) {
		json_t *types = json_object();
		char name[8];

		for (unsigned type = 0; type <= VALUE_TYPE_MAX; type++)
			if (contents->keys[database][type] > 0)
				output_set_number(types, value_type_name(type),
				    contents->keys[database][type]);
		snprintf(name, sizeof(name), "%u", database);
		if (json_object_size(types) > 0)
			json_object_set(keys, name, types);
		json_decref(types);
	}
	for (const struct import_module *module = contents->modules;
	     module->keys > 0; module++)
		output_set_number(modules, module->name, module->keys);
	json_object_set_new(lost, "modules", modules);
	output_set_number(lost, "function_libraries", contents->lost_libraries);
	output_set_number(lost, "module_data", contents->module_data);
	return json_pack("{s:i, s:o, s:I, s:I, s:o}", "rdb_version",
	    (int)contents->version, "keys", keys, "function_libraries",
	    (json_int_t)contents->libraries, "search_indexes",
	    (json_int_t)contents->indexes, "left_out", lost);
}

enum status
import_contents_check_losses(const struct import_contents *contents,
    const char *skipped, struct error *err)
{
	bool functions = contents->lost_libraries > 0 &&
	    !command_names_have(skipped, slice_of_string("FUNCTION"));
	bool modules = contents->module_data + contents->modules[0].keys > 0 &&
	    !command_names_have(skipped, slice_of_string("MODULE"));

	if (!functions && !modules)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the node cannot store the source's %s; --skip %s%s%s accepts that "
	    "loss",
	    !modules        ? "functions"
		: functions ? "functions, module data"
			    : "module data",
	    skipped != NULL ? skipped : "", skipped != NULL ? "," : "",
	    !modules        ? "FUNCTION"
		: functions ? "FUNCTION,MODULE"
			    : "MODULE");
}

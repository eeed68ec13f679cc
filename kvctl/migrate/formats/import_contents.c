#include "kvctl/migrate/formats/import_contents.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "kvctl/cli/output.h"
#include "kvctl/migrate/target/key_range.h"

#define OTHER_TYPES "others"

/* Of limits.databases. */
#define DATABASES_DEFAULT 16u

void
import_lost_keys_add(struct import_lost_keys *keys, struct slice key)
{
	if (keys->count++ > 0 || key.size == 0)
		return;
	keys->first_size = u64_min(key.size, sizeof(keys->first));
	memcpy(keys->first, key.data, keys->first_size);
}

void
import_contents_add_skipped(
    struct import_contents *contents, const struct rdb_file *file)
{
	struct import_lost_type *type =
	    file->is_module ? contents->modules : contents->types;
	struct import_lost_type *last = type + IMPORT_TYPES_MAX - 1;

	while (type < last && type->keys.count > 0 &&
	    strcmp(type->name, file->skipped_type) != 0)
		type++;
	snprintf(type->name, sizeof(type->name), "%s",
	    type < last ? file->skipped_type : OTHER_TYPES);
	import_lost_keys_add(&type->keys, buffer_slice(&file->key));
}

/* A kind of loss, and the name with which --skip accepts it. */
struct loss {
	const char *skip_name;
	const char *text;
	uint64_t count;
};

#define LOSS_KINDS 5

static void
list_losses(const struct import_contents *contents, struct loss out[LOSS_KINDS])
{
	const struct loss losses[LOSS_KINDS] = {
	    {"FUNCTION", "functions", contents->lost_libraries},
	    {"MODULE", "module data",
		contents->module_data + contents->modules[0].keys.count},
	    {"TYPE", "keys of other types", contents->types[0].keys.count},
	    {"MEMBERTTL", "deadlines of set members",
		contents->member_deadlines.count},
	    {"FLAGS", "flags of keys", contents->flags.count},
	};

	memcpy(out, losses, sizeof(losses));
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

static void
print_lost_keys(const struct import_lost_keys *keys, const char *text,
    const char *name, FILE *file)
{
	if (keys->count == 0)
		return;
	fprintf(file, "%10" PRIu64 " %s%s, such as ", keys->count, text, name);
	output_escaped_to(file, slice_of(keys->first, keys->first_size));
	fputc('\n', file);
}

static void
print_lost_types(
    const struct import_lost_type *type, const char *text, FILE *file)
{
	for (; type->keys.count > 0; type++)
		print_lost_keys(&type->keys, text, type->name, file);
}

static void
print_remarks(const struct import_contents *contents, FILE *file)
{
	unsigned database = DATABASE_MAX;

	if (contents->cached_scripts > 0)
		fprintf(file,
		    "%" PRIu64 " cached scripts are not imported; clients "
		    "send them again after NOSCRIPT\n",
		    contents->cached_scripts);
	print_lost_keys(&contents->producers,
	    "streams forget the recent ids of XADD IDMP", "", file);
	if (contents->unknown_field[0] != '\0') {
		fputs("unknown auxiliary fields are ignored, as by Redis, such "
		      "as ",
		    file);
		output_escaped_to(
		    file, slice_of_string(contents->unknown_field));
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
import_contents_print_losses(const struct import_contents *contents, FILE *file)
{
	struct error ignored;

	if (import_contents_check_losses(contents, NULL, &ignored) != STATUS_OK)
		fputs("cannot be imported:\n", file);
	print_lost_types(contents->modules, "keys of the module ", file);
	print_lost_types(contents->types, "keys of the type ", file);
	print_lost_keys(&contents->member_deadlines,
	    "keys' deadlines of set members, which would never expire", "",
	    file);
	print_lost_keys(&contents->flags,
	    "keys' flags against eviction or for Memcached", "", file);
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
	print_remarks(contents, file);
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

static json_t *
lost_types_json(const struct import_lost_type *type)
{
	json_t *types = json_object();

	for (; type->keys.count > 0; type++)
		output_set_number(types, type->name, type->keys.count);
	return types;
}

json_t *
import_contents_json(const struct import_contents *contents)
{
	json_t *keys = json_object();
	json_t *lost = json_object();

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
	json_object_set_new(
	    lost, "modules", lost_types_json(contents->modules));
	json_object_set_new(lost, "types", lost_types_json(contents->types));
	output_set_number(
	    lost, "member_deadlines", contents->member_deadlines.count);
	output_set_number(lost, "key_flags", contents->flags.count);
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
	struct loss losses[LOSS_KINDS];
	struct buffer texts = {0};
	struct buffer names = {0};
	enum status status = STATUS_OK;

	list_losses(contents, losses);
	buffer_printf(&names, "%s", skipped != NULL ? skipped : "");
	for (const struct loss *loss = losses; loss < losses + LOSS_KINDS;
	     loss++) {
		if (loss->count == 0 ||
		    command_names_have(
			skipped, slice_of_string(loss->skip_name)))
			continue;
		buffer_printf(&texts, "%s%s",
		    buffer_size(&texts) > 0 ? ", " : "", loss->text);
		buffer_printf(&names, "%s%s",
		    buffer_size(&names) > 0 ? "," : "", loss->skip_name);
	}
	if (buffer_size(&texts) > 0)
		status = error_set(err, STATUS_INVALID,
		    "the node cannot store the source's %.*s; --skip %.*s "
		    "accepts that loss",
		    TEXT_SHOWN(buffer_slice(&texts), ERROR_TEXT_BYTES_MAX),
		    TEXT_SHOWN(buffer_slice(&names), ERROR_TEXT_BYTES_MAX));
	buffer_deinit(&texts);
	buffer_deinit(&names);
	return status;
}

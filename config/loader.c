#include "config/loader.h"

#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/nearest.h"
#include "config/config.h"
#include "config/drop_ins.h"
#include "config/source.h"

/* A longer list of a section's keys does not fit in an error. */
#define KEY_LIST_BYTES_MAX 110

struct loader {
	struct config *config; /* borrowed */
	struct source source;
	char section[SCHEMA_NAME_BYTES_MAX]; /* "" at the top level */
	size_t section_line[CONFIG_KEY_COUNT]; /* by first keys; 0: not seen */
	size_t key_line[CONFIG_KEY_COUNT]; /* 0: not seen */
};

static const char *
kind_of(const yaml_event_t *event)
{
	switch (event->type) {
	case YAML_SEQUENCE_START_EVENT:
		return "a list";
	case YAML_MAPPING_START_EVENT:
		return "a section";
	case YAML_ALIAS_EVENT:
		return "an alias";
	default:
		return "a value";
	}
}

static bool
is_null(const yaml_event_t *event)
{
	static const char *const nulls[] = {"", "~", "null", "Null", "NULL"};

	if (event->type != YAML_SCALAR_EVENT ||
	    event->data.scalar.style != YAML_PLAIN_SCALAR_STYLE)
		return false;
	for (size_t i = 0; i < sizeof(nulls) / sizeof(nulls[0]); i++) {
		if (strcmp((char *)event->data.scalar.value, nulls[i]) == 0)
			return true;
	}
	return false;
}

/* A scalar without anchor, tag or NUL in it; anything else is an error. */
static enum status
check_scalar(const struct loader *loader, const yaml_event_t *event,
    const char *what, struct error *err)
{
	const struct source *source = &loader->source;

	if (event->type != YAML_SCALAR_EVENT)
		return source_refuse(source, &event->start_mark, err,
		    "%s must be a single value, not %s", what, kind_of(event));
	if (event->data.scalar.anchor != NULL || event->data.scalar.tag != NULL)
		return source_refuse(source, &event->start_mark, err,
		    "%s has an anchor or a tag; write only the value", what);
	if (strlen((char *)event->data.scalar.value) !=
	    event->data.scalar.length)
		return source_refuse(
		    source, &event->start_mark, err, "%s has a NUL byte", what);
	return STATUS_OK;
}

/* The section whose name is nearest to `wrong`; "" when none is near. */
static void
nearest_section(const char *wrong, char out[SCHEMA_NAME_BYTES_MAX])
{
	size_t best_distance = SIZE_MAX;

	out[0] = '\0';
	for (size_t i = 0; i < CONFIG_KEY_COUNT; i++) {
		const char *known = schema_key((enum config_key)i)->path;
		size_t size = strcspn(known, ".");
		char name[SCHEMA_NAME_BYTES_MAX];
		struct nearest nearest = {.wrong = wrong};

		snprintf(name, sizeof(name), "%.*s", (int)size, known);
		if (known[size] == '.')
			nearest_offer(&nearest, name);
		if (nearest.best == NULL || nearest.distance >= best_distance)
			continue;
		best_distance = nearest.distance;
		snprintf(out, SCHEMA_NAME_BYTES_MAX, "%s", name);
	}
}

/* "http has addr, workers, idle_timeout" */
static void
list_section(const char *section, struct buffer *out)
{
	size_t size = strlen(section);
	const char *comma = "";

	buffer_printf(out, "%s has ", section);
	for (size_t i = 0; i < CONFIG_KEY_COUNT; i++) {
		const char *known = schema_key((enum config_key)i)->path;

		if (strncmp(known, section, size) != 0 || known[size] != '.')
			continue;
		buffer_printf(out, "%s%s", comma, known + size + 1);
		comma = ", ";
	}
	buffer_append_byte(out, '\0');
}

static enum status
unknown_key(const struct loader *loader, const char *path,
    const yaml_mark_t *mark, struct error *err)
{
	const char *nearest = schema_nearest_path(path);
	const char *advice = "-print-config lists all keys";
	char section[SCHEMA_NAME_BYTES_MAX];
	struct buffer list = {0};

	if (source_find_unseen(&loader->source, mark, err))
		return err->code;
	nearest_section(path, section);
	if (nearest == NULL && section[0] != '\0')
		nearest = section;
	if (nearest != NULL)
		return source_refuse(&loader->source, mark, err,
		    "unknown key \"%.60s\"; did you mean \"%s\"?", path,
		    nearest);
	if (loader->section[0] != '\0')
		list_section(loader->section, &list);
	if (buffer_size(&list) > 0 && buffer_size(&list) <= KEY_LIST_BYTES_MAX)
		advice = (char *)list.data;
	source_refuse(&loader->source, mark, err, "unknown key \"%.60s\"; %s",
	    path, advice);
	buffer_deinit(&list);
	return err->code;
}

/* The entries of a list with commas between, as a flag has them. */
static enum status
take_list(struct loader *loader, const struct schema_key *schema,
    struct buffer *text, struct error *err)
{
	for (;;) {
		yaml_event_t event;
		enum status status = source_next(&loader->source, &event, err);
		bool is_end = event.type == YAML_SEQUENCE_END_EVENT;

		if (status == STATUS_OK && !is_end)
			status =
			    check_scalar(loader, &event, schema->path, err);
		if (status == STATUS_OK && !is_end)
			buffer_printf(text, "%s%s",
			    buffer_size(text) == 0 ? "" : ",",
			    (char *)event.data.scalar.value);
		yaml_event_delete(&event);
		if (status != STATUS_OK)
			return status;
		if (!is_end)
			continue;
		if (buffer_size(text) == 0)
			buffer_printf(text, "%s", schema->fallback);
		return STATUS_OK;
	}
}

/* The value that `event` begins, as text. */
static enum status
take_value(struct loader *loader, const struct schema_key *schema,
    const yaml_event_t *event, struct buffer *text, struct error *err)
{
	if (schema->type == CONFIG_TYPE_LIST &&
	    event->type == YAML_SEQUENCE_START_EVENT)
		return take_list(loader, schema, text, err);
	if (check_scalar(loader, event, schema->path, err) != STATUS_OK)
		return err->code;
	buffer_printf(text, "%s", (char *)event->data.scalar.value);
	if (!is_null(event))
		return STATUS_OK;
	return source_refuse(&loader->source, &event->start_mark, err,
	    "%s has no value; add one, or remove the line", schema->path);
}

static enum status
load_value(struct loader *loader, enum config_key key, const yaml_mark_t *mark,
    struct error *err)
{
	const struct schema_key *schema = schema_key(key);
	char place[CONFIG_PLACE_BYTES_MAX];
	struct buffer text = {0};
	yaml_event_t event;
	enum status status;

	if (loader->key_line[key] != 0)
		return source_refuse(&loader->source, mark, err,
		    "%s is repeated; it first appears on line %zu",
		    schema->path, loader->key_line[key]);
	loader->key_line[key] = mark->line + 1;
	if (source_next(&loader->source, &event, err) != STATUS_OK)
		return err->code;
	status = take_value(loader, schema, &event, &text, err);
	if (status == STATUS_OK) {
		buffer_append_byte(&text, '\0');
		snprintf(place, sizeof(place), "%s:%zu:%zu",
		    loader->source.path, event.start_mark.line + 1,
		    event.start_mark.column + 1);
		status = config_set(loader->config, key,
		    (char *)text.data + text.start, CONFIG_FROM_FILE, place,
		    err);
	}
	buffer_deinit(&text);
	yaml_event_delete(&event);
	return status;
}

static enum status
enter_section(struct loader *loader, const char *name, enum config_key first,
    const yaml_mark_t *mark, struct error *err)
{
	yaml_event_t event;
	enum status status = STATUS_OK;

	if (loader->section_line[first] != 0)
		return source_refuse(&loader->source, mark, err,
		    "section %s is repeated; it first appears on line %zu",
		    name, loader->section_line[first]);
	loader->section_line[first] = mark->line + 1;
	snprintf(loader->section, sizeof(loader->section), "%s", name);
	if (source_next(&loader->source, &event, err) != STATUS_OK)
		return err->code;
	if (is_null(&event)) {
		/* All that it had is commented out. */
		loader->section[0] = '\0';
	} else if (event.type != YAML_MAPPING_START_EVENT ||
	    event.data.mapping_start.anchor != NULL ||
	    event.data.mapping_start.tag != NULL) {
		status = source_refuse(&loader->source, &event.start_mark, err,
		    "%s is a section: put its keys below it, indented", name);
	}
	yaml_event_delete(&event);
	return status;
}

/* One key of the mapping that the loader is in, and what belongs to it. */
static enum status
load_key(struct loader *loader, const yaml_event_t *event, struct error *err)
{
	char path[2 * SCHEMA_NAME_BYTES_MAX];
	const char *name = (char *)event->data.scalar.value;
	enum config_key key;

	if (check_scalar(loader, event, "a key", err) != STATUS_OK)
		return err->code;
	snprintf(path, sizeof(path), "%s%s%.*s", loader->section,
	    loader->section[0] == '\0' ? "" : ".", SCHEMA_NAME_BYTES_MAX - 1,
	    name);
	/* "http.addr" as one word is no key, though it is a path. */
	if (strchr(name, '.') != NULL && schema_find_path(name, &key))
		return source_refuse(&loader->source, &event->start_mark, err,
		    "\"%s\" must be written on two lines: \"%.*s:\", and below "
		    "it, indented, \"%s:\"",
		    name, (int)strcspn(name, "."), name, strchr(name, '.') + 1);
	if (schema_find_path(path, &key))
		return load_value(loader, key, &event->start_mark, err);
	if (loader->section[0] == '\0' && schema_find_section(name, &key))
		return enter_section(
		    loader, name, key, &event->start_mark, err);
	return unknown_key(loader, path, &event->start_mark, err);
}

/* From the start of the outer mapping to its end. */
static enum status
load_mapping(struct loader *loader, struct error *err)
{
	enum status status;

	for (;;) {
		yaml_event_t event;

		if (source_next(&loader->source, &event, err) != STATUS_OK)
			return err->code;
		if (event.type == YAML_MAPPING_END_EVENT) {
			bool is_outer = loader->section[0] == '\0';

			loader->section[0] = '\0';
			yaml_event_delete(&event);
			if (is_outer)
				return STATUS_OK;
			continue;
		}
		status = load_key(loader, &event, err);
		yaml_event_delete(&event);
		if (status != STATUS_OK)
			return status;
	}
}

/* What is a value as a whole may have been meant as a key with one. */
static enum status
refuse_content(
    const struct loader *loader, const yaml_event_t *event, struct error *err)
{
	if (source_find_unseen(&loader->source, &event->end_mark, err))
		return err->code;
	return source_refuse(&loader->source, &event->start_mark, err,
	    "the file must be keys with values, such as \"data_dir: ./data\", "
	    "not %s",
	    kind_of(event));
}

/* The frame around the mapping: stream, documents, content of none. */
static enum status
load_stream(struct loader *loader, struct error *err)
{
	size_t document_count = 0;
	enum status status = STATUS_OK;

	for (;;) {
		yaml_event_t event;
		bool is_end;

		if (source_next(&loader->source, &event, err) != STATUS_OK)
			return err->code;
		is_end = event.type == YAML_STREAM_END_EVENT;
		if (event.type == YAML_DOCUMENT_START_EVENT &&
		    ++document_count > 1) {
			status = source_refuse(&loader->source,
			    &event.start_mark, err,
			    "a second YAML document; a file may contain only "
			    "one");
		} else if (event.type == YAML_MAPPING_START_EVENT) {
			status = load_mapping(loader, err);
		} else if (event.type == YAML_SEQUENCE_START_EVENT ||
		    (event.type == YAML_SCALAR_EVENT && !is_null(&event))) {
			status = refuse_content(loader, &event, err);
		}
		yaml_event_delete(&event);
		if (status != STATUS_OK || is_end)
			return status;
	}
}

static enum status
load_file(void *config, const char *path, struct error *err)
{
	struct loader loader = {.config = config};
	enum status status = source_open(&loader.source, path, err);

	if (status == STATUS_OK)
		status = load_stream(&loader, err);
	source_close(&loader.source);
	return status;
}

enum status
config_load_files(struct config *config, const char *path, struct error *err)
{
	return drop_ins_list(path, load_file, config, err);
}

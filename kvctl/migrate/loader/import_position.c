#include "kvctl/migrate/loader/import_position.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/loader/import_options.h"
#include "kvctl/shard/shard_selection.h"

#define FORM \
	"kvctl import 1: %" PRIu64 " done, %" PRIu64 " %" PRIu64 " %" PRIu64
#define SCAN_FORM \
	"kvctl import 1: %" SCNu64 " done, %" SCNu64 " %" SCNu64 " %" SCNu64
#define REQUEST_LABEL "options:"

/* Keys are compared as bytes, because --escaped changes what they mean. */
static struct slice
option_value(const struct import_options *options, enum option option)
{
	const struct kvctl *kvctl = options->kvctl;

	switch (option) {
	case OPTION_PREFIX:
		return buffer_slice(&kvctl->keys.prefix);
	case OPTION_START:
		return buffer_slice(&kvctl->keys.start);
	case OPTION_END:
		return buffer_slice(&kvctl->keys.end);
	default:
		return slice_of_string(kvctl->arguments->options[option]);
	}
}

void
import_request_text(
    const struct import_options *options, char out[IMPORT_REQUEST_BYTES_MAX])
{
	static const enum option deciding[] = {OPTION_PREFIX, OPTION_START,
	    OPTION_END, OPTION_DB, OPTION_IF_ABSENT, OPTION_REPLACE,
	    OPTION_SKIP, OPTION_FORMAT, OPTION_COLUMNS, OPTION_KEY_COLUMN,
	    OPTION_VALUE_COLUMN, OPTION_AS_HASH, OPTION_COUNT};
	size_t size = 0;

	out[0] = '\0';
	for (const enum option *at = deciding; *at != OPTION_COUNT; at++)
		if (arguments_has(options->kvctl->arguments, *at))
			size += (size_t)snprintf(out + size,
			    IMPORT_REQUEST_BYTES_MAX - size, " %s=%016" PRIx64,
			    option_name(*at),
			    checksum64(option_value(options, *at), 0));
}

/* Returns the name of the first option that `other` lacks or changes. */
static struct slice
find_change(const char *request, const char *other)
{
	struct slice rest = slice_of_string(request);
	struct slice item;
	struct slice name = SLICE_EMPTY;

	while (rest.size > 0 && name.size == 0)
		if (text_cut_word(&rest, &item) &&
		    !text_has_item(slice_of_string(other), ' ', item))
			(void)text_cut(&item, '=', &name);
	return name;
}

enum status
import_request_compare(
    const char *earlier, const char *request, struct error *err)
{
	struct slice name = find_change(earlier, request);

	if (name.size == 0)
		name = find_change(request, earlier);
	return name.size == 0
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID,
		  "%.*s differs from the interrupted run; resume that with its "
		  "own options",
		  TEXT_SHOWN(name, 40));
}

void
import_position_init(
    struct import_position *position, const struct import_options *options)
{
	const char *path = options->path;
	char shard[sizeof(".shard-4294967295")] = "";
	struct stat info;

	*position = (struct import_position){
	    .started_ms = clock_wall_ms(&clock_system)};
	if (options->encoding != NULL)
		snprintf(position->encoding, sizeof(position->encoding), "%s",
		    options->encoding);
	/* The mark of a live import already binds it to its keys. */
	if (options->scope == NULL)
		import_request_text(options, position->request);
	if (strcmp(path, "-") != 0 && stat(path, &info) == 0 &&
	    S_ISREG(info.st_mode)) {
		position->size_bytes = (uint64_t)info.st_size;
		position->time_ns = (uint64_t)info.st_mtim.tv_sec * 1000000000 +
		    (uint64_t)info.st_mtim.tv_nsec;
	}
	if (options->shard != NULL)
		snprintf(
		    shard, sizeof(shard), ".shard-%u", options->shard->number);
	if (snprintf(position->path, PATH_BYTES_MAX, "%s%s.position", path,
		shard) >= PATH_BYTES_MAX)
		position->path[0] = '\0';
}

static bool
parse(FILE *file, struct import_position *out, bool *has_request)
{
	char line[sizeof(REQUEST_LABEL) + IMPORT_REQUEST_BYTES_MAX];

	if (fgets(line, sizeof(line), file) == NULL ||
	    sscanf(line, SCAN_FORM " %47[^\n]", &out->done, &out->started_ms,
		&out->size_bytes, &out->time_ns, out->encoding) < 4)
		return false;
	while (fgets(line, sizeof(line), file) != NULL) {
		struct slice rest = slice_of(line, strcspn(line, "\n"));

		if (text_take(&rest, REQUEST_LABEL)) {
			*has_request = true;
			text_copy(out->request, sizeof(out->request), rest);
		} else if (!node_identity_parse(line, &out->store)) {
			return false;
		}
	}
	return true;
}

static enum status
check_file(const struct import_position *position,
    const struct import_position *kept, const char *path, struct error *err)
{
	if (kept->size_bytes != position->size_bytes ||
	    kept->time_ns != position->time_ns)
		return error_set(err, STATUS_INVALID,
		    "%s has changed since the interrupted run; import it "
		    "without --continue",
		    path);
	if (strcasecmp(kept->encoding, position->encoding) != 0)
		return error_set(err, STATUS_INVALID,
		    "the interrupted run had %s%s; resume it likewise, or "
		    "import all entries again without --continue",
		    kept->encoding[0] != '\0' ? "--encoding " : "no --encoding",
		    kept->encoding);
	return STATUS_OK;
}

enum status
import_position_load(struct import_position *position,
    const struct import_options *options, struct error *err)
{
	FILE *file = fopen(position->path, "re");
	struct import_position kept = {0};
	bool has_request = false;
	bool is_valid;

	if (file == NULL)
		return STATUS_OK;
	is_valid = parse(file, &kept, &has_request);
	fclose(file);
	if (!is_valid)
		return error_set(err, STATUS_INVALID,
		    "%s is not a valid import position; remove it",
		    position->path);
	if (check_file(position, &kept, options->path, err) != STATUS_OK)
		return err->code;
	if (has_request &&
	    import_request_compare(kept.request, position->request, err) !=
		STATUS_OK)
		return error_wrap(err, "remove %s to import all entries again",
		    position->path);
	position->started_ms = kept.started_ms;
	position->store = kept.store;
	if (has_request || options->scope != NULL)
		position->done = kept.done;
	else if (!options->is_first_pass)
		kvctl_note("an earlier release wrote %s without the options of "
			   "its run, so all entries are written again",
		    position->path);
	return STATUS_OK;
}

void
import_position_store(const struct import_position *position)
{
	struct buffer text = {0};
	struct error ignored;

	buffer_printf(&text, FORM "%s%s\n", position->done,
	    position->started_ms, position->size_bytes, position->time_ns,
	    position->encoding[0] != '\0' ? " " : "", position->encoding);
	if (position->store.is_known)
		node_identity_format(&position->store, &text);
	buffer_printf(&text, REQUEST_LABEL "%s\n", position->request);
	if (position->path[0] != '\0')
		(void)!file_put(file_system_real(), position->path,
		    buffer_slice(&text), &ignored);
	buffer_deinit(&text);
}

void
import_position_remove(const struct import_position *position)
{
	if (position->size_bytes > 0)
		(void)unlink(position->path);
}

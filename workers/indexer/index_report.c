#include "workers/indexer/index_report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/arena.h"
#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/codec/json_text.h"
#include "common/ipc/index_status.h"
#include "common/log/log.h"
#include "common/os/file.h"
#include "common/metrics/exposition.h"
#include "common/metrics/families.h"

#define NAMED_SERIES_MAX 100
#define SUMMARY_ROWS_MAX 20
/* By then a query with the default timeout has failed. */
#define LAGGING_MS 5000
#define NS_PER_MS 1000000
/* No encoded name begins like this. */
#define OTHERS_LABEL "%others"

/* The most urgent comes first. */
enum index_state {
	STATE_STALLED,
	STATE_LAGGING,
	STATE_BUILDING,
	STATE_READY,
};

enum gauge {
	GAUGE_DOCUMENTS,
	GAUGE_FAILURES,
	GAUGE_DISK,
	GAUGE_MEMORY,
	GAUGE_LAG,
	GAUGE_BUILDING,
	GAUGE_STALLED,
	GAUGE_UNWRITABLE,
	GAUGE_COUNT,
};

struct row {
	const struct index_figures *figures;
	const char *name; /* printable */
	const char *error; /* likewise, or NULL; also that of `unwritten` */
	enum index_state state;
};

static const char *const state_names[] = {
    "stalled", "lagging", "building", "ready"};

static const enum family gauges[GAUGE_COUNT] = {
    [GAUGE_DOCUMENTS] = FAMILY_INDEX_DOCUMENTS,
    [GAUGE_FAILURES] = FAMILY_INDEX_FAILED,
    [GAUGE_DISK] = FAMILY_INDEX_DISK,
    [GAUGE_MEMORY] = FAMILY_INDEX_MEMORY,
    [GAUGE_LAG] = FAMILY_INDEX_LAG,
    [GAUGE_BUILDING] = FAMILY_INDEX_BUILDING,
    [GAUGE_STALLED] = FAMILY_INDEX_STALLED,
    [GAUGE_UNWRITABLE] = FAMILY_INDEX_UNWRITABLE,
};

static enum index_state
find_state(const struct index_figures *figures)
{
	if (figures->error != NULL)
		return STATE_STALLED;
	if (figures->is_reconciling)
		return STATE_BUILDING;
	return figures->lag_ms >= LAGGING_MS ? STATE_LAGGING : STATE_READY;
}

static int
compare_rows(const void *left, const void *right)
{
	const struct row *first = left;
	const struct row *second = right;
	const struct index_figures *a = first->figures;
	const struct index_figures *b = second->figures;

	if (first->state != second->state)
		return first->state < second->state ? -1 : 1;
	if ((a->failures > 0) != (b->failures > 0))
		return a->failures > 0 ? -1 : 1;
	if (a->documents != b->documents)
		return a->documents > b->documents ? -1 : 1;
	if (a->database != b->database)
		return a->database < b->database ? -1 : 1;
	return slice_compare(a->name, b->name);
}

static void
append_list(struct buffer *out, const struct row *rows, size_t count)
{
	buffer_append_byte(out, '[');
	for (size_t i = 0; i < count; i++) {
		const struct index_figures *figures = rows[i].figures;

		buffer_printf(out, "%s{\"name\":", i > 0 ? "," : "");
		json_text_append(out, slice_of_string(rows[i].name));
		buffer_printf(out,
		    ",\"db\":%u,\"state\":\"%s\",\"documents\":%" PRIu64
		    ",\"failures\":%" PRIu64 ",\"segments\":%" PRIu64
		    ",\"disk_bytes\":%" PRIu64 ",\"memory_bytes\":%" PRIu64
		    ",\"lag_ms\":%" PRIu64,
		    figures->database, state_names[rows[i].state],
		    figures->documents, figures->failures, figures->segments,
		    figures->disk_bytes, figures->memory_bytes,
		    figures->lag_ms);
		if (rows[i].error != NULL)
			json_member_text(out, "note", rows[i].error);
		else if (figures->is_reconciling)
			buffer_printf(out, ",\"note\":\"%d %% done\"",
			    (int)(100 * figures->progress));
		buffer_append_byte(out, '}');
	}
	buffer_append_byte(out, ']');
}

static void
append_summary(struct buffer *out, const struct row *rows, size_t count)
{
	buffer_printf(out, "{\"count\":%zu,\"first\":", count);
	append_list(out, rows, u64_min(count, SUMMARY_ROWS_MAX));
	buffer_append_byte(out, '}');
}

/* Such an index answers until its unwritten segments fill the memory. */
static void
append_unwritten(struct buffer *out, const struct row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (rows[i].figures->unwritten != NULL) {
			buffer_printf(out, "index files cannot be written: %s",
			    rows[i].error);
			return;
		}
}

static void
append_problem(struct buffer *out, const struct row *rows, size_t count)
{
	const struct row *first = NULL;
	size_t affected = 0;

	for (size_t i = 0; i < count; i++) {
		const struct index_figures *figures = rows[i].figures;

		if (figures->error == NULL && figures->lag_ms < LAGGING_MS)
			continue;
		if (affected++ == 0)
			first = &rows[i];
	}
	if (first == NULL) {
		append_unwritten(out, rows, count);
		return;
	}
	buffer_printf(
	    out, "%zu of %zu indexes cannot answer: ", affected, count);
	if (first->state == STATE_STALLED)
		buffer_printf(out, "%s", first->error);
	else
		buffer_printf(out, "%s for %" PRIu64 " s",
		    state_names[first->state], first->figures->lag_ms / 1000);
}

/* Several indexes have the sum of their values, or their greatest lag. */
static void
append_sample(struct buffer *out, enum gauge gauge,
    const char *const labels[FAMILY_LABELS_MAX], const struct row *rows,
    size_t count)
{
	uint64_t value = 0;

	for (size_t i = 0; i < count; i++) {
		const struct index_figures *figures = rows[i].figures;
		const uint64_t values[GAUGE_COUNT] = {figures->documents,
		    figures->failures, figures->disk_bytes,
		    figures->memory_bytes, figures->lag_ms * NS_PER_MS,
		    figures->is_reconciling, figures->error != NULL,
		    figures->unwritten != NULL};

		value = gauge == GAUGE_LAG ? u64_max(value, values[gauge])
					   : value + values[gauge];
	}
	family_sample(out, gauges[gauge], labels, value);
}

static void
append_metrics(struct buffer *out, const struct row *rows, size_t count)
{
	size_t named = u64_min(count, NAMED_SERIES_MAX);

	family_append(out, FAMILY_INDEXES, count);
	for (enum gauge gauge = 0; gauge < GAUGE_COUNT; gauge++) {
		family_begin(out, gauges[gauge]);
		for (size_t i = 0; i < named; i++) {
			char database[sizeof("4294967295")];

			snprintf(database, sizeof(database), "%u",
			    rows[i].figures->database);
			append_sample(out, gauge,
			    FAMILY_LABELS(database, rows[i].name), &rows[i], 1);
		}
		if (count > named)
			append_sample(out, gauge,
			    FAMILY_LABELS(NULL, OTHERS_LABEL), rows + named,
			    count - named);
	}
}

static enum status
write_files(const char *runtime_directory, const struct row *rows, size_t count,
    struct error *err)
{
	/* The list comes last, because its age counts for all. */
	static const struct {
		const char *name;
		void (*append)(struct buffer *, const struct row *, size_t);
	} files[] = {
	    {INDEX_STATUS_PROBLEM, append_problem},
	    {INDEX_STATUS_METRICS, append_metrics},
	    {INDEX_STATUS_SUMMARY, append_summary},
	    {INDEX_STATUS_LIST, append_list},
	};

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		char path[PATH_BYTES_MAX];
		struct buffer text = {0};
		enum status status;

		files[i].append(&text, rows, count);
		path_join(path, runtime_directory, files[i].name);
		status = file_put(
		    file_system_real(), path, buffer_slice(&text), err);
		buffer_deinit(&text);
		if (status != STATUS_OK)
			return status;
	}
	return STATUS_OK;
}

/* Logs only the first of a series of failures, which finds the list. */
static void
withdraw_reports(const char *runtime_directory, struct error *cause)
{
	char path[PATH_BYTES_MAX];

	path_join(path, runtime_directory, INDEX_STATUS_LIST);
	if (path_exists(path))
		log_event(LOG_WARN, "index_report_failed", "reason=\"%s\"",
		    cause->text);
	(void)!path_remove(file_system_real(), path, cause);
}

static const char *
encode_error(const struct index_figures *figures, struct arena *memory)
{
	const char *text =
	    figures->error != NULL ? figures->error : figures->unwritten;

	return text != NULL
	    ? exposition_encode_name(slice_of_string(text), memory)
	    : NULL;
}

void
index_report_publish(const char *runtime_directory,
    const struct index_figures *figures, size_t count)
{
	struct row *rows = mem_new_array(count + 1, sizeof(*rows));
	struct arena names = {0};
	struct error err;

	for (size_t i = 0; i < count; i++)
		rows[i] = (struct row){.figures = &figures[i],
		    .name = exposition_encode_name(figures[i].name, &names),
		    .error = encode_error(&figures[i], &names),
		    .state = find_state(&figures[i])};
	qsort(rows, count, sizeof(*rows), compare_rows);
	if (write_files(runtime_directory, rows, count, &err) != STATUS_OK)
		withdraw_reports(runtime_directory, &err);
	arena_deinit(&names);
	mem_free(rows);
}

void
index_report_begin(const char *runtime_directory)
{
	char path[PATH_BYTES_MAX];

	path_join(path, runtime_directory, INDEX_STATUS_LIST);
	if (!path_exists(path))
		index_report_publish(runtime_directory, NULL, 0);
}

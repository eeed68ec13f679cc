#include "frontend/core/eviction/quota_keys.h"

#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_sample.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/quota/key_size.h"
#include "frontend/core/eviction/lasting_run.h"
#include "common/engine/reader/key_reader.h"

#define STEPS_MAX 65536u

/* Each of them also inspects a few dozen keys. */
#define SKIPS_MAX 512u

struct visit {
	const struct quota_keys *keys;
	const struct quota_visitor *visitor;
	struct key_spaces spaces;
	unsigned database; /* of the current entry */
	struct quota_draws *draws; /* NULL in a walk */
	struct lasting_run *run; /* NULL unless lasting keys are skipped */
	bool is_stopped;
};

static bool
visit_entry(void *context, const struct entry *entry)
{
	struct visit *visit = context;
	struct quota_key key = {.database = visit->database,
	    .name =
		key_space_strip(&visit->spaces, visit->database, entry->key),
	    .sequence = entry->sequence,
	    .deadline_ms = entry->deadline_ms};

	key.bytes = key_size(key.name, entry->type, entry->value);
	if (visit->draws != NULL) {
		visit->draws->keys++;
		visit->draws->bytes += key.bytes;
	}
	if (key.deadline_ms == 0 && visit->keys->needs_deadline)
		return visit->run == NULL ||
		    lasting_run_add(visit->run, key.name);
	if (visit->run != NULL)
		lasting_run_end(visit->run);
	visit->is_stopped =
	    !visit->visitor->on_key(visit->visitor->context, &key);
	return !visit->is_stopped;
}

/* Returns true if the cursor has left its database. */
static bool
scan_database(struct visit *visit, struct quota_cursor *cursor)
{
	struct key_reader *reader = visit->keys->reader;
	const struct key_range rest = {.start = buffer_slice(&cursor->key)};
	struct view_scan *scan = NULL;
	struct error ignored;
	bool is_end = true;

	visit->database = cursor->database;
	if (key_reader_scan(reader, cursor->database, &rest, &scan, &ignored) !=
		STATUS_OK ||
	    view_scan_visit(scan, STEPS_MAX, visit_entry, visit, &is_end,
		&ignored) != STATUS_OK)
		is_end = true;
	buffer_clear(&cursor->key, SIZE_MAX);
	if (!is_end)
		buffer_append_slice(&cursor->key,
		    key_reader_strip(
			reader, cursor->database, view_scan_resume_key(scan)));
	view_scan_close(scan);
	return is_end;
}

/* As scan_database(), but skips the known ranges of lasting keys. */
static bool
walk_database(struct visit *visit, struct quota_cursor *cursor)
{
	const struct quota_keys *keys = visit->keys;
	struct lasting_run run;
	bool is_end = false;

	if (keys->lasting == NULL)
		return scan_database(visit, cursor);
	lasting_run_init(&run, keys->lasting, keys->key_count, cursor->database,
	    buffer_slice(&cursor->key));
	visit->run = &run;
	(void)lasting_run_skip(&run, &cursor->key);
	for (unsigned i = 0; i < SKIPS_MAX; i++) {
		is_end = scan_database(visit, cursor);
		if (is_end || !lasting_run_skip(&run, &cursor->key))
			break;
	}
	visit->run = NULL;
	lasting_run_deinit(&run);
	return is_end;
}

bool
quota_keys_walk(const struct quota_keys *keys, struct quota_cursor *cursor,
    const struct quota_visitor *visitor)
{
	struct visit visit = {.keys = keys,
	    .visitor = visitor,
	    .spaces = view_reader_spaces(keys->reader->view)};

	for (; cursor->database < SHARED_LIMIT; cursor->database++) {
		if (!keys->has_database[cursor->database])
			buffer_clear(&cursor->key, SIZE_MAX);
		else if (visit.is_stopped || !walk_database(&visit, cursor))
			return false;
	}
	cursor->database = 0;
	return true;
}

static bool
visit_drawn_entry(void *context, const struct entry *entry)
{
	struct visit *visit = context;
	int database = key_space_database(&visit->spaces, entry->key);

	if (database < 0 || database >= (int)SHARED_LIMIT ||
	    !visit->keys->has_database[database])
		return true;
	visit->database = (unsigned)database;
	return visit_entry(visit, entry);
}

/* Finds the stored keys from the quota's first database to its last. */
static bool
find_span(
    const struct visit *visit, struct arena *memory, struct key_range *out)
{
	const struct key_range all = {0};
	struct key_range range;
	bool has_any = false;

	for (unsigned i = 0; i < SHARED_LIMIT; i++) {
		if (!visit->keys->has_database[i] ||
		    !key_space_range(&visit->spaces, i, &all, memory, &range))
			continue;
		if (!has_any)
			out->start = range.start;
		out->end = range.end;
		has_any = true;
	}
	return has_any;
}

void
quota_keys_draw(const struct quota_keys *keys, unsigned count,
    struct quota_draws *draws, const struct quota_visitor *visitor)
{
	struct visit visit = {.keys = keys,
	    .visitor = visitor,
	    .spaces = view_reader_spaces(keys->reader->view),
	    .draws = draws};
	const struct view_sample_visitor on_hit = {visit_drawn_entry, &visit};
	struct key_estimate estimate = {.drawn = draws->serial};
	struct arena memory = {0};
	struct key_range span = {0};

	if (find_span(&visit, &memory, &span))
		view_reader_sample(keys->reader->view, span.start, span.end,
		    count, &estimate, &on_hit);
	draws->serial = estimate.drawn;
	arena_deinit(&memory);
}

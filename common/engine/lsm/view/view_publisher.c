#include "common/engine/lsm/view/view_publisher.h"

#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/lsm/view/control.h"
#include "common/engine/lsm/view/memtable_place.h"
#include "common/engine/lsm/view/view_description.h"
#include "common/engine/lsm/view/view_path.h"
#include "common/os/file.h"
#include "common/store/store_files.h"

struct view_publisher {
	struct file_system *fs; /* borrowed */
	char *runtime;
	unsigned shard;
	struct control *control;
	uint64_t memtable_number_max; /* at the opening */
	bool has_published; /* in this incarnation */
	struct file *next; /* the next view's, empty so far; NULL: none yet */
	uint64_t next_number;
	uint64_t next_bytes; /* that it holds the space for */
};

/* What is held beyond what is asked for: the one after it may be larger. */
#define NEXT_SLACK_BYTES 8192

static bool is_found(const struct view_publisher *publisher);
static enum status
take_over(struct view_publisher *publisher, struct error *err);
static enum status
on_name_found(void *context, const char *name, struct error *err);
static enum status
on_name_swept(void *context, const char *name, struct error *err);
static enum status
hold_next(struct view_publisher *publisher, uint64_t bytes, struct error *err);
static void drop_next(struct view_publisher *publisher);
static enum status write_view(struct view_publisher *publisher,
    const struct view_description *description, struct error *err);

enum status
view_publisher_open(struct file_system *fs, const char *runtime, unsigned shard,
    const uint8_t *store_id, struct view_publisher **out, struct error *err)
{
	struct view_publisher *publisher = mem_new(sizeof(*publisher));
	char path[PATH_BYTES_MAX];

	*out = NULL;
	publisher->fs = fs;
	publisher->runtime = mem_dup_string(runtime);
	publisher->shard = shard;
	path_join(path, runtime, VIEW_CONTROL_NAME);
	if (control_create(fs, path, shard, store_id, &publisher->control,
		err) != STATUS_OK ||
	    take_over(publisher, err) != STATUS_OK)
		goto fail;
	*out = publisher;
	return STATUS_OK;
fail:
	view_publisher_close(publisher);
	return err->code;
}

void
view_publisher_close(struct view_publisher *publisher)
{
	if (publisher == NULL)
		return;
	drop_next(publisher);
	if (publisher->control != NULL && !is_found(publisher))
		control_retire(publisher->control);
	control_close(publisher->control);
	mem_free(publisher->runtime);
	mem_free(publisher);
}

struct control *
view_publisher_control(struct view_publisher *publisher)
{
	return publisher->control;
}

uint64_t
view_publisher_memtable_number_max(const struct view_publisher *publisher)
{
	return publisher->memtable_number_max;
}

enum status
view_publisher_reserve(struct view_publisher *publisher, size_t memtable_count,
    size_t table_count, struct error *err)
{
	if (hold_next(publisher,
		view_description_size(memtable_count, table_count),
		err) != STATUS_OK)
		return error_wrap(err, "no space for the next view");
	return STATUS_OK;
}

enum status
view_publisher_publish(struct view_publisher *publisher,
    struct view_description *description, struct error *err)
{
	struct control_state state;
	char path[PATH_BYTES_MAX];
	struct error ignored;

	if (!is_found(publisher))
		return error_set(err, STATUS_UNAVAILABLE,
		    "publish view: %s was removed while it was in use",
		    publisher->runtime);
	control_load(publisher->control, &state);
	description->number = state.view_number + 1;
	description->shard = publisher->shard;
	description->incarnation = state.incarnation;
	memcpy(description->store_id, control_store_id(publisher->control),
	    VIEW_STORE_ID_BYTES);
	if (write_view(publisher, description, err) != STATUS_OK)
		return error_wrap(err, "publish view");
	control_publish_view(publisher->control, description->number);
	publisher->has_published = true;
	/*
	 * A reader that is about to open the old file finds out and loads the
	 * control block again. One that cannot be removed costs a page until
	 * the next incarnation sweeps.
	 */
	store_file_path(
	    path, publisher->runtime, STORE_VIEW, state.view_number);
	(void)!path_remove(publisher->fs, path, &ignored);
	/* While there is the space of that one, before others take it. */
	(void)!view_publisher_reserve(publisher, description->memtable_count,
	    description->table_count, &ignored);
	return STATUS_OK;
}

void
view_publisher_publish_sequence(struct view_publisher *publisher,
    uint64_t sequence, uint64_t store_clock_ms)
{
	/* The view of another incarnation need not hold our sequences. */
	CHECK(publisher->has_published);
	control_publish_sequence(publisher->control, sequence, store_clock_ms);
}

enum status
view_publisher_sweep(struct view_publisher *publisher, struct error *err)
{
	CHECK(publisher->has_published);
	return directory_list(
	    publisher->runtime, on_name_swept, publisher, err);
}

/* Whether readers would find what is published now. */
static bool
is_found(const struct view_publisher *publisher)
{
	char path[PATH_BYTES_MAX];

	path_join(path, publisher->runtime, VIEW_CONTROL_NAME);
	return control_is_at(publisher->control, path);
}

struct takeover {
	struct view_publisher *publisher;
	struct view_description shown; /* to readers at present */
	bool keeps_all; /* what they see is not known */
};

/*
 * Notes which memtables there are. Those that no reader was shown, of starts
 * that failed or were cut short, go at once: others like them would follow
 * until the folder is full.
 */
static enum status
take_over(struct view_publisher *publisher, struct error *err)
{
	struct takeover takeover = {.publisher = publisher};
	struct control_state state;
	struct error ignored;
	enum status status;

	control_load(publisher->control, &state);
	takeover.keeps_all = state.view_number != 0 &&
	    view_description_load(publisher->runtime, state.view_number,
		publisher->shard, control_store_id(publisher->control),
		&takeover.shown, &ignored) != STATUS_OK;
	status =
	    directory_list(publisher->runtime, on_name_found, &takeover, err);
	view_description_deinit(&takeover.shown);
	return status;
}

static bool
is_shown(const struct view_description *shown, uint64_t memtable)
{
	for (size_t i = 0; i < shown->memtable_count; i++) {
		if (shown->memtables[i] == memtable)
			return true;
	}
	return false;
}

static enum status
on_name_found(void *context, const char *name, struct error *err)
{
	const struct takeover *takeover = context;
	struct view_publisher *publisher = takeover->publisher;
	char path[PATH_BYTES_MAX];
	uint64_t number;

	if (!store_file_is(name, STORE_MEMTABLE, &number))
		return STATUS_OK;
	if (number > publisher->memtable_number_max)
		publisher->memtable_number_max = number;
	if (takeover->keeps_all || is_shown(&takeover->shown, number))
		return STATUS_OK;
	path_join(path, publisher->runtime, name);
	return memtable_place_remove(publisher->fs, path, err);
}

static enum status
on_name_swept(void *context, const char *name, struct error *err)
{
	struct view_publisher *publisher = context;
	struct control_state state;
	char path[PATH_BYTES_MAX];
	uint64_t number;

	control_load(publisher->control, &state);
	if (store_file_is(name, STORE_VIEW, &number)) {
		if (number == state.view_number ||
		    (publisher->next != NULL &&
			number == publisher->next_number))
			return STATUS_OK;
	} else if (!store_file_is(name, STORE_MEMTABLE, &number) ||
	    number > publisher->memtable_number_max) {
		return STATUS_OK;
	}
	path_join(path, publisher->runtime, name);
	return memtable_place_remove(publisher->fs, path, err);
}

/* Sees to it that the next view's file exists and has so much space. */
static enum status
hold_next(struct view_publisher *publisher, uint64_t bytes, struct error *err)
{
	struct control_state state;
	char path[PATH_BYTES_MAX];

	if (publisher->next != NULL && publisher->next_bytes >= bytes)
		return STATUS_OK;
	bytes += bytes / 4 + NEXT_SLACK_BYTES;
	if (publisher->next == NULL) {
		control_load(publisher->control, &state);
		publisher->next_number = state.view_number + 1;
		publisher->next_bytes = 0;
		store_file_path(path, publisher->runtime, STORE_VIEW,
		    state.view_number + 1);
		if (file_create(publisher->fs, path, &publisher->next, err) !=
		    STATUS_OK)
			return err->code;
	}
	if (file_reserve(publisher->next, bytes, err) != STATUS_OK) {
		/* What it held before, it still holds. */
		if (publisher->next_bytes == 0)
			drop_next(publisher);
		return err->code;
	}
	publisher->next_bytes = bytes;
	return STATUS_OK;
}

/* Nobody knows of that file yet. */
static void
drop_next(struct view_publisher *publisher)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;

	if (publisher->next == NULL)
		return;
	file_close(publisher->next);
	publisher->next = NULL;
	store_file_path(
	    path, publisher->runtime, STORE_VIEW, publisher->next_number);
	(void)!path_remove(publisher->fs, path, &ignored);
}

/*
 * Nobody opens the file before its number is stored, so it needs no passing
 * name, and one that a crash left half written is simply written again.
 */
static enum status
write_view(struct view_publisher *publisher,
    const struct view_description *description, struct error *err)
{
	struct buffer bytes = {0};
	enum status status;

	view_description_encode(description, &bytes);
	status = hold_next(publisher, buffer_slice(&bytes).size, err);
	if (status == STATUS_OK) {
		CHECK(publisher->next_number == description->number);
		status = file_write_at(
		    publisher->next, 0, buffer_slice(&bytes), err);
	}
	if (status == STATUS_OK) {
		file_close(publisher->next);
		publisher->next = NULL;
	} else {
		drop_next(publisher);
	}
	buffer_deinit(&bytes);
	return status;
}

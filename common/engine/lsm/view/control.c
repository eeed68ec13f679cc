/*
 * The block is a mapped file of atomic words, which `storaged` stores and
 * readers load. control_create() adopts a valid block that is already there.
 * Otherwise it puts a fresh one in its place, and retires the old one so that
 * its readers open the name again.
 */
#include "common/engine/lsm/view/control.h"

#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/command/stamp.h"
#include "common/engine/lsm/view/control_format.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/file_lock.h"
#include "common/os/path.h"

struct control {
	struct control_block *block; /* mapped; read-only for readers */
	struct file *file; /* kept open to be told from another at its path */
};

static void header_encode(uint8_t *header, unsigned shard, const uint8_t *id);
static enum status header_check(
    const uint8_t *header, const char *path, unsigned shard, struct error *err);
static enum status map_block(
    struct control *control, bool writable, unsigned shard, struct error *err);
static enum status
adopt(struct file_system *fs, const char *path, unsigned shard,
    const uint8_t *store_id, struct control *control, struct error *err);
static void retire_at(struct file_system *fs, const char *path);
static enum status put_fresh(struct file_system *fs, const char *path,
    unsigned shard, const uint8_t *store_id, struct error *err);
static struct control_time *
find_entry(struct control_block *block, uint64_t writer);

enum status
control_create(struct file_system *fs, const char *path, unsigned shard,
    const uint8_t *store_id, struct control **out, struct error *err)
{
	struct control *control = mem_new(sizeof(*control));
	enum status status;

	*out = NULL;
	status = adopt(fs, path, shard, store_id, control, err);
	if (status == STATUS_NOT_FOUND || status == STATUS_CORRUPT ||
	    status == STATUS_VERSION) {
		retire_at(fs, path);
		if (put_fresh(fs, path, shard, store_id, err) != STATUS_OK)
			goto fail;
		status = adopt(fs, path, shard, store_id, control, err);
	}
	if (status != STATUS_OK)
		goto fail;
	control_set_write_state(control, CONTROL_WRITES_DOWN, 0);
	atomic_fetch_add_explicit(
	    &control->block->incarnation, 1, memory_order_release);
	*out = control;
	return STATUS_OK;
fail:
	control_close(control);
	return error_wrap(err, "control block");
}

enum status
control_open(
    const char *path, unsigned shard, struct control **out, struct error *err)
{
	struct control *control = mem_new(sizeof(*control));

	*out = NULL;
	if (file_open(file_system_real(), path, &control->file, err) !=
		STATUS_OK ||
	    map_block(control, false, shard, err) != STATUS_OK)
		goto fail;
	*out = control;
	return STATUS_OK;
fail:
	control_close(control);
	return error_wrap(err, "control block");
}

void
control_close(struct control *control)
{
	if (control == NULL)
		return;
	file_unmap(control->block, CONTROL_BYTES);
	file_close(control->file);
	mem_free(control);
}

bool
control_is_at(const struct control *control, const char *path)
{
	return path_leads_to(path, file_descriptor(control->file));
}

void
control_retire(struct control *control)
{
	atomic_fetch_or_explicit(&control->block->view_number, CONTROL_RETIRED,
	    memory_order_release);
}

const uint8_t *
control_store_id(const struct control *control)
{
	return control->block->header + CONTROL_STORE_ID_OFFSET;
}

void
control_load(const struct control *control, struct control_state *out)
{
	const struct control_block *block = control->block;
	uint64_t word;

	/* It is stored after its sequence: so that is loaded after it. */
	out->applied_index =
	    atomic_load_explicit(&block->applied_index, memory_order_acquire);
	/*
	 * A later clock than the sequence's could take a key for expired that
	 * was made to live on in between, and was never absent.
	 */
	out->store_clock_ms =
	    atomic_load_explicit(&block->store_clock_ms, memory_order_acquire);
	out->published_sequence = atomic_load_explicit(
	    &block->published_sequence, memory_order_acquire);
	out->spaces =
	    atomic_load_explicit(&block->spaces, memory_order_acquire);
	out->shards_sequence =
	    atomic_load_explicit(&block->shards_sequence, memory_order_acquire);
	out->fences_sequence =
	    atomic_load_explicit(&block->fences_sequence, memory_order_acquire);
	out->view_number =
	    atomic_load_explicit(&block->view_number, memory_order_acquire);
	out->incarnation =
	    atomic_load_explicit(&block->incarnation, memory_order_acquire);
	out->clock_offset_ms =
	    atomic_load_explicit(&block->clock_offset_ms, memory_order_relaxed);
	word = atomic_load_explicit(&block->write_state, memory_order_acquire);
	/* A word of nobody's making means that writes cannot be trusted. */
	out->write_state = word >> 32 <= CONTROL_WRITES_DELETES_ONLY
	    ? (enum control_write_state)(word >> 32)
	    : CONTROL_WRITES_DOWN;
	out->write_delay_us = (uint32_t)word;
}

uint64_t
control_published_sequence(const struct control *control)
{
	return atomic_load_explicit(
	    &control->block->published_sequence, memory_order_acquire);
}

uint64_t
control_now_ms(const struct control_state *state, const struct clock *clock)
{
	uint64_t estimate_ms =
	    clock_monotonic_ms(clock) + (uint64_t)state->clock_offset_ms;
	uint64_t node_ms = stamp_predict(estimate_ms, clock_wall_ms(clock));

	return node_ms > state->store_clock_ms ? node_ms
					       : state->store_clock_ms;
}

uint64_t
control_idle_ms(const struct control_state *state, const struct clock *clock)
{
	uint64_t idle_ms =
	    clock_monotonic_ms(clock) + (uint64_t)state->clock_offset_ms;

	return idle_ms < CONTROL_IDLE_MS_MAX ? idle_ms : CONTROL_IDLE_MS_MAX;
}

void
control_publish_view(struct control *control, uint64_t view_number)
{
	struct control_state state;

	control_load(control, &state);
	CHECK(view_number > state.view_number);
	atomic_store_explicit(
	    &control->block->view_number, view_number, memory_order_release);
}

void
control_publish_sequence(
    struct control *control, uint64_t sequence, uint64_t store_clock_ms)
{
	struct control_state state;

	control_load(control, &state);
	CHECK(sequence >= state.published_sequence);
	/*
	 * The clock goes first: who is told that the batch was applied, and
	 * then reads, judges expiry by no earlier clock than that did.
	 */
	atomic_store_explicit(&control->block->store_clock_ms, store_clock_ms,
	    memory_order_release);
	atomic_store_explicit(&control->block->published_sequence, sequence,
	    memory_order_release);
}

void
control_publish_index(struct control *control, uint64_t index)
{
	struct control_state state;

	control_load(control, &state);
	CHECK(index >= state.applied_index);
	atomic_store_explicit(
	    &control->block->applied_index, index, memory_order_release);
}

void
control_publish_spaces(struct control *control, uint64_t spaces)
{
	atomic_store_explicit(
	    &control->block->spaces, spaces, memory_order_release);
}

void
control_publish_shards(struct control *control, uint64_t sequence)
{
	atomic_store_explicit(
	    &control->block->shards_sequence, sequence, memory_order_release);
}

void
control_publish_fences(struct control *control, uint64_t sequence)
{
	atomic_store_explicit(
	    &control->block->fences_sequence, sequence, memory_order_release);
}

void
control_set_clock_offset(struct control *control, int64_t offset_ms)
{
	atomic_store_explicit(
	    &control->block->clock_offset_ms, offset_ms, memory_order_relaxed);
}

void
control_set_write_state(
    struct control *control, enum control_write_state state, uint32_t delay_us)
{
	CHECK(state == CONTROL_WRITES_DELAYED || delay_us == 0);
	atomic_store_explicit(&control->block->write_state,
	    (uint64_t)state << 32 | delay_us, memory_order_release);
}

void
control_load_status(const struct control *control, struct control_status *out)
{
	const struct control_block *block = control->block;
	uint64_t space = atomic_load(&block->space);
	struct control_state state;

	control_load(control, &state);
	out->write_state = state.write_state;
	out->fences_sequence = state.fences_sequence;
	out->space.state =
	    space <= SPACE_HARD ? (enum space_state)space : SPACE_HARD;
	out->space.drain_bytes = atomic_load(&block->drain_bytes);
	out->space.drain_reserve_bytes =
	    atomic_load(&block->drain_reserve_bytes);
	out->space.collect_bytes = atomic_load(&block->collect_bytes);
	out->space.is_for_compaction =
	    atomic_load(&block->is_space_for_compaction) != 0;
	/* The time first: what is held for its sake was stored before it. */
	out->expiry.expired_ms = atomic_load(&block->expired_ms);
	out->expiry.held_sequence = atomic_load(&block->held_sequence);
	out->expiry.held_ms = atomic_load(&block->held_ms);
	out->features = (uint32_t)atomic_load(&block->features);
}

void
control_set_space(struct control *control, struct space_room room)
{
	atomic_store(&control->block->space, room.state);
	atomic_store(&control->block->drain_bytes, room.drain_bytes);
	atomic_store(
	    &control->block->drain_reserve_bytes, room.drain_reserve_bytes);
	atomic_store(&control->block->collect_bytes, room.collect_bytes);
	atomic_store(
	    &control->block->is_space_for_compaction, room.is_for_compaction);
}

void
control_set_expiry(struct control *control, const struct control_expiry *expiry)
{
	atomic_store(&control->block->held_ms, expiry->held_ms);
	atomic_store(&control->block->held_sequence, expiry->held_sequence);
	atomic_store(&control->block->expired_ms, expiry->expired_ms);
}

void
control_set_features(struct control *control, uint32_t features)
{
	atomic_store_explicit(
	    &control->block->features, features, memory_order_release);
}

void
control_add_time(
    struct control *control, uint64_t writer, const struct batch_time *batch)
{
	struct control_time *time = find_entry(control->block, writer);

	/* A recovery applies earlier batches again. */
	if (batch->last_sequence <= control_published_sequence(control))
		return;
	time->first_sequence = UINT64_MAX;
	time->writer = writer;
	time->last_sequence = batch->last_sequence;
	time->clock_ms = batch->clock_ms;
	time->first_sequence = batch->first_sequence;
}

void
control_set_flushed(struct control *control, uint64_t sequence)
{
	atomic_store(&control->block->flushed_sequence, sequence);
}

uint64_t
control_oldest_lock(const struct control *control, uint64_t sequence)
{
	(void)!file_lock_find_first(control->file, &sequence);
	return sequence;
}

struct batch_time
control_time_at(const struct control *control, uint64_t sequence)
{
	struct batch_time found = {0};

	for (unsigned i = 0; i < CONTROL_TIMES; i++) {
		const struct control_time *time = &control->block->times[i];
		struct batch_time batch = {
		    .first_sequence = time->first_sequence};

		batch.last_sequence = time->last_sequence;
		batch.clock_ms = time->clock_ms;
		if (batch.last_sequence == 0)
			break;
		/* After a crash, a lost batch may have had these sequences. */
		if (batch.first_sequence <= sequence &&
		    sequence <= batch.last_sequence &&
		    batch.clock_ms > found.clock_ms &&
		    time->first_sequence == batch.first_sequence)
			found = batch;
	}
	return found;
}

uint64_t
control_flushed(const struct control *control)
{
	return atomic_load(&control->block->flushed_sequence);
}

void
control_lock_history(struct control *control, uint64_t sequence)
{
	if (file_lock_from(control->file, sequence) && sequence > 0)
		(void)!file_unlock_below(control->file, sequence);
}

void
control_unlock_history(struct control *control)
{
	(void)!file_unlock_all(control->file);
}

static void
header_encode(uint8_t *header, unsigned shard, const uint8_t *id)
{
	memset(header, 0, sizeof(((struct control_block *)NULL)->header));
	u64_store(header, CONTROL_MAGIC);
	u32_store(header + CONTROL_VERSION_OFFSET, CONTROL_VERSION);
	u32_store(header + CONTROL_SHARD_OFFSET, shard);
	memcpy(header + CONTROL_STORE_ID_OFFSET, id, CONTROL_STORE_ID_BYTES);
	u64_store(header + CONTROL_CHECKSUM_OFFSET,
	    checksum64(
		slice_of(header, CONTROL_CHECKSUM_OFFSET), CONTROL_MAGIC));
}

static enum status
header_check(
    const uint8_t *header, const char *path, unsigned shard, struct error *err)
{
	if (u64_load(header) != CONTROL_MAGIC)
		return error_set(
		    err, STATUS_CORRUPT, "%s: not a control block", path);
	if (u32_load(header + CONTROL_VERSION_OFFSET) != CONTROL_VERSION)
		return error_set(err, STATUS_VERSION,
		    "%s: format %u, this program supports %u", path,
		    u32_load(header + CONTROL_VERSION_OFFSET), CONTROL_VERSION);
	if (u64_load(header + CONTROL_CHECKSUM_OFFSET) !=
	    checksum64(
		slice_of(header, CONTROL_CHECKSUM_OFFSET), CONTROL_MAGIC))
		return error_set(
		    err, STATUS_CORRUPT, "%s: checksum mismatch", path);
	if (u32_load(header + CONTROL_SHARD_OFFSET) != shard)
		return error_set(err, STATUS_CORRUPT, "%s: belongs to shard %u",
		    path, u32_load(header + CONTROL_SHARD_OFFSET));
	return STATUS_OK;
}

/* Maps the file of `control` and checks what never changes in it. */
static enum status
map_block(
    struct control *control, bool writable, unsigned shard, struct error *err)
{
	const char *path = file_path(control->file);
	uint64_t size;
	void *mapping;

	if (file_size(control->file, &size, err) != STATUS_OK)
		return err->code;
	if (size != CONTROL_BYTES)
		return error_set(err, STATUS_CORRUPT, "%s: %llu bytes", path,
		    (unsigned long long)size);
	if (file_map(control->file, CONTROL_BYTES, writable, &mapping, err) !=
	    STATUS_OK)
		return err->code;
	control->block = mapping;
	return header_check(control->block->header, path, shard, err);
}

/* STATUS_CORRUPT, with nothing held, for the block of another store. */
static enum status
adopt(struct file_system *fs, const char *path, unsigned shard,
    const uint8_t *store_id, struct control *control, struct error *err)
{
	if (file_open_writable(fs, path, &control->file, err) != STATUS_OK)
		return err->code;
	if (map_block(control, true, shard, err) != STATUS_OK)
		goto fail;
	if (memcmp(control_store_id(control), store_id,
		CONTROL_STORE_ID_BYTES) != 0) {
		error_set(
		    err, STATUS_CORRUPT, "%s: belongs to another store", path);
		goto fail;
	}
	return STATUS_OK;
fail:
	file_unmap(control->block, CONTROL_BYTES);
	file_close(control->file);
	memset(control, 0, sizeof(*control));
	return err->code;
}

/*
 * Tells those who have the block mapped that it is going to be replaced, so
 * that they look at the path again. What cannot be opened or
 * has another size, nobody has mapped.
 */
static void
retire_at(struct file_system *fs, const char *path)
{
	struct control old = {0};
	struct error ignored;

	if (file_open_writable(fs, path, &old.file, &ignored) != STATUS_OK)
		return;
	/* It is mapped, whatever its header says. */
	(void)!map_block(&old, true, 0, &ignored);
	if (old.block != NULL)
		control_retire(&old);
	file_unmap(old.block, CONTROL_BYTES);
	file_close(old.file);
}

/* Readers of a block that is replaced find out by control_is_at(). */
static enum status
put_fresh(struct file_system *fs, const char *path, unsigned shard,
    const uint8_t *store_id, struct error *err)
{
	uint8_t bytes[CONTROL_BYTES] = {0};

	header_encode(bytes, shard, store_id);
	return file_put(fs, path, slice_of(bytes, sizeof(bytes)), err);
}

/* Returns the writer's entry, an unused one, or the oldest. */
static struct control_time *
find_entry(struct control_block *block, uint64_t writer)
{
	struct control_time *oldest = block->times;

	for (unsigned i = 0; i < CONTROL_TIMES; i++) {
		struct control_time *time = &block->times[i];

		if (time->writer == writer || time->last_sequence == 0)
			return time;
		if (time->last_sequence < oldest->last_sequence)
			oldest = time;
	}
	return oldest;
}

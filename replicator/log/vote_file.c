#include "replicator/log/vote_file.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/version.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/os/file.h"
#include "common/os/path.h"

#define SLOT_COUNT 2
#define SLOT_STRIDE 4096 /* a page each: no write touches both */
#define VERSION 1

static const uint8_t magic[8] = {'k', 'v', 'v', 'o', 't', 'e', '1', '\n'};

enum {
	SLOT_VERSION = 8,
	SLOT_ZERO = 12,
	SLOT_OWNER = 16,
	SLOT_NUMBER = 32,
	SLOT_TERM = 40,
	SLOT_VOTED_FOR = 48,
	SLOT_CHECKSUM = 56,
};

struct slot {
	bool is_intact;
	uint32_t version;
	uint8_t owner[VOTE_OWNER_BYTES];
	uint64_t number; /* of the save, ascending */
	struct vote vote;
};

struct vote_file {
	struct file *file; /* owned */
	uint8_t owner[VOTE_OWNER_BYTES];
	uint64_t number; /* of the last save */
	struct error failure; /* STATUS_OK while the file can be trusted */
};

static void
slot_encode(uint8_t bytes[VOTE_SLOT_BYTES],
    const uint8_t owner[VOTE_OWNER_BYTES], uint64_t number,
    const struct vote *vote)
{
	memcpy(bytes, magic, sizeof(magic));
	u32_store(bytes + SLOT_VERSION, VERSION);
	u32_store(bytes + SLOT_ZERO, 0);
	memcpy(bytes + SLOT_OWNER, owner, VOTE_OWNER_BYTES);
	u64_store(bytes + SLOT_NUMBER, number);
	u64_store(bytes + SLOT_TERM, vote->term);
	u64_store(bytes + SLOT_VOTED_FOR, vote->voted_for);
	u64_store(bytes + SLOT_CHECKSUM,
	    checksum64(slice_of(bytes, SLOT_CHECKSUM), 0));
}

static void
slot_decode(struct slice bytes, struct slot *out)
{
	*out = (struct slot){.is_intact = false};
	if (bytes.size < VOTE_SLOT_BYTES ||
	    memcmp(bytes.data, magic, sizeof(magic)) != 0 ||
	    u64_load(bytes.data + SLOT_CHECKSUM) !=
		checksum64(slice_of(bytes.data, SLOT_CHECKSUM), 0))
		return;
	out->is_intact = true;
	out->version = u32_load(bytes.data + SLOT_VERSION);
	memcpy(out->owner, bytes.data + SLOT_OWNER, VOTE_OWNER_BYTES);
	out->number = u64_load(bytes.data + SLOT_NUMBER);
	out->vote.term = u64_load(bytes.data + SLOT_TERM);
	out->vote.voted_for = u64_load(bytes.data + SLOT_VOTED_FOR);
}

/*
 * Saves write one copy when the other is on disk, and opening begins with two
 * equal ones. So copies that are further apart, or that differ under one
 * number, were not written by us in this order.
 */
static enum status
choose(const struct slot slots[SLOT_COUNT], const struct slot **out,
    struct error *err)
{
	const struct slot *a = &slots[0];
	const struct slot *b = &slots[1];

	if (!a->is_intact && !b->is_intact)
		return error_set(
		    err, STATUS_CORRUPT, "both copies are damaged");
	*out = a->is_intact ? a : b;
	if (!a->is_intact || !b->is_intact)
		return STATUS_OK;
	if (a->number == b->number + 1)
		return STATUS_OK;
	if (a->number != b->number || a->vote.term != b->vote.term ||
	    a->vote.voted_for != b->vote.voted_for)
		return error_set(err, STATUS_CORRUPT,
		    "its two copies, from saves %" PRIu64 " and %" PRIu64
		    ", are inconsistent",
		    a->number, b->number);
	return STATUS_OK;
}

enum status
vote_decode(struct slice bytes, const uint8_t owner[VOTE_OWNER_BYTES],
    struct vote *out, uint64_t *number, struct error *err)
{
	struct slot slots[SLOT_COUNT];
	const struct slot *chosen;

	for (size_t i = 0; i < SLOT_COUNT; i++) {
		size_t offset = i * SLOT_STRIDE;

		slot_decode(bytes.size < offset
			? SLICE_EMPTY
			: slice_of(bytes.data + offset, bytes.size - offset),
		    &slots[i]);
		if (slots[i].is_intact && slots[i].version != VERSION)
			return error_set(err, STATUS_VERSION,
			    "has format %" PRIu32
			    ", but this build (" KVSTORE_VERSION
			    ") supports %d",
			    slots[i].version, VERSION);
	}
	if (choose(slots, &chosen, err) != STATUS_OK)
		return err->code;
	if (memcmp(chosen->owner, owner, VOTE_OWNER_BYTES) != 0)
		return error_set(
		    err, STATUS_INVALID, "belongs to another server");
	*out = chosen->vote;
	*number = chosen->number;
	return STATUS_OK;
}

/* A fresh file of two equal copies, durable under its name. */
static enum status
write_whole(struct file_system *fs, const char *path,
    const uint8_t owner[VOTE_OWNER_BYTES], uint64_t number,
    const struct vote *vote, struct error *err)
{
	uint8_t *bytes = mem_new(VOTE_FILE_BYTES);
	enum status status;

	for (size_t i = 0; i < SLOT_COUNT; i++)
		slot_encode(bytes + i * SLOT_STRIDE, owner, number, vote);
	status = file_replace(fs, path, slice_of(bytes, VOTE_FILE_BYTES), err);
	mem_free(bytes);
	return status;
}

enum status
vote_file_create(struct file_system *fs, const char *directory,
    const uint8_t owner[VOTE_OWNER_BYTES], struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, directory, VOTE_FILE_NAME);
	return write_whole(fs, path, owner, 1, &(struct vote){0}, err);
}

static enum status
load(struct file_system *fs, const char *path,
    const uint8_t owner[VOTE_OWNER_BYTES], struct vote *vote, uint64_t *number,
    struct error *err)
{
	struct buffer bytes = {0};
	enum status status;

	status = file_read_whole(fs, path, VOTE_FILE_BYTES, &bytes, err);
	if (status == STATUS_NOT_FOUND)
		status = err->code = STATUS_CORRUPT;
	if (status == STATUS_OK) {
		status =
		    vote_decode(buffer_slice(&bytes), owner, vote, number, err);
		if (status != STATUS_OK)
			error_wrap(err, "file %s", path);
	}
	buffer_deinit(&bytes);
	return status;
}

enum status
vote_file_read(struct file_system *fs, const char *directory,
    const uint8_t owner[VOTE_OWNER_BYTES], struct vote *vote, struct error *err)
{
	char path[PATH_BYTES_MAX];
	uint64_t number;

	path_join(path, directory, VOTE_FILE_NAME);
	return load(fs, path, owner, vote, &number, err);
}

/* Writes both copies in place, the second after the first is on disk. */
static enum status
write_slots(struct vote_file *file, const struct vote *vote, struct error *err)
{
	uint8_t bytes[VOTE_SLOT_BYTES];

	slot_encode(bytes, file->owner, file->number, vote);
	for (uint64_t i = 0; i < SLOT_COUNT; i++) {
		if (file_write_at(file->file, i * SLOT_STRIDE,
			slice_of(bytes, sizeof(bytes)), err) != STATUS_OK ||
		    file_sync(file->file, err) != STATUS_OK) {
			error_wrap(err, "vote");
			return error_copy(&file->failure, err);
		}
	}
	return STATUS_OK;
}

enum status
vote_file_open(struct file_system *fs, const char *directory,
    const uint8_t owner[VOTE_OWNER_BYTES], struct vote_file **out,
    struct vote *vote, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct vote_file *file;
	struct file *opened;
	enum status status;
	uint64_t number;

	path_join(path, directory, VOTE_FILE_NAME);
	if (load(fs, path, owner, vote, &number, err) != STATUS_OK)
		return err->code;
	/*
	 * Written afresh: after a failed sync the kernel shows bytes that are
	 * not on disk, and a copy that was torn is whole again.
	 */
	status = write_whole(fs, path, owner, number, vote, err);
	if ((status != STATUS_OK && status != STATUS_NO_SPACE) ||
	    file_open_writable(fs, path, &opened, err) != STATUS_OK)
		return err->code;
	file = mem_new(sizeof(*file));
	file->file = opened;
	memcpy(file->owner, owner, VOTE_OWNER_BYTES);
	file->number = number;
	/*
	 * On a full disk that happens in place. The number stays, so the copy
	 * that was read gets the same bytes, and a crash cannot tear it.
	 */
	if (status == STATUS_NO_SPACE &&
	    write_slots(file, vote, err) != STATUS_OK) {
		vote_file_close(file);
		return err->code;
	}
	*out = file;
	return STATUS_OK;
}

enum status
vote_file_save(
    struct vote_file *file, const struct vote *vote, struct error *err)
{
	if (file->failure.code != STATUS_OK)
		return error_copy(err, &file->failure);
	file->number++;
	return write_slots(file, vote, err);
}

void
vote_file_close(struct vote_file *file)
{
	if (file == NULL)
		return;
	file_close(file->file);
	mem_free(file);
}

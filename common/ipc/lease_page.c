#include "common/ipc/lease_page.h"

#include <stdatomic.h>
#include <string.h>

#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/path.h"

#define LEASE_PAGE_BYTES 4096
#define LEASE_PAGE_MAGIC 0x00646e617473766bu /* "kvstand" */
#define LEASE_PAGE_VERSION 1u

/* Mapped; read-only for readers. */
struct lease_page {
	uint8_t header[64];
	_Atomic uint64_t settled_index;
	_Atomic uint64_t commit_index;
	_Atomic uint64_t lease_ms;
	_Atomic uint64_t history;
	_Atomic uint64_t refusal;
	uint64_t unused; /* keeps the layout of LEASE_PAGE_VERSION */
	_Atomic uint64_t is_isolated;
	_Atomic uint64_t voter_id;
	_Atomic uint64_t voter_count;
	_Atomic uint64_t down_voter_count;
	_Atomic uint64_t quorum_size;
	_Atomic uint64_t quorum_drain_bytes;
};

_Static_assert(sizeof(_Atomic uint64_t) == 8, "layout");

static enum status
check_header(const uint8_t *header, const char *path, struct error *err)
{
	if (u64_load(header) != LEASE_PAGE_MAGIC)
		return error_set(
		    err, STATUS_CORRUPT, "%s: not a lease page", path);
	if (u32_load(header + 8) != LEASE_PAGE_VERSION)
		return error_set(err, STATUS_VERSION,
		    "%s: format %u, this program supports %u", path,
		    u32_load(header + 8), LEASE_PAGE_VERSION);
	return STATUS_OK;
}

static enum status
open_page(
    const char *path, bool writable, struct lease_page **out, struct error *err)
{
	struct file_system *fs = file_system_real();
	struct file *file;
	void *mapping = NULL;
	uint64_t size;
	enum status status = writable ? file_open_writable(fs, path, &file, err)
				      : file_open(fs, path, &file, err);

	if (status != STATUS_OK)
		return status;
	status = file_size(file, &size, err);
	if (status == STATUS_OK && size != LEASE_PAGE_BYTES)
		status = error_set(err, STATUS_CORRUPT, "%s: %llu bytes", path,
		    (unsigned long long)size);
	if (status == STATUS_OK)
		status =
		    file_map(file, LEASE_PAGE_BYTES, writable, &mapping, err);
	file_close(file);
	if (status != STATUS_OK)
		return status;
	status = check_header(mapping, path, err);
	if (status == STATUS_OK)
		*out = mapping;
	else
		lease_page_close(mapping);
	return status;
}

static enum status
put_fresh(const char *path, struct error *err)
{
	uint8_t bytes[LEASE_PAGE_BYTES] = {0};

	u64_store(bytes, LEASE_PAGE_MAGIC);
	u32_store(bytes + 8, LEASE_PAGE_VERSION);
	return file_put(
	    file_system_real(), path, slice_of(bytes, sizeof(bytes)), err);
}

enum status
lease_page_create(
    const char *folder, struct lease_page **out, struct error *err)
{
	char path[PATH_BYTES_MAX];

	*out = NULL;
	path_join(path, folder, "standing");
	if (open_page(path, true, out, err) == STATUS_OK) {
		lease_page_update(*out, 0, 0);
		return STATUS_OK;
	}
	if (err->code != STATUS_NOT_FOUND && err->code != STATUS_CORRUPT &&
	    err->code != STATUS_VERSION)
		return err->code;
	return put_fresh(path, err) == STATUS_OK
	    ? open_page(path, true, out, err)
	    : err->code;
}

enum status
lease_page_open(const char *folder, struct lease_page **out, struct error *err)
{
	char path[PATH_BYTES_MAX];

	*out = NULL;
	path_join(path, folder, "standing");
	return open_page(path, false, out, err);
}

void
lease_page_close(struct lease_page *lease_page)
{
	if (lease_page != NULL)
		file_unmap(lease_page, LEASE_PAGE_BYTES);
}

uint64_t
lease_page_settled_index(const struct lease_page *lease_page)
{
	return atomic_load_explicit(
	    &lease_page->settled_index, memory_order_acquire);
}

void
lease_page_settle(struct lease_page *lease_page, uint64_t index)
{
	atomic_store_explicit(
	    &lease_page->settled_index, index, memory_order_release);
}

void
lease_page_update(
    struct lease_page *lease_page, uint64_t commit_index, uint64_t lease_ms)
{
	/* An end of the lease is seen first, and all before this returns. */
	if (lease_ms == 0)
		atomic_store(&lease_page->lease_ms, 0);
	atomic_store(&lease_page->commit_index, commit_index);
	atomic_store(&lease_page->lease_ms, lease_ms);
}

uint64_t
lease_page_history(const struct lease_page *lease_page)
{
	return atomic_load_explicit(&lease_page->history, memory_order_relaxed);
}

void
lease_page_set_history(struct lease_page *lease_page, uint64_t history)
{
	atomic_store_explicit(
	    &lease_page->history, history, memory_order_relaxed);
}

enum lease_refusal
lease_page_refusal(const struct lease_page *lease_page)
{
	return (enum lease_refusal)atomic_load_explicit(
	    &lease_page->refusal, memory_order_relaxed);
}

void
lease_page_set_refusal(
    struct lease_page *lease_page, enum lease_refusal refusal)
{
	atomic_store_explicit(
	    &lease_page->refusal, refusal, memory_order_relaxed);
}

uint64_t
lease_page_drain_bytes(const struct lease_page *lease_page)
{
	return lease_page->quorum_drain_bytes;
}

void
lease_page_set_drain_bytes(struct lease_page *lease_page, uint64_t bytes)
{
	atomic_store_explicit(
	    &lease_page->quorum_drain_bytes, bytes, memory_order_release);
}

bool
lease_page_is_isolated(const struct lease_page *lease_page)
{
	return atomic_load_explicit(
		   &lease_page->is_isolated, memory_order_relaxed) != 0;
}

void
lease_page_set_isolated(struct lease_page *lease_page, bool is_isolated)
{
	atomic_store_explicit(
	    &lease_page->is_isolated, is_isolated, memory_order_relaxed);
}

struct lease_voters
lease_page_voters(const struct lease_page *lease_page)
{
	return (struct lease_voters){.own_id = lease_page->voter_id,
	    .count = (unsigned)lease_page->voter_count,
	    .down_count = (unsigned)lease_page->down_voter_count,
	    .quorum_size = (unsigned)lease_page->quorum_size};
}

void
lease_page_set_voters(
    struct lease_page *lease_page, const struct lease_voters *voters)
{
	lease_page->voter_id = voters->own_id;
	lease_page->voter_count = voters->count;
	lease_page->down_voter_count = voters->down_count;
	lease_page->quorum_size = voters->quorum_size;
}

uint64_t
lease_page_leased_index(
    const struct lease_page *lease_page, const struct clock *clock)
{
	/* It may be extended meanwhile, though hardly twice in a row. */
	for (int attempt = 0; attempt < 3; attempt++) {
		uint64_t lease_ms = atomic_load(&lease_page->lease_ms);
		uint64_t index;

		if (lease_ms <= clock_monotonic_ms(clock))
			return 0;
		index = atomic_load(&lease_page->commit_index);
		if (atomic_load(&lease_page->lease_ms) == lease_ms)
			return index;
	}
	return 0;
}

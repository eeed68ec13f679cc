#include "common/engine/reader/use_history.h"

#include <sys/mman.h>
#include <sys/resource.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/codec/checksum.h"
#include "common/log/log.h"
#include "common/os/file.h"
#include "common/os/random.h"
#include "common/engine/quota/access_log.h"
#include "common/engine/quota/shared_segment.h"
#include "common/engine/reader/read_times.h"

#define ENTRIES_BYTES_MIN (1u << 20)
#define ENTRIES_BYTES_MAX (256u << 20)
#define ADDRESS_SPACE_DIVISOR 64

/* The table follows at this offset, which is a multiple of any page size. */
#define HEADER_BYTES (64u << 10)

#define LEASE_MS 1000
/* After this long without a writer, too many uses are missing. */
#define ABANDONED_MS 5000

/* Without reads, the sequence is dated at most this often. */
#define WRITES_EPOCH_MS 50

#define CHUNK_HASHES 1024u

/* A release that changes this or the table needs another locator. */
struct history_header {
	uint64_t token; /* shared_segment.h */
	_Atomic uint64_t writer; /* holds the lease; 0: none */
	_Atomic uint64_t renewed_ms;
	_Atomic uint64_t log_position; /* the table has the uses up to here */
	_Atomic uint64_t epoch_ms; /* of the last epoch; 0: there is none */
	/* Since when all uses of each database are known; 0: they are not. */
	_Atomic uint64_t tracked_ms[SHARED_LIMIT];
};

struct use_history {
	struct history_header *header;
	struct read_times reads;
	struct access_log *log;
	uint64_t id; /* as a writer */
};

static size_t
memory_bytes(size_t entries_bytes)
{
	return HEADER_BYTES + READ_TIMES_BYTES(entries_bytes);
}

/*
 * Every worker maps the whole table, also without a cache. That takes no
 * memory, but under `ulimit -v` it must leave room for the requests.
 */
static size_t
find_entries_bytes(void)
{
	size_t bytes = ENTRIES_BYTES_MAX;
	struct rlimit limit;

	CHECK(getrlimit(RLIMIT_AS, &limit) == 0);
	while (bytes > ENTRIES_BYTES_MIN &&
	    bytes > limit.rlim_cur / ADDRESS_SPACE_DIVISOR)
		bytes /= 2;
	return bytes;
}

/* A strict overcommit policy can refuse the full size, as for the segment. */
static void *
map_unshared(size_t *entries_bytes)
{
	for (;; *entries_bytes /= 2) {
		void *memory = mmap(NULL, memory_bytes(*entries_bytes),
		    PROT_READ | PROT_WRITE,
		    MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

		if (memory != MAP_FAILED)
			return memory;
		CHECK(*entries_bytes > ENTRIES_BYTES_MIN);
	}
}

struct use_history *
use_history_open(
    struct access_log *log, const char *runtime_directory, bool is_writer)
{
	struct use_history *history = mem_new(sizeof(*history));
	size_t entries_bytes = find_entries_bytes();
	const struct shared_segment_options options = {
	    .locator = &log->history_locator,
	    .token = hash64(slice_of_string(runtime_directory)),
	    .size = memory_bytes(entries_bytes),
	    .is_writable = is_writer};
	struct error err;
	void *memory;

	if (shared_segment_map(&options, &memory, &err) != STATUS_OK) {
		log_event(LOG_WARN, "use_history_not_shared",
		    "error=\"%s\" effect=\"OBJECT IDLETIME and FREQ may report "
		    "no use\"",
		    err.text);
		if (!is_writer)
			entries_bytes = ENTRIES_BYTES_MIN;
		memory = map_unshared(&entries_bytes);
	}
	/* A core dump would allocate every page. */
	(void)madvise(memory, memory_bytes(entries_bytes), MADV_DONTDUMP);
	history->header = memory;
	history->reads.table = (void *)((uint8_t *)memory + HEADER_BYTES);
	history->reads.size = READ_TIMES_BYTES(entries_bytes);
	history->log = log;
	random_fill(&history->id, sizeof(history->id));
	history->id |= 1;
	return history;
}

void
use_history_close(struct use_history *history)
{
	if (history == NULL)
		return;
	file_unmap(history->header, HEADER_BYTES + history->reads.size);
	mem_free(history);
}

/* Reading */

static uint64_t
count_unrecorded(const struct use_history *history, uint32_t hash)
{
	uint64_t position = history->header->log_position;
	uint64_t end = history->log->end;
	uint32_t hashes[CHUNK_HASHES];
	uint64_t found = 0;
	size_t count = 1;

	while (position < end && count > 0) {
		count = access_log_read(
		    history->log, &position, hashes, CHUNK_HASHES);
		for (size_t i = 0; i < count; i++)
			found += hashes[i] == hash;
	}
	return found;
}

static unsigned
add_uses(unsigned level, uint64_t count)
{
	uint64_t total = (UINT64_C(1) << level) / 2 + count;

	while (level < READ_LEVEL_MAX && total >> level != 0)
		level++;
	return level;
}

struct known_use
use_history_find(const struct use_history *history, unsigned database,
    uint32_t hash, uint64_t sequence, uint64_t now_ms)
{
	const struct history_header *header = history->header;
	uint64_t tracked_ms = header->tracked_ms[database];
	struct last_read read = {0};
	struct known_use use = {0};
	uint64_t unrecorded;
	uint64_t written_ms;

	/* The log comes first, since its uses move into the table. */
	unrecorded = count_unrecorded(history, hash);
	(void)read_times_find(&history->reads, hash, &read);
	use.level = add_uses(read.level, unrecorded);
	if (tracked_ms == 0 ||
	    u64_excess(now_ms, header->renewed_ms) >= ABANDONED_MS)
		return use;
	written_ms = read_times_written_by(&history->reads, sequence);
	use.unwritten_ms = u64_excess(now_ms, u64_max(written_ms, tracked_ms));
	if (unrecorded == 0)
		use.idle_ms = u64_min(use.unwritten_ms,
		    u64_excess(
			now_ms, read_times_read_by(&history->reads, hash)));
	return use;
}

/* Writing */

bool
use_history_claim(struct use_history *history, uint64_t now_ms)
{
	struct history_header *header = history->header;
	uint64_t silent_ms = u64_excess(now_ms, header->renewed_ms);

	if (header->writer != history->id) {
		if (header->writer != 0 && silent_ms < LEASE_MS)
			return false;
		header->writer = history->id;
		if (header->epoch_ms != 0 &&
		    (silent_ms >= ABANDONED_MS ||
			!read_times_is_intact(&history->reads)))
			use_history_clear(history);
	}
	header->renewed_ms = now_ms;
	return true;
}

void
use_history_release(struct use_history *history)
{
	uint64_t id = history->id;

	(void)atomic_compare_exchange_strong(&history->header->writer, &id, 0);
}

void
use_history_track(struct use_history *history, unsigned database,
    bool is_tracked, uint64_t now_ms)
{
	_Atomic uint64_t *tracked_ms = &history->header->tracked_ms[database];

	if (is_tracked != (*tracked_ms != 0))
		*tracked_ms = is_tracked ? now_ms : 0;
}

void
use_history_clear(struct use_history *history)
{
	if (history->header->epoch_ms == 0)
		return;
	for (unsigned i = 0; i < SHARED_LIMIT; i++)
		history->header->tracked_ms[i] = 0;
	read_times_clear(&history->reads);
	(void)madvise(history->reads.table, history->reads.size, MADV_REMOVE);
	history->header->epoch_ms = 0;
}

uint64_t
use_history_backlog(
    const struct use_history *history, const struct use_recording *recording)
{
	return history->log->end - history->header->log_position +
	    recording->received->end - recording->received_position;
}

bool
use_history_has_dated(const struct use_history *history, uint64_t sequence)
{
	return read_times_written_by(&history->reads, sequence) != UINT64_MAX;
}

/* Returns the position in the log after the hashes that it has added. */
static uint64_t
record_log(struct read_times *reads, struct access_log *log, uint64_t position,
    bool counts_uses)
{
	uint32_t hashes[CHUNK_HASHES];
	size_t count = 1;

	for (size_t total = 0; count > 0 && total < ACCESS_LOG_HASHES;
	     total += count) {
		count = access_log_read(log, &position, hashes, CHUNK_HASHES);
		if (counts_uses)
			read_times_count(reads, hashes, count);
		else
			read_times_add(reads, hashes, count);
	}
	return position;
}

void
use_history_record(struct use_history *history, struct use_recording *recording,
    uint64_t now_ms)
{
	struct history_header *header = history->header;
	struct read_times *reads = &history->reads;

	read_times_grow(reads, recording->key_count,
	    memory_budget(BUDGET_READ_TIMES, ENTRIES_BYTES_MAX));
	if (use_history_backlog(history, recording) == 0 &&
	    now_ms - header->epoch_ms < WRITES_EPOCH_MS)
		return;
	header->epoch_ms = now_ms;
	read_times_begin_epoch(reads, recording->sequence, now_ms);
	header->log_position = record_log(
	    reads, history->log, header->log_position, recording->counts_uses);
	recording->received_position = record_log(reads, recording->received,
	    recording->received_position, recording->counts_uses);
}

struct read_times *
use_history_reads(struct use_history *history)
{
	return &history->reads;
}

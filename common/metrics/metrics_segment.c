#include "common/metrics/metrics_segment.h"

#include <fcntl.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/metrics/metrics_format.h"
#include "common/metrics/metrics_series.h"
#include "common/os/file.h"

#define SEALS (F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL)
struct metrics_segment {
	struct metrics_layout *layout; /* a mapping */
	struct metrics_map map;
	struct buffer rest; /* a copy of the worker's series file */
};

static enum status
segment_prepare(
    int fd, const char *name, enum metric_place place, struct error *err)
{
	struct metrics_header header = {
	    .magic = METRICS_MAGIC,
	    .version = METRICS_VERSION,
	    .place = (uint32_t)place,
	};

	snprintf(header.name, sizeof(header.name), "%s", name);
	if (ftruncate(fd, (off_t)sizeof(struct metrics_layout)) != 0)
		return error_set_errno(err, errno, "ftruncate");
	if (pwrite(fd, &header, sizeof(header), 0) != (ssize_t)sizeof(header))
		return error_set_errno(err, errno, "write");
	if (fcntl(fd, F_ADD_SEALS, SEALS) != 0)
		return error_set_errno(err, errno, "seal");
	return STATUS_OK;
}

enum status
metrics_segment_create(
    const char *name, enum metric_place place, int *fd, struct error *err)
{
	CHECK(strlen(name) <= METRICS_NAME_BYTES_MAX);
	*fd = file_create_in_memory(
	    "kvstore-metrics", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	if (*fd < 0)
		return error_set_errno(err, errno, "memfd_create");
	if (segment_prepare(*fd, name, place, err) == STATUS_OK)
		return STATUS_OK;
	close(*fd);
	*fd = -1;
	return error_wrap(err, "metrics segment of %s", name);
}

enum status
metrics_layout_map(
    int fd, int protection, struct metrics_layout **out, struct error *err)
{
	struct metrics_layout *layout;
	struct stat info;
	int seals = fcntl(fd, F_GET_SEALS);

	*out = NULL;
	if (fstat(fd, &info) != 0)
		return error_set_errno(err, errno, "metrics segment");
	/* The kernel may have added a seal of its own. */
	if (info.st_size != (off_t)sizeof(*layout) || seals < 0 ||
	    (seals & SEALS) != SEALS)
		return error_set(
		    err, STATUS_VERSION, "metrics segment: invalid header");
	layout = mmap(NULL, sizeof(*layout), protection, MAP_SHARED, fd, 0);
	if (layout == MAP_FAILED)
		return error_set_errno(err, errno, "metrics segment: mmap");
	if (layout->header.magic != METRICS_MAGIC ||
	    layout->header.version != METRICS_VERSION) {
		munmap(layout, sizeof(*layout));
		return error_set(err, STATUS_VERSION,
		    "metrics segment: expected version %016" PRIx64,
		    METRICS_VERSION);
	}
	*out = layout;
	return STATUS_OK;
}

enum status
metrics_segment_open(
    int fd, bool writable, struct metrics_segment **out, struct error *err)
{
	struct metrics_layout *layout;
	int protection = writable ? PROT_READ | PROT_WRITE : PROT_READ;
	enum status status;

	*out = NULL;
	status = metrics_layout_map(fd, protection, &layout, err);
	if (status != STATUS_OK)
		return status;
	*out = mem_new(sizeof(**out));
	(*out)->layout = layout;
	metrics_map_segment(&(*out)->map, layout);
	return STATUS_OK;
}

void
metrics_segment_note(struct metrics_segment *segment, bool up, uint32_t pid,
    uint64_t restarts, uint64_t started_ms)
{
	struct metrics_header *header = &segment->layout->header;

	header->up = up;
	header->pid = pid;
	header->restarts = restarts;
	header->started_ms = started_ms;
}

void
metrics_segment_note_failures(struct metrics_segment *segment, uint32_t count)
{
	segment->layout->header.failures = count;
}

void
metrics_segment_worker(
    const struct metrics_segment *segment, struct metrics_worker *out)
{
	struct metrics_header *header = &segment->layout->header;

	memcpy(out->name, header->name, sizeof(out->name));
	out->name[METRICS_NAME_BYTES_MAX] = '\0';
	out->place = (enum metric_place)header->place;
	out->up = header->up != 0;
	out->pid = header->pid;
	out->restarts = header->restarts;
	out->failures = header->failures;
	out->started_ms = header->started_ms;
}

void
metrics_segment_peer(const struct metrics_segment *segment, unsigned peer,
    char name[METRIC_PEER_BYTES_MAX + 1])
{
	const struct metrics_peer *from = &segment->layout->peers[peer];

	CHECK(peer < METRIC_PEER_COUNT);
	for (size_t i = 0; i < METRIC_PEER_WORDS; i++) {
		uint64_t word = from->words[i];

		memcpy(name + i * sizeof(word), &word, sizeof(word));
	}
	name[METRIC_PEER_BYTES_MAX] = '\0';
}

void
metrics_segment_refresh(
    struct metrics_segment *segment, const char *runtime_directory)
{
	struct metrics_worker worker;
	char path[PATH_BYTES_MAX];

	metrics_segment_worker(segment, &worker);
	metrics_file_path(path, runtime_directory, worker.name);
	segment->map = (struct metrics_map){0};
	metrics_map_segment(&segment->map, segment->layout);
	metrics_map_copy(&segment->map, path, &worker, &segment->rest);
}

_Atomic uint64_t *
metrics_segment_cells(const struct metrics_segment *segment, enum metric metric,
    unsigned first, unsigned second)
{
	return segment->map.cells[metric_series_index(metric, first, second)];
}

uint64_t
metrics_segment_value(const struct metrics_segment *segment, enum metric metric,
    unsigned first, unsigned second)
{
	const _Atomic uint64_t *cell =
	    metrics_segment_cells(segment, metric, first, second);

	return cell == NULL ? 0 : *cell;
}

void
metrics_segment_histogram(const struct metrics_segment *segment,
    enum metric metric, unsigned first, unsigned second,
    struct metric_histogram *out)
{
	const _Atomic uint64_t *cells =
	    metrics_segment_cells(segment, metric, first, second);
	enum metric_kind kind = metric_info(metric)->kind;

	CHECK(kind == METRIC_KIND_SECONDS || kind == METRIC_KIND_SIZES);
	*out = (struct metric_histogram){0};
	if (cells == NULL)
		return;
	out->sum = *cells;
	for (unsigned i = 0; i < METRIC_BUCKET_COUNT; i++) {
		out->buckets[i] = cells[1 + i];
		out->count += out->buckets[i];
	}
}

void
metrics_segment_close(struct metrics_segment *segment)
{
	if (segment == NULL)
		return;
	munmap(segment->layout, sizeof(*segment->layout));
	buffer_deinit(&segment->rest);
	mem_free(segment);
}

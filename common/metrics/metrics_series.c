#include "common/metrics/metrics_series.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/metrics/metrics_segment.h"
#include "common/os/file.h"
#include "common/os/path.h"

#define FILE_MAGIC 0x736569726573766bu /* "kvseries" */
#define FILE_VERSION 1
#define FILE_BYTES_MAX ((size_t)16 << 20)

struct file_header {
	uint64_t magic;
	uint64_t version;
	uint64_t pid;
	uint64_t word_count; /* of what follows */
};
#define HEADER_WORDS (sizeof(struct file_header) / sizeof(uint64_t))
#define RECORD_WORDS 2 /* the id and the number of numbers */

/* Small, since it is looked at whenever something is counted. */
static const struct {
	uint16_t first;
	uint8_t values[METRIC_LABELS_MAX];
} numbering[METRIC_COUNT] = {
#define METRIC(id, name, kind, place, label1, label2, help) \
	{METRIC_SERIES_##id,                                \
	    {METRIC_LABEL_VALUES_##label1, METRIC_LABEL_VALUES_##label2}},
#include "common/metrics/metrics.def"
};

static const struct {
	unsigned first_cell;
	unsigned values[METRIC_LABELS_MAX];
} fixed[METRIC_COUNT] = {
#define METRIC(id, name, kind, place, label1, label2, help) \
	[METRIC_##id] = {METRIC_FIXED_##id,                 \
	    {METRIC_FIXED_VALUES_##label1, METRIC_FIXED_VALUES_##label2}},
#define SERIES(...)
#include "common/metrics/metrics.def"
};

unsigned
metric_series_index(enum metric metric, unsigned first, unsigned second)
{
	CHECK((unsigned)metric < METRIC_COUNT &&
	    first < numbering[metric].values[0] &&
	    second < numbering[metric].values[1]);
	return numbering[metric].first + first * numbering[metric].values[1] +
	    second;
}

struct metric_series
metric_series_at(unsigned index)
{
	unsigned metric = METRIC_COUNT - 1;
	unsigned values;

	CHECK(index < METRIC_SERIES_COUNT);
	while (numbering[metric].first > index)
		metric--;
	values = numbering[metric].values[1];
	index -= numbering[metric].first;
	return (struct metric_series){
	    (enum metric)metric, index / values, index % values};
}

unsigned
metric_cell_count(enum metric metric)
{
	static const unsigned counts[METRIC_COUNT] = {
#define METRIC(id, name, kind, ...) METRIC_CELLS_##kind,
#include "common/metrics/metrics.def"
	};

	return counts[metric];
}

void
metrics_file_path(
    char out[PATH_BYTES_MAX], const char *runtime_directory, const char *worker)
{
	char name[METRICS_NAME_BYTES_MAX + sizeof(".metrics")];

	snprintf(name, sizeof(name), "%s.metrics", worker);
	path_join(out, runtime_directory, name);
}

void
metrics_map_segment(struct metrics_map *map, struct metrics_layout *layout)
{
	for (unsigned i = 0; i < METRIC_COUNT; i++) {
		_Atomic uint64_t *cells = layout->cells + fixed[i].first_cell;
		enum metric metric = (enum metric)i;

		/* A metric that is not there has no values. */
		for (unsigned k = 0; k < fixed[i].values[0]; k++) {
			for (unsigned n = 0; n < fixed[i].values[1]; n++) {
				map->cells[metric_series_index(metric, k, n)] =
				    cells;
				cells += metric_cell_count(metric);
			}
		}
	}
}

/* Its name and labels as text, hashed: the order of metrics.def is free. */
static uint64_t
id_of(const struct metric_series *series)
{
	const struct metric_info *info = metric_info(series->metric);
	const unsigned values[METRIC_LABELS_MAX] = {
	    series->first, series->second};
	char text[256];
	int size =
	    snprintf(text, sizeof(text), "%s %d", info->name, (int)info->kind);

	for (unsigned i = 0; i < METRIC_LABELS_MAX; i++) {
		char number[16];
		const char *word = number;

		if (info->label_names[i] == NULL)
			continue;
		snprintf(number, sizeof(number), "%u", values[i]);
		if (!metric_is_by_peer(series->metric))
			word = metric_label_word(series->metric, i, values[i]);
		size += snprintf(text + size, sizeof(text) - (size_t)size,
		    " %s=%s", info->label_names[i], word);
		CHECK((size_t)size < sizeof(text));
	}
	return hash64(slice_of(text, (size_t)size));
}

/* Whether a worker of this place has a series for which `map` has no place. */
static bool
lacks(const struct metrics_map *map, enum metric_place place, unsigned index)
{
	return map->cells[index] == NULL &&
	    metric_info(metric_series_at(index).metric)->place == place;
}

/*
 * Returns the series with this id, or METRIC_SERIES_COUNT if there is none. The
 * search begins at `first`, because files mostly have the series in order.
 */
static unsigned
series_find(uint64_t id, unsigned first)
{
	static _Atomic uint64_t ids[METRIC_SERIES_COUNT];

	for (unsigned tried = 0; tried < METRIC_SERIES_COUNT; tried++) {
		unsigned i = (first + tried) % METRIC_SERIES_COUNT;

		if (ids[i] == 0) {
			struct metric_series series = metric_series_at(i);

			ids[i] = id_of(&series);
		}
		if (ids[i] == id)
			return i;
	}
	return METRIC_SERIES_COUNT;
}

/*
 * Finds the series that `map` lacks among `words`, a whole file. Returns how
 * many words of it can be used; 0: it is no file of this version.
 */
static size_t
find(struct metrics_map *map, enum metric_place place, uint64_t *words,
    size_t word_count)
{
	struct file_header header;
	size_t at = HEADER_WORDS;
	unsigned index = 0;
	size_t end;

	if (word_count < HEADER_WORDS)
		return 0;
	memcpy(&header, words, sizeof(header));
	if (header.magic != FILE_MAGIC || header.version != FILE_VERSION)
		return 0;
	end = word_count;
	if (header.word_count < word_count - HEADER_WORDS)
		end = HEADER_WORDS + (size_t)header.word_count;
	while (end - at >= RECORD_WORDS) {
		uint64_t cell_count = words[at + 1];

		index = series_find(words[at], index);
		if (cell_count > end - at - RECORD_WORDS)
			break;
		at += RECORD_WORDS;
		if (index < METRIC_SERIES_COUNT && lacks(map, place, index) &&
		    metric_cell_count(metric_series_at(index).metric) ==
			cell_count)
			map->cells[index] = (_Atomic uint64_t *)(words + at);
		at += (size_t)cell_count;
	}
	return at;
}

/* Gives each series that `map` lacks a record of zeroes. */
static void
add_missing(const struct metrics_map *map, enum metric_place place,
    struct buffer *records)
{
	for (unsigned i = 0; i < METRIC_SERIES_COUNT; i++) {
		struct metric_series series = metric_series_at(i);
		uint64_t record[RECORD_WORDS] = {
		    0, metric_cell_count(series.metric)};
		size_t size = (size_t)record[1] * sizeof(uint64_t);

		if (!lacks(map, place, i))
			continue;
		record[0] = id_of(&series);
		buffer_append(records, record, sizeof(record));
		memset(buffer_reserve(records, size), 0, size);
		buffer_commit(records, size);
	}
}

/* What is written has its pages: using them through a mapping cannot fail. */
static enum status
write_and_map(struct file *file, size_t end, struct slice records,
    struct metrics_map *map, enum metric_place place, struct error *err)
{
	size_t size = end * sizeof(uint64_t) + records.size;
	struct file_header header = {.magic = FILE_MAGIC,
	    .version = FILE_VERSION,
	    .pid = (uint64_t)getpid(),
	    .word_count = size / sizeof(uint64_t) - HEADER_WORDS};
	void *words;

	if (file_write_at(file, end * sizeof(uint64_t), records, err) !=
		STATUS_OK ||
	    file_write_at(file, 0, slice_of(&header, sizeof(header)), err) !=
		STATUS_OK ||
	    file_map(file, size, true, &words, err) != STATUS_OK)
		return err->code;
	(void)find(map, place, words, size / sizeof(uint64_t));
	return STATUS_OK;
}

enum status
metrics_map_file(struct metrics_map *map, const char *path,
    enum metric_place place, struct error *err)
{
	struct metrics_map found = *map;
	struct buffer bytes = {0};
	struct buffer records = {0};
	struct file *file = NULL;
	size_t end = 0;
	enum status status;

	if (place == METRIC_PLACE_NONE)
		return STATUS_OK;
	/* What cannot be read is made anew. */
	if (file_read_whole(file_system_real(), path, FILE_BYTES_MAX, &bytes,
		err) == STATUS_OK)
		end = find(&found, place, (uint64_t *)bytes.data,
		    buffer_size(&bytes) / sizeof(uint64_t));
	if (end > 0) {
		status =
		    file_open_writable(file_system_real(), path, &file, err);
	} else {
		end = HEADER_WORDS;
		status = file_create(file_system_real(), path, &file, err);
	}
	add_missing(&found, place, &records);
	if (status == STATUS_OK)
		status = write_and_map(
		    file, end, buffer_slice(&records), map, place, err);
	file_close(file);
	buffer_deinit(&bytes);
	buffer_deinit(&records);
	return status;
}

void
metrics_map_copy(struct metrics_map *map, const char *path,
    const struct metrics_worker *worker, struct buffer *bytes)
{
	const struct metrics_map before = *map;
	struct file_header header;
	struct error err;

	buffer_clear(bytes, SIZE_MAX);
	if (file_read_whole(file_system_real(), path, FILE_BYTES_MAX, bytes,
		&err) != STATUS_OK ||
	    find(map, worker->place, (uint64_t *)bytes->data,
		buffer_size(bytes) / sizeof(uint64_t)) == 0)
		return;
	memcpy(&header, bytes->data, sizeof(header));
	if (worker->pid == 0 || worker->pid == header.pid)
		return;
	for (unsigned i = 0; i < METRIC_SERIES_COUNT; i++)
		if (metric_is_gauge(metric_series_at(i).metric))
			map->cells[i] = before.cells[i];
}

uint64_t
metrics_file_value(
    const char *runtime_directory, const char *worker, enum metric metric)
{
	struct metrics_worker owner = {.place = metric_info(metric)->place};
	struct metrics_map map = {{0}};
	struct buffer bytes = {0};
	char path[PATH_BYTES_MAX];
	uint64_t number = 0;

	metrics_file_path(path, runtime_directory, worker);
	metrics_map_copy(&map, path, &owner, &bytes);
	for (unsigned i = 0; i < metric_info(metric)->label_counts[0]; i++) {
		const _Atomic uint64_t *cell =
		    map.cells[metric_series_index(metric, i, 0)];

		number += cell == NULL ? 0 : *cell;
	}
	buffer_deinit(&bytes);
	return number;
}

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/os/file.h"
#include "tests/support/suite.h"
#include "tests/support/formats/table_sample.h"

#define PAGE_BYTES 4096
#define ENTRIES_MAX 20000
#define VALUE_BYTES_MAX 1500

/*
 * A folder on a disk if there is one: in memory nothing is ever missing, and
 * of what is to be in the page cache nothing can be seen.
 */
struct disk_folder {
	char path[64];
};

struct streamed_table {
	struct sample sample;
	struct table_summary summary;
	struct table_options options;
	char path[128];
};

static void
make_table(struct streamed_table *table, const struct disk_folder *folder,
    uint64_t number, struct rng *rng)
{
	enum compression compression =
	    (enum compression)rng_below(rng, COMPRESSION_COUNT);
	struct error err;

	*table =
	    (struct streamed_table){.options = sample_options(compression, 0)};
	table->options.number = number;
	sample_init_random(&table->sample, rng, ENTRIES_MAX, VALUE_BYTES_MAX);
	snprintf(table->path, sizeof(table->path), "%s/%d", folder->path,
	    (int)number);
	ASSERT_OK(sample_build(&table->sample, file_system_real(), table->path,
		      &table->options, &table->summary, &err),
	    &err);
}

static void
remove_table(struct streamed_table *table)
{
	CU_ASSERT_EQUAL(unlink(table->path), 0);
	table_summary_deinit(&table->summary);
	sample_deinit(&table->sample);
}

/* How many of the file's pages are in memory. */
static size_t
pages_in_memory(const struct streamed_table *table)
{
	size_t size = (size_t)table->summary.size_bytes;
	size_t count = (size + PAGE_BYTES - 1) / PAGE_BYTES;
	unsigned char *present = calloc(count, 1);
	size_t found = 0;
	int fd = open(table->path, O_RDONLY | O_CLOEXEC);
	void *map = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);

	CU_ASSERT_NOT_EQUAL_FATAL(map, MAP_FAILED);
	CU_ASSERT_EQUAL(mincore(map, size, present), 0);
	for (size_t i = 0; i < count; i++)
		found += present[i] & 1;
	munmap(map, size);
	close(fd);
	free(present);
	return found;
}

static void
forget(const struct streamed_table *table)
{
	struct error err;
	struct file *file;

	ASSERT_OK(
	    file_open(file_system_real(), table->path, &file, &err), &err);
	file_forget_pages(file, 0, table->summary.size_bytes);
	file_close(file);
}

static struct table_reader *
open_table(const struct streamed_table *table)
{
	struct table_reader *reader;
	struct error err;

	ASSERT_OK(table_reader_open(table->path, table->options.number,
		      sample_store_id, 0, NULL, &reader, &err),
	    &err);
	return reader;
}

/* Goes through all of it from its first entry. */
static void
read_all(struct table_reader *reader, const struct sample *sample)
{
	struct iterator *it = table_iterator_create(reader);
	struct error err;
	size_t i = 0;

	ASSERT_OK(iterator_seek(it, SLICE_EMPTY, &err), &err);
	while (it->valid && i < sample->count) {
		CU_ASSERT_TRUE_FATAL(
		    sample_entry_equal(&it->entry, &sample->entries[i]));
		ASSERT_OK(iterator_next(it, &err), &err);
		i++;
	}
	CU_ASSERT_EQUAL(i, sample->count);
	CU_ASSERT_FALSE(it->valid);
	iterator_close(it);
}

static void
folder_init(struct disk_folder *folder)
{
	const char *temporary = getenv("TMPDIR");

	snprintf(folder->path, sizeof(folder->path), "%.32s/stream-XXXXXX",
	    temporary == NULL ? "/var/tmp" : temporary);
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(folder->path));
}

static void
tables_read_through_say_what_they_hold(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct streamed_table tables[3];
	struct table_reader *readers[3];
	struct disk_folder folder;

	folder_init(&folder);
	for (size_t i = 0; i < 3; i++) {
		make_table(&tables[i], &folder, 10 + i, &rng);
		if (rng_below(&rng, 2) == 0)
			forget(&tables[i]);
		readers[i] = open_table(&tables[i]);
		table_reader_read_through(
		    readers[i], i == 0 ? NULL : readers[i - 1]);
	}
	for (size_t i = 0; i < 3; i++)
		read_all(readers[i], &tables[i].sample);
	/* What was given back comes again. */
	read_all(readers[0], &tables[0].sample);
	for (size_t i = 0; i < 3; i++) {
		table_reader_close(readers[i]);
		remove_table(&tables[i]);
	}
	CU_ASSERT_EQUAL(rmdir(folder.path), 0);
}

static void
what_came_from_the_disk_is_given_back_behind_the_reading(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct streamed_table table;
	struct table_reader *reader;
	struct disk_folder folder;
	size_t before;

	folder_init(&folder);
	make_table(&table, &folder, 20, &rng);
	while (table.summary.size_bytes < 8 << 20) {
		remove_table(&table);
		make_table(&table, &folder, 20, &rng);
	}
	/* What is in memory stays there. */
	before = pages_in_memory(&table);
	reader = open_table(&table);
	table_reader_read_through(reader, NULL);
	read_all(reader, &table.sample);
	CU_ASSERT_TRUE(pages_in_memory(&table) >= before / 2);
	table_reader_close(reader);
	forget(&table);
	if (pages_in_memory(&table) < before / 8) {
		reader = open_table(&table);
		table_reader_read_through(reader, NULL);
		read_all(reader, &table.sample);
		CU_ASSERT_TRUE(pages_in_memory(&table) < before * 3 / 4);
		table_reader_close(reader);
	}
	remove_table(&table);
	CU_ASSERT_EQUAL(rmdir(folder.path), 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(tables_read_through_say_what_they_hold),
	    SUITE_CASE(
		what_came_from_the_disk_is_given_back_behind_the_reading),
	};

	return suite_run("table_stream", cases, SUITE_COUNT(cases), argc, argv);
}

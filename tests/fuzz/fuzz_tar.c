/*
 * Tar archives, as kvctl backup restore reads them. No path leaves the target
 * directory, and a file has as many bytes as its member says.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "kvctl/backup/restore/tar_reader.h"
#include "tests/fuzz/fuzz.h"

#define PIECE_BYTES 300
#define BLOCK_BYTES 512
/* Fields of a header. */
#define CHECKSUM_OFFSET 148
#define CHECKSUM_BYTES 8
#define MAGIC_OFFSET 257

static enum status
read_piece(
    void *context, uint8_t *bytes, size_t size, size_t *got, struct error *err)
{
	struct slice *rest = context;

	*got = u64_min(u64_min(size, PIECE_BYTES), rest->size);
	if (*got > 0)
		memcpy(bytes, rest->data, *got);
	*rest = text_behind(*rest, *got);
	return STATUS_OK;
}

static void
check_path(const char *path)
{
	char enclosed[TAR_PATH_BYTES_MAX + 2];

	CHECK(strnlen(path, TAR_PATH_BYTES_MAX) < TAR_PATH_BYTES_MAX);
	snprintf(enclosed, sizeof(enclosed), "/%s/", path);
	CHECK(strstr(enclosed, "/../") == NULL);
	CHECK(strstr(enclosed, "/./") == NULL);
	CHECK(path[0] == '\0' || strstr(enclosed, "//") == NULL);
}

static void
read_archive(struct slice rest)
{
	struct tar_reader *reader;
	struct tar_member member;
	struct error err;
	enum status status = tar_reader_open(read_piece, &rest, &reader, &err);

	while (status == STATUS_OK &&
	    tar_reader_next(reader, &member, &err) == STATUS_OK &&
	    member.kind != TAR_END) {
		uint64_t total = 0;
		struct slice bytes;

		check_path(member.path);
		check_path(member.link);
		do {
			status = tar_reader_content(reader, &bytes, &err);
			total += bytes.size;
		} while (bytes.size > 0);
		CHECK(status != STATUS_OK || total == member.size_bytes);
	}
	tar_reader_close(reader);
}

/* Mutations would otherwise never get past a checksum. */
static void
repair_checksums(uint8_t *data, size_t size)
{
	for (; size >= BLOCK_BYTES; size -= BLOCK_BYTES, data += BLOCK_BYTES) {
		unsigned sum = 0;

		if (data[MAGIC_OFFSET] != 'u')
			continue;
		memset(data + CHECKSUM_OFFSET, ' ', CHECKSUM_BYTES);
		for (size_t i = 0; i < BLOCK_BYTES; i++)
			sum += data[i];
		snprintf((char *)data + CHECKSUM_OFFSET, CHECKSUM_BYTES, "%06o",
		    sum & 0777777);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t *repaired = mem_dup(data, size);

	read_archive(slice_of(data, size));
	repair_checksums(repaired, size);
	read_archive(slice_of(repaired, size));
	mem_free(repaired);
	return 0;
}

#include "kvctl/backup/restore/tar_reader.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"

#define INPUT_BYTES (1u << 20)
#define END_MARKER_BYTES 1024u
#define MAGIC_BYTES 8u
#define SHOWN_BYTES 80

struct tar_reader {
	struct archive *archive;
	tar_read_fn *read;
	void *context;
	struct error failure; /* of `read` */
	bool is_at_end; /* of the input */
	uint64_t read_bytes;
	uint64_t nonzero_end; /* the offset after the last byte that is not 0 */
	uint64_t content_left; /* of the current member */
	uint8_t magic[MAGIC_BYTES]; /* the start of the input */
	uint8_t input[INPUT_BYTES];
};

static la_ssize_t
read_input(struct archive *archive, void *context, const void **out)
{
	struct tar_reader *reader = context;
	size_t got = 0;

	if (reader->failure.code != STATUS_OK ||
	    reader->read(reader->context, reader->input, INPUT_BYTES, &got,
		&reader->failure) != STATUS_OK)
		return -1;
	if (reader->read_bytes < MAGIC_BYTES)
		memcpy(reader->magic + reader->read_bytes, reader->input,
		    u64_min(got, MAGIC_BYTES - reader->read_bytes));
	for (size_t end = got; end > 0; end--) {
		if (reader->input[end - 1] != 0) {
			reader->nonzero_end = reader->read_bytes + end;
			break;
		}
	}
	reader->read_bytes += got;
	reader->is_at_end = got == 0;
	*out = reader->input;
	return (la_ssize_t)got;
}

/* Explains a failure of libarchive. */
static enum status
refuse_input(const struct tar_reader *reader, struct error *err)
{
	if (reader->failure.code != STATUS_OK) {
		*err = reader->failure;
		return err->code;
	}
	if (reader->is_at_end)
		return error_set(err, STATUS_CORRUPT,
		    "the tar archive is truncated: it ends after %" PRIu64
		    " bytes",
		    reader->read_bytes);
	return error_set(err, STATUS_CORRUPT,
	    "the tar archive has a damaged header at byte %" PRId64,
	    (int64_t)archive_read_header_position(reader->archive));
}

/* Explains why the first bytes of the input are not a header. */
static enum status
refuse_start(struct slice start, struct error *err)
{
	static const struct {
		const char *magic;
		const char *program;
	} compressors[] = {
	    {"\x1f\x8b", "gzip"},
	    {"\x28\xb5\x2f\xfd", "zstd"},
	    {"\x50\x2a\x4d\x18", "zstd"}, /* a skippable frame, as of pzstd */
	    {"\xfd\x37\x7a\x58\x5a", "xz"},
	    {"BZh", "bzip2"},
	    {"\x04\x22\x4d\x18", "lz4"},
	};

	for (size_t i = 0; i < sizeof(compressors) / sizeof(*compressors); i++)
		if (slice_starts_with(
			start, slice_of_string(compressors[i].magic)))
			return error_set(err, STATUS_INVALID,
			    "the archive is compressed; pipe it through '%s "
			    "-dc', and give kvctl - in place of its name",
			    compressors[i].program);
	if (start.size == 0)
		return error_set(err, STATUS_CORRUPT, "the archive is empty");
	return error_set(
	    err, STATUS_INVALID, "this is neither a backup nor a tar archive");
}

enum status
tar_reader_open(tar_read_fn *read, void *context, struct tar_reader **out,
    struct error *err)
{
	struct tar_reader *reader = mem_new(sizeof(*reader));

	*out = reader;
	reader->read = read;
	reader->context = context;
	reader->archive = archive_read_new();
	CHECK(reader->archive != NULL &&
	    archive_read_support_format_tar(reader->archive) == ARCHIVE_OK);
	if (archive_read_open(
		reader->archive, reader, NULL, read_input, NULL) == ARCHIVE_OK)
		return STATUS_OK;
	if (reader->failure.code != STATUS_OK)
		return refuse_input(reader, err);
	return refuse_start(
	    slice_of(reader->magic, u64_min(reader->read_bytes, MAGIC_BYTES)),
	    err);
}

void
tar_reader_close(struct tar_reader *reader)
{
	(void)archive_read_free(reader->archive);
	mem_free(reader);
}

/*
 * libarchive also reports the end where the input stops between two members, or
 * where a header was overwritten with zeroes. Reading all of the padding keeps
 * the writer of a pipe from getting SIGPIPE, too.
 */
static enum status
check_end(struct tar_reader *reader, struct error *err)
{
	uint64_t end = (uint64_t)archive_read_header_position(reader->archive);
	const void *ignored;

	while (!reader->is_at_end && reader->nonzero_end <= end)
		if (read_input(reader->archive, reader, &ignored) < 0)
			return refuse_input(reader, err);
	if (reader->nonzero_end > end)
		return error_set(err, STATUS_CORRUPT,
		    "the tar archive is damaged: more data follows its end at "
		    "byte %" PRIu64,
		    end);
	return reader->read_bytes >= end + END_MARKER_BYTES
	    ? STATUS_OK
	    : refuse_input(reader, err);
}

static enum status
refuse_member(struct slice path, const char *reason, struct error *err)
{
	char shown[SHOWN_BYTES];

	text_copy(shown, sizeof(shown), path);
	/* Control characters could move the cursor of a terminal. */
	for (char *at = shown; *at != '\0'; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
	return error_set(
	    err, STATUS_INVALID, "the tar member \"%s\" %s", shown, reason);
}

static enum status
normalize_path(
    struct slice path, char out[TAR_PATH_BYTES_MAX], struct error *err)
{
	struct slice rest = path;
	size_t size = 0;

	if (path.size >= TAR_PATH_BYTES_MAX)
		return refuse_member(path, "has too long a path", err);
	while (rest.size > 0) {
		struct slice name;

		(void)text_cut(&rest, '/', &name);
		if (path.data[0] == '/' ||
		    slice_equal(name, slice_of_string("..")))
			return refuse_member(path,
			    "has an unsafe path, which is absolute or has "
			    "\"..\"",
			    err);
		if (name.size == 0 || slice_equal(name, slice_of_string(".")))
			continue;
		if (size > 0)
			out[size++] = '/';
		memcpy(out + size, name.data, name.size);
		size += name.size;
	}
	out[size] = '\0';
	return STATUS_OK;
}

static enum status
decode_member(
    struct archive_entry *entry, struct tar_member *out, struct error *err)
{
	const char *name = archive_entry_pathname(entry);
	const char *link = archive_entry_hardlink(entry);
	struct slice path = slice_of_string(name != NULL ? name : "");

	if (link != NULL)
		out->kind = TAR_HARD_LINK;
	else if (archive_entry_filetype(entry) == AE_IFDIR)
		out->kind = TAR_DIRECTORY;
	else if (archive_entry_filetype(entry) == AE_IFREG)
		out->kind = TAR_FILE;
	else
		return refuse_member(path,
		    "is a symbolic link or a special file, which no backup has",
		    err);
	if (archive_entry_sparse_count(entry) > 0)
		return refuse_member(path,
		    "is sparse; unpack the archive with tar, and restore the "
		    "directory",
		    err);
	if (out->kind == TAR_FILE)
		out->size_bytes = (uint64_t)archive_entry_size(entry);
	if (normalize_path(path, out->path, err) != STATUS_OK ||
	    (link != NULL &&
		normalize_path(slice_of_string(link), out->link, err) !=
		    STATUS_OK))
		return err->code;
	return out->kind == TAR_DIRECTORY || out->path[0] != '\0'
	    ? STATUS_OK
	    : refuse_member(path, "has no name", err);
}

enum status
tar_reader_next(
    struct tar_reader *reader, struct tar_member *out, struct error *err)
{
	struct archive_entry *entry;
	int result = archive_read_next_header(reader->archive, &entry);

	*out = (struct tar_member){.kind = TAR_END};
	reader->content_left = 0;
	if (result == ARCHIVE_EOF)
		return check_end(reader, err);
	/* With this warning, a name that is not ASCII keeps its bytes. */
	if (result != ARCHIVE_OK &&
	    (result != ARCHIVE_WARN ||
		archive_errno(reader->archive) != EILSEQ))
		return refuse_input(reader, err);
	if (decode_member(entry, out, err) != STATUS_OK)
		return err->code;
	reader->content_left = out->size_bytes;
	return STATUS_OK;
}

enum status
tar_reader_content(
    struct tar_reader *reader, struct slice *out, struct error *err)
{
	const void *bytes;
	la_int64_t offset;
	size_t size;

	*out = SLICE_EMPTY;
	if (reader->content_left == 0)
		return STATUS_OK;
	if (archive_read_data_block(reader->archive, &bytes, &size, &offset) !=
		ARCHIVE_OK ||
	    size == 0 || size > reader->content_left)
		return refuse_input(reader, err);
	reader->content_left -= size;
	*out = slice_of(bytes, size);
	return STATUS_OK;
}

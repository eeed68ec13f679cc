#include "kvctl/migrate/formats/import_reader.h"

#include <ctype.h>
#include <errno.h>
#include <iconv.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/encoding.h"
#include "kvctl/cli/advice.h"
#include "kvctl/migrate/formats/import_commands.h"
#include "kvctl/migrate/formats/import_csv.h"
#include "kvctl/migrate/formats/import_dump.h"
#include "kvctl/migrate/formats/import_input.h"
#include "kvctl/migrate/formats/import_json.h"
#include "kvctl/migrate/formats/import_rdb.h"
#include "kvctl/migrate/formats/long_line.h"
#include "kvctl/migrate/target/key_range.h"

#define READ_BYTES_MIN (1u << 20)
#define JSON_WHOLE_BYTES_MAX (2u << 20) /* see struct import_json */
#define JSON_BUFFERED_BYTES_MAX (16u << 20) /* a longer entry is mapped */
#define BEGINNING_BYTES 16u /* enough to detect the format */
#define DECODED_BYTES_MIN 64u /* enough for any character */

struct import_reader {
	struct import_input *input;
	struct import_input own_input; /* unless the options have one */
	uint64_t read_bytes;
	/* From the options or the byte-order mark. NULL: UTF-8, or bytes. */
	const char *encoding;
	bool has_mark;
	iconv_t decoder; /* NULL: the input is not converted */
	struct buffer raw; /* not yet decoded */
	bool is_undecodable; /* `raw` begins with an invalid character */
	struct buffer text; /* not yet consumed by the readers */
	struct long_line mapped; /* precedes `text` */
	bool is_begun; /* its beginning was looked at */
	bool is_whole; /* no more input follows the text */
	enum import_form form;
	uint64_t line;
	uint64_t next_line;
	uint64_t total_line; /* of a CSV total that no data follows, or 0 */
	struct import_json json;
	struct import_csv csv;
	struct import_dump dump;
	struct import_commands commands;
	struct import_command command; /* the last item of that format */
	struct import_rdb *rdb; /* NULL: the file is none */
	struct import_rdb_options rdb_options;
};

/* How files begin that hold another file, or no text. */
static const struct {
	const char *magic;
	size_t size;
	const char *advice;
	bool is_pipeline; /* the import's command completes the advice */
} packed[] = {
    {"\x1f\x8b", 2, "is compressed; use zcat FILE | ", true},
    {"\x28\xb5\x2f\xfd", 4, "is compressed; use zstdcat FILE | ", true},
    {"\xfd"
     "7zXZ",
	5, "is compressed; use xzcat FILE | ", true},
    /* Valkey puts 7 bytes before the frames of the codec that they name. */
    {"VCS\1\1", 5, "is compressed; use tail -c +8 FILE | lz4cat | ", true},
    {"VCS\1\2", 5, "is compressed; use tail -c +8 FILE | zstdcat | ", true},
    {"BZh", 3, "is compressed; use bzcat FILE | ", true},
    {"PK\x03\x04", 4,
	"is a spreadsheet or a ZIP archive: save the sheet as \"CSV UTF-8\", "
	"or unpack it",
	false},
};

static const struct {
	const char *word;
	enum import_form form;
} forms[] = {
    {"json", IMPORT_FORM_JSON},
    {"jsonl", IMPORT_FORM_JSON},
    {"csv", IMPORT_FORM_CSV},
    {"tsv", IMPORT_FORM_CSV},
    {"commands", IMPORT_FORM_COMMANDS},
    {"resp", IMPORT_FORM_COMMANDS},
    {"etcd", IMPORT_FORM_ETCD},
    {"consul", IMPORT_FORM_CONSUL},
};

bool
import_form_parse(const char *word, enum import_form *out)
{
	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		if (strcmp(word, forms[i].word) != 0)
			continue;
		*out = forms[i].form;
		return true;
	}
	return false;
}

enum status
import_reader_open(const char *path,
    const struct import_reader_options *options, struct import_reader **out,
    struct error *err)
{
	struct import_input input = {0};
	struct import_reader *reader;

	*out = NULL;
	if (options->input == NULL &&
	    import_input_open(&input, path, err) != STATUS_OK)
		return err->code;
	reader = mem_new(sizeof(*reader));
	reader->own_input = input;
	reader->input =
	    options->input != NULL ? options->input : &reader->own_input;
	/* Only a caller that has the input reads a pipe twice. */
	reader->own_input.is_rewound = true;
	reader->form = options->form;
	reader->encoding = options->encoding;
	reader->line = reader->next_line = 1;
	reader->rdb_options = options->rdb;
	reader->csv.options = options->csv;
	reader->json.entry.now_ms = reader->csv.entry.now_ms =
	    options->rdb.now_ms;
	if (!options->rdb.is_at_once)
		reader->json.whole_bytes_max = JSON_WHOLE_BYTES_MAX;
	reader->json.is_partial = options->is_partial;
	reader->dump = (struct import_dump){
	    .skips_leased =
		command_names_have(options->skipped, slice_of_string("LEASED")),
	    .skips_flags =
		command_names_have(options->skipped, slice_of_string("FLAGS")),
	    .skips_sessions = command_names_have(
		options->skipped, slice_of_string("SESSIONS")),
	    .is_partial = options->is_partial,
	    .has_key = options->rdb.has_key,
	    .context = options->rdb.context};
	import_commands_init(&reader->commands);
	*out = reader;
	return STATUS_OK;
}

void
import_reader_close(struct import_reader *reader)
{
	if (reader == NULL)
		return;
	if (reader->input == &reader->own_input)
		import_input_close(reader->input);
	import_dump_deinit(&reader->dump);
	import_json_deinit(&reader->json);
	import_csv_deinit(&reader->csv);
	import_commands_deinit(&reader->commands);
	import_rdb_close(reader->rdb);
	long_line_unmap(&reader->mapped);
	if (reader->decoder != NULL)
		(void)iconv_close(reader->decoder);
	buffer_deinit(&reader->raw);
	buffer_deinit(&reader->text);
	mem_free(reader);
}

struct import_offset
import_reader_place(const struct import_reader *reader)
{
	struct import_offset place = {.line = reader->line,
	    .goes_on = reader->json.goes_on,
	    .has_more = reader->json.parts.has_more,
	    .is_library = reader->json.is_library};

	if (reader->rdb != NULL)
		place = import_rdb_place(reader->rdb);
	place.read_bytes = reader->read_bytes - reader->mapped.rest.size;
	return place;
}

const struct import_contents *
import_reader_contents(const struct import_reader *reader)
{
	return reader->rdb != NULL ? import_rdb_contents(reader->rdb) : NULL;
}

const struct import_dump *
import_reader_dump(const struct import_reader *reader)
{
	return &reader->dump;
}

bool
import_reader_has_whole_store(const struct import_reader *reader)
{
	return reader->rdb != NULL ? !import_rdb_is_part(reader->rdb)
				   : reader->json.has_whole_store;
}

/* Returns true if the first word of the first line is the name of a command. */
static bool
begins_with_command(struct slice text)
{
	struct slice line;
	struct slice name;

	(void)text_cut_line(&text, &line);
	(void)text_cut(&line, ' ', &name);
	return import_command_find(name) >= 0;
}

/* Returns UNKNOWN if there is only whitespace, or if more text must come. */
static enum import_form
guess_form(struct slice text, bool is_whole)
{
	struct slice start = text_skip_whitespace(text);
	bool may_wait = !is_whole && text.size < READ_BYTES_MIN;
	enum import_form form;
	struct slice remark;

	if (start.size == 0)
		return IMPORT_FORM_UNKNOWN;
	if (start.data[0] == '{' || start.data[0] == '[') {
		form = import_dump_detect(start);
		return form != IMPORT_FORM_UNKNOWN || may_wait
		    ? form
		    : IMPORT_FORM_JSON;
	}
	/* Commands may have remarks above them, and tables a title. */
	while (text.size > 0 && text.data[0] == '#')
		(void)text_cut(&text, '\n', &remark);
	if (may_wait && memchr(text.data, '\n', text.size) == NULL)
		return IMPORT_FORM_UNKNOWN;
	if (text.size == 0)
		return IMPORT_FORM_CSV;
	if (text.size > 1 && text.data[0] == '*' && isdigit(text.data[1]))
		return IMPORT_FORM_COMMANDS;
	return begins_with_command(text) ? IMPORT_FORM_COMMANDS
					 : IMPORT_FORM_CSV;
}

static uint64_t
count_lines(struct slice text)
{
	struct slice line;
	uint64_t count = 0;

	while (text_cut(&text, '\n', &line))
		count++;
	return count;
}

static struct slice
current_text(const struct import_reader *reader)
{
	return reader->mapped.mapping != NULL ? reader->mapped.rest
					      : buffer_slice(&reader->text);
}

/* Drops what was taken, so that the text begins with `rest`. */
static void
drop(struct import_reader *reader, struct slice rest)
{
	struct slice text = current_text(reader);
	size_t taken = text.size - rest.size;

	reader->next_line += count_lines(slice_of(text.data, taken));
	if (reader->mapped.mapping != NULL)
		reader->mapped.rest = rest;
	else
		buffer_consume(&reader->text, taken);
}

/* Empty lines belong to no entry. */
static void
drop_empty_lines(struct import_reader *reader)
{
	struct slice text = current_text(reader);
	size_t size = 0;

	while (size < text.size &&
	    (text.data[size] == '\n' ||
		(text.data[size] == '\r' && size + 1 < text.size &&
		    text.data[size + 1] == '\n')))
		size++;
	drop(reader, slice_of(text.data + size, text.size - size));
}

/* Reads up to `size` bytes; *got is 0 at the end alone. */
static enum status
read_bytes(struct import_reader *reader, uint8_t *bytes, size_t size,
    size_t *got, struct error *err)
{
	if (import_input_read(reader->input, bytes, size, got, err) !=
	    STATUS_OK)
		return err->code;
	reader->read_bytes += *got;
	return STATUS_OK;
}

/* The same of an RDB file, whose beginning is in the text. */
static enum status
read_rdb(
    void *context, uint8_t *bytes, size_t size, size_t *got, struct error *err)
{
	struct import_reader *reader = context;
	size_t there = buffer_size(&reader->text);

	if (there == 0)
		return read_bytes(reader, bytes, size, got, err);
	*got = there < size ? there : size;
	memcpy(bytes, buffer_slice(&reader->text).data, *got);
	buffer_consume(&reader->text, *got);
	return STATUS_OK;
}

/*
 * Returns false if decoding would change the syntax of escapes and paths. In
 * glibc's SHIFT_JIS, the bytes of \ and ~ stand for a yen sign and an overline.
 */
static bool
keeps_ascii(const char *encoding, iconv_t decoder)
{
	char ascii[] = "\\~";
	char encoded[DECODED_BYTES_MIN];
	char decoded[DECODED_BYTES_MIN] = "";
	iconv_t encoder = iconv_open(encoding, "UTF-8");
	char *from = ascii;
	char *to = encoded;
	size_t left = strlen(ascii);
	size_t room = sizeof(encoded);

	if ((intptr_t)encoder == -1)
		return false;
	(void)iconv(encoder, &from, &left, &to, &room);
	(void)iconv_close(encoder);
	left = sizeof(encoded) - room;
	room = sizeof(decoded) - 1;
	from = encoded;
	to = decoded;
	(void)iconv(decoder, &from, &left, &to, &room);
	/* Also returns the decoder to its initial state. */
	(void)iconv(decoder, NULL, NULL, &to, &room);
	return strcmp(decoded, ascii) == 0;
}

/* Moves the text that was read so far to `raw`, unless it is UTF-8. */
static enum status
open_decoder(struct import_reader *reader, struct error *err)
{
	struct slice bytes = buffer_slice(&reader->text);
	const char *marked = encoding_remove_mark(&bytes);
	iconv_t decoder;

	buffer_consume(&reader->text, buffer_size(&reader->text) - bytes.size);
	reader->has_mark = marked != NULL;
	if (reader->has_mark)
		reader->encoding = marked;
	if (reader->encoding == NULL && encoding_resembles_utf16(bytes))
		return error_set(err, STATUS_INVALID,
		    "the file is not UTF-8 text; name its encoding, such as "
		    "--encoding UTF-16%s",
		    bytes.data[0] == 0 ? "BE" : "LE");
	if (reader->encoding == NULL ||
	    strcasecmp(reader->encoding, "UTF-8") == 0)
		return STATUS_OK;
	decoder = iconv_open("UTF-8", reader->encoding);
	if ((intptr_t)decoder == -1)
		return error_set(err, STATUS_INVALID,
		    "this system does not know the encoding \"%.40s\"; "
		    "iconv -l lists the names",
		    reader->encoding);
	reader->decoder = decoder;
	if (!keeps_ascii(reader->encoding, decoder))
		return error_set(err, STATUS_INVALID,
		    "the encoding %.40s would change every \\ or ~; for Shift "
		    "JIS, use --encoding CP932",
		    reader->encoding);
	reader->raw = reader->text;
	reader->text = (struct buffer){0};
	return STATUS_OK;
}

/* Looks at the beginning of the file, which is in the text. */
static enum status
begin(struct import_reader *reader, struct error *err)
{
	struct slice bytes = buffer_slice(&reader->text);

	reader->is_begun = true;
	for (size_t i = 0; i < sizeof(packed) / sizeof(packed[0]); i++)
		if (slice_starts_with(
			bytes, slice_of(packed[i].magic, packed[i].size)))
			return error_set(err, STATUS_INVALID, "the file %s%s",
			    packed[i].advice,
			    packed[i].is_pipeline ? ADVICE("import -") : "");
	if (rdb_file_is(bytes)) {
		reader->form = IMPORT_FORM_RDB;
		reader->rdb =
		    import_rdb_create(read_rdb, reader, &reader->rdb_options);
		return STATUS_OK;
	}
	return open_decoder(reader, err);
}

/* Returns 0 or iconv's errno. An empty `raw` flushes what iconv holds back. */
static int
convert(struct import_reader *reader)
{
	size_t left = buffer_size(&reader->raw);
	size_t size = left + DECODED_BYTES_MIN;
	size_t room = size;
	char *from =
	    left > 0 ? (char *)reader->raw.data + reader->raw.start : NULL;
	char *to = (char *)buffer_reserve(&reader->text, size);
	int failure =
	    iconv(reader->decoder, &from, &left, &to, &room) == SIZE_MAX ? errno
									 : 0;

	buffer_commit(&reader->text, size - room);
	buffer_consume(&reader->raw, buffer_size(&reader->raw) - left);
	return failure;
}

/*
 * Appends the characters of `raw` to the text. An invalid one is reported only
 * after the entries before it, so the text does not count as whole.
 */
static void
decode(struct import_reader *reader)
{
	int failure = 0;

	while (
	    buffer_size(&reader->raw) > 0 && (failure == 0 || failure == E2BIG))
		failure = convert(reader);
	if (failure == 0 && reader->is_whole)
		failure = convert(reader);
	/* EINVAL: the rest of the character may come with the next read. */
	reader->is_undecodable =
	    failure != 0 && (failure != EINVAL || reader->is_whole);
	if (reader->is_undecodable)
		reader->is_whole = false;
}

/*
 * Reads on, and more the more there is in the text already. The last line gets
 * the end that it may lack.
 */
static enum status
read_text(struct import_reader *reader, struct error *err)
{
	struct buffer *in =
	    reader->decoder != NULL ? &reader->raw : &reader->text;
	size_t size = buffer_size(&reader->text) + READ_BYTES_MIN;
	/* A long entry is parsed again only when its line or `size` is full. */
	bool is_long = size > 2 * READ_BYTES_MIN;
	size_t got = 0;

	if (reader->is_undecodable)
		return error_set(err, STATUS_INVALID,
		    "the text is not valid %.40s at byte %" PRIu64 "; %s",
		    reader->encoding,
		    reader->read_bytes - buffer_size(&reader->raw),
		    reader->has_mark ? "the file is damaged or truncated"
				     : "check --encoding");
	do {
		if (read_bytes(reader, buffer_reserve(in, size), size, &got,
			err) != STATUS_OK)
			return err->code;
		buffer_commit(in, got);
		reader->is_whole = got == 0;
		size -= got;
		is_long = is_long && size > 0 &&
		    memchr(in->data + in->end - got, '\n', got) == NULL;
		/* From a pipe it may come slowly. */
	} while (!reader->is_whole &&
	    (is_long ||
		(!reader->is_begun && buffer_size(in) < BEGINNING_BYTES)));
	if (!reader->is_begun && begin(reader, err) != STATUS_OK)
		return err->code;
	if (reader->decoder != NULL)
		decode(reader);
	if (reader->is_whole && reader->rdb == NULL)
		buffer_append_byte(&reader->text, '\n');
	return STATUS_OK;
}

/* Returns UNAVAILABLE if the entry has to stay in memory. */
static enum status
map_entry(struct import_reader *reader, struct error *err)
{
	size_t before = buffer_size(&reader->text);

	if (reader->form != IMPORT_FORM_JSON || reader->decoder != NULL)
		return error_set(
		    err, STATUS_UNAVAILABLE, "is a closing quote missing?");
	if (long_line_map(reader->input->fd, &reader->text, &reader->mapped,
		err) != STATUS_OK)
		return err->code;
	reader->is_whole = reader->mapped.is_last;
	reader->read_bytes +=
	    reader->mapped.rest.size + buffer_size(&reader->text) - before;
	return STATUS_OK;
}

/* An entry that continues after the mapped line moves back to the buffer. */
static enum import_found
unmap_entry(struct import_reader *reader, struct error *err)
{
	struct buffer text = {0};

	if (reader->mapped.rest.size > IMPORT_ENTRY_BYTES_MAX) {
		error_set(err, STATUS_INVALID,
		    "an entry of over %u MB begins here, and does not end on "
		    "its line",
		    IMPORT_ENTRY_BYTES_MAX >> 20);
		return IMPORT_BROKEN;
	}
	buffer_append_slice(&text, reader->mapped.rest);
	buffer_append_slice(&text, buffer_slice(&reader->text));
	buffer_deinit(&reader->text);
	reader->text = text;
	long_line_unmap(&reader->mapped);
	return IMPORT_MORE;
}

static enum import_found
check_end(struct import_reader *reader, struct error *err)
{
	/* The last line has been counted, and so has the end that it got. */
	reader->line -= reader->line > 1;
	if (reader->form == IMPORT_FORM_JSON)
		return import_json_end(&reader->json, err);
	return reader->form == IMPORT_FORM_CSV
	    ? import_csv_end(&reader->csv, err)
	    : import_dump_end(&reader->dump, err);
}

static enum import_found
read_more(struct import_reader *reader, struct error *err)
{
	if (reader->mapped.mapping != NULL)
		return unmap_entry(reader, err);
	if (reader->is_whole)
		return check_end(reader, err);
	if (buffer_size(&reader->text) > JSON_BUFFERED_BYTES_MAX) {
		if (map_entry(reader, err) == STATUS_OK)
			return IMPORT_MORE;
		if (err->code != STATUS_UNAVAILABLE)
			return IMPORT_BROKEN;
	}
	if (buffer_size(&reader->text) > IMPORT_ENTRY_BYTES_MAX) {
		err->code = STATUS_INVALID;
		error_wrap(err, "an entry of over %u MB begins here",
		    IMPORT_ENTRY_BYTES_MAX >> 20);
		return IMPORT_BROKEN;
	}
	return read_text(reader, err) == STATUS_OK ? IMPORT_MORE
						   : IMPORT_BROKEN;
}

static enum import_found
read_command(
    struct import_reader *reader, struct import_text *text, struct error *err)
{
	/*
	 * Decoding would change the size of a value, but not its stated length.
	 * With a mark, a shell has converted a file whose lengths are of UTF-8.
	 */
	if (reader->decoder != NULL && !reader->has_mark &&
	    text->rest.data[0] == '*') {
		error_set(err, STATUS_INVALID,
		    "a RESP array contains bytes, not text; omit --encoding");
		return IMPORT_BROKEN;
	}
	return import_commands_next(
	    &reader->commands, text, &reader->command, err);
}

static enum import_found
read_csv_row(struct import_reader *reader, struct import_text *text,
    struct frame_request *out, struct error *err)
{
	enum import_found found = import_csv_next(&reader->csv, text, out, err);
	enum import_csv_role role;

	if (found != IMPORT_ITEM)
		return found;
	role = import_csv_row_role(&reader->csv);
	if (role != IMPORT_CSV_FOOTER)
		reader->total_line =
		    role == IMPORT_CSV_TOTAL ? reader->line : 0;
	return found;
}

uint64_t
import_reader_total_line(const struct import_reader *reader)
{
	return reader->total_line;
}

bool
import_reader_would_wait(const struct import_reader *reader)
{
	return text_skip_whitespace(current_text(reader)).size == 0 &&
	    import_input_is_idle(reader->input);
}

unsigned
import_reader_title_rows(const struct import_reader *reader)
{
	return reader->csv.delimiter != 0 ? reader->csv.rows_above : 0;
}

static enum import_found
read_next(struct import_reader *reader, struct import_text *text,
    struct frame_request *out, struct error *err)
{
	switch (reader->form) {
	case IMPORT_FORM_JSON:
		return import_json_next(&reader->json, text, out, err);
	case IMPORT_FORM_ETCD:
	case IMPORT_FORM_CONSUL:
		reader->dump.is_consul = reader->form == IMPORT_FORM_CONSUL;
		return import_dump_next(&reader->dump, text, out, err);
	case IMPORT_FORM_COMMANDS:
		return read_command(reader, text, err);
	default:
		return read_csv_row(reader, text, out, err);
	}
}

enum status
import_reader_detect(
    struct import_reader *reader, enum import_form *out, struct error *err)
{
	struct slice text = SLICE_EMPTY;

	while (!reader->is_whole && reader->rdb == NULL &&
	    (reader->form == IMPORT_FORM_UNKNOWN ||
		text_skip_whitespace(text).size == 0)) {
		if (read_text(reader, err) != STATUS_OK)
			return err->code;
		if (reader->rdb != NULL)
			break;
		drop_empty_lines(reader);
		text = current_text(reader);
		if (reader->form == IMPORT_FORM_UNKNOWN)
			reader->form = guess_form(text, reader->is_whole);
	}
	*out = reader->rdb != NULL || text_skip_whitespace(text).size > 0
	    ? reader->form
	    : IMPORT_FORM_UNKNOWN;
	return STATUS_OK;
}

enum import_found
import_reader_next(
    struct import_reader *reader, struct frame_request *out, struct error *err)
{
	enum import_form form = reader->form;

	if (!reader->is_begun &&
	    import_reader_detect(reader, &form, err) != STATUS_OK)
		return IMPORT_BROKEN;
	if (form == IMPORT_FORM_UNKNOWN)
		return IMPORT_NOTHING;
	for (;;) {
		struct import_text text = {.is_whole = reader->is_whole};
		enum import_found found = IMPORT_MORE;

		if (reader->rdb != NULL)
			return import_rdb_next(reader->rdb, out, err);
		if (reader->json.parts.has_more)
			return import_json_next(&reader->json, &text, out, err);
		drop_empty_lines(reader);
		reader->line = reader->next_line;
		text.rest = current_text(reader);
		if (text.rest.size > 0) {
			found = read_next(reader, &text, out, err);
			drop(reader, text.rest);
		}
		if (found == IMPORT_MORE)
			found = read_more(reader, err);
		else if (found == IMPORT_NOTHING)
			continue;
		/* The header is looked for in more lines than the first. */
		if (found == IMPORT_BROKEN && reader->form == IMPORT_FORM_CSV &&
		    reader->csv.delimiter == 0)
			reader->line = 1;
		if (found != IMPORT_MORE)
			return found;
	}
}

enum import_found
import_reader_next_command(
    struct import_reader *reader, struct import_command *out, struct error *err)
{
	struct frame_request unused;
	enum import_found found = import_reader_next(reader, &unused, err);

	*out = reader->command;
	return found;
}

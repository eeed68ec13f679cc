#include "kvctl/migrate/formats/import_csv.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/append.h"
#include "common/codec/json_text.h"
#include "common/engine/types/elements.h"
#include "common/protocols/binary/frame_request.h"

/* Titles and empty lines that there may be above a header. */
#define ROWS_ABOVE_MAX 10u

#define DELIMITERS ",;\t|"
#define NAME_SHOWN_BYTES 40
#define TOTAL_LABEL_BYTES_MAX 40u

enum row {
	ROW_TAKEN,
	ROW_CUT, /* the text ends before it does */
	ROW_WRONG,
};

void
import_csv_deinit(struct import_csv *csv)
{
	buffer_deinit(&csv->bytes);
	buffer_deinit(&csv->names);
	import_entry_deinit(&csv->entry);
}

/* Adds the field that ends here: its bytes begin at `start`. */
static void
end_field(struct import_csv *csv, size_t start, bool is_quoted)
{
	struct slice bytes = buffer_slice(&csv->bytes);
	struct slice field = slice_of(bytes.data + start, bytes.size - start);

	if (csv->count < IMPORT_COLUMNS_MAX)
		csv->fields[csv->count++] =
		    csv->trims && !is_quoted ? text_trim(field) : field;
}

/* Takes a row off the text, with its line end, unless it is cut. */
static enum row
take_row(struct import_csv *csv, struct slice *text, char delimiter,
    struct error *err)
{
	enum {
		PLAIN,
		QUOTED,
		AFTER_QUOTES
	} state = PLAIN;
	enum row row = ROW_TAKEN;
	size_t start = 0;

	/* Fields point into the memory, which is enough for the whole row. */
	buffer_clear(&csv->bytes, SIZE_MAX);
	(void)buffer_reserve(&csv->bytes, text->size);
	csv->count = 0;
	for (size_t at = 0; at < text->size; at++) {
		uint8_t byte = text->data[at];
		uint8_t next = at + 1 < text->size ? text->data[at + 1] : 0;
		bool is_end = byte == '\n' || byte == '\r';

		if (state == QUOTED) {
			if (byte == '"' && next != '"') {
				state = AFTER_QUOTES;
				continue;
			}
			at += byte == '"';
		} else if (is_end || byte == (uint8_t)delimiter) {
			end_field(csv, start, state != PLAIN);
			start = buffer_size(&csv->bytes);
			state = PLAIN;
			if (!is_end)
				continue;
			if (byte == '\r' && at + 1 == text->size)
				break;
			at += byte == '\r' && next == '\n' ? 2 : 1;
			*text = slice_of(text->data + at, text->size - at);
			return row;
		} else if (state == AFTER_QUOTES) {
			if (isblank(byte))
				continue;
			error_set(err, STATUS_INVALID,
			    "unexpected text after a closing quote; double "
			    "each quote inside a field");
			row = ROW_WRONG;
		} else if (byte == '"' &&
		    text_trim(slice_of(csv->bytes.data + start,
				  buffer_size(&csv->bytes) - start))
			    .size == 0) {
			csv->bytes.end = start;
			state = QUOTED;
			continue;
		}
		csv->bytes.data[csv->bytes.end++] = byte;
	}
	return ROW_CUT;
}

static bool
picks_columns(const struct import_csv_options *options)
{
	return options->key_column != NULL || options->value_column != NULL ||
	    options->is_hash;
}

static const char *
key_name(const struct import_csv_options *options)
{
	return options->key_column != NULL ? options->key_column : "key";
}

static const char *
value_name(const struct import_csv_options *options)
{
	return options->value_column != NULL ? options->value_column : "value";
}

/* IMPORT_ELEMENTS stands for a field of the hash. */
static enum import_field
find_column(const struct import_csv_options *options, struct slice name)
{
	if (name.size == 0)
		return options->columns != NULL || picks_columns(options)
		    ? IMPORT_IGNORED
		    : IMPORT_UNKNOWN;
	if (!picks_columns(options))
		return import_field_find(name);
	if (slice_is_word(name, key_name(options)))
		return IMPORT_KEY;
	if (!options->is_hash && slice_is_word(name, value_name(options)))
		return IMPORT_VALUE;
	if (slice_is_word(name, "ttl"))
		return IMPORT_TTL;
	return options->is_hash ? IMPORT_ELEMENTS : IMPORT_IGNORED;
}

/* Returns true if the row names the required columns. */
static bool
is_header(struct import_csv *csv)
{
	unsigned found = 0;

	for (unsigned i = 0; i < csv->count; i++) {
		csv->columns[i] =
		    find_column(&csv->options, text_trim(csv->fields[i]));
		found |= 1u << csv->columns[i];
	}
	return (found >> IMPORT_KEY & 1) != 0 &&
	    (found >> (csv->options.is_hash ? IMPORT_ELEMENTS : IMPORT_VALUE) &
		1) != 0;
}

static enum import_found
refuse_header(const struct import_csv *csv, struct error *err)
{
	const struct import_csv_options *options = &csv->options;
	bool has_options = picks_columns(options) || options->columns != NULL;

	error_set(err, STATUS_INVALID, "%s the columns %.40s and %.40s%s",
	    options->columns != NULL ? "--columns must name"
		: has_options        ? "no line at the top of the file names"
			      : "the file is not JSON, Redis commands, or a "
				"table whose first line names",
	    key_name(options),
	    options->is_hash ? "at least one other" : value_name(options),
	    has_options ? "" : "; see --key-column and --columns");
	return IMPORT_BROKEN;
}

static bool
repeats_name(const struct import_csv *csv, unsigned column)
{
	for (unsigned i = 0; i < column; i++)
		if (slice_equal(text_trim(csv->fields[i]),
			text_trim(csv->fields[column])))
			return true;
	return false;
}

/* Keeps the columns that is_header() has found. */
static enum import_found
set_columns(struct import_csv *csv, struct error *err)
{
	csv->column_count = csv->count;
	buffer_clear(&csv->names, SIZE_MAX);
	if (csv->count == IMPORT_COLUMNS_MAX) {
		error_set(err, STATUS_INVALID,
		    "a table must have fewer than %u columns",
		    IMPORT_COLUMNS_MAX);
		return IMPORT_BROKEN;
	}
	for (unsigned i = 0; i < csv->count; i++) {
		struct slice name = csv->fields[i];
		enum import_field field = csv->columns[i];

		csv->trims |= i > 0 && name.size > 0 && name.data[0] == ' ';
		name = text_trim(name);
		sized_append(&csv->names, name);
		if (field == IMPORT_UNKNOWN && name.size > 0)
			error_set(err, STATUS_INVALID,
			    "unknown column \"%.*s\"; the valid columns are "
			    "key, value, ttl, deadline, deadline_ms and db. "
			    "--key-column ignores others",
			    TEXT_SHOWN(name, NAME_SHOWN_BYTES));
		else if (name.size > 0 && field != IMPORT_IGNORED &&
		    repeats_name(csv, i))
			error_set(err, STATUS_INVALID,
			    "two columns have the name \"%.*s\"",
			    TEXT_SHOWN(name, NAME_SHOWN_BYTES));
		else
			continue;
		return IMPORT_BROKEN;
	}
	return IMPORT_NOTHING;
}

/* Takes the header from the options, and the delimiter from the first row. */
static enum import_found
name_columns(
    struct import_csv *csv, const struct import_text *text, struct error *err)
{
	struct slice names = slice_of_string(csv->options.columns);
	bool has_more = true;

	for (csv->count = 0; has_more && csv->count < IMPORT_COLUMNS_MAX;)
		has_more = text_cut(&names, ',', &csv->fields[csv->count++]);
	if (!is_header(csv))
		return refuse_header(csv, err);
	if (set_columns(csv, err) == IMPORT_BROKEN)
		return IMPORT_BROKEN;
	csv->trims = false;
	for (const char *at = DELIMITERS; *at != '\0'; at++) {
		struct slice rest = text->rest;
		enum row row = take_row(csv, &rest, *at, err);

		if (row == ROW_CUT && !text->is_whole)
			return IMPORT_MORE;
		if (row == ROW_TAKEN && csv->count == csv->column_count) {
			csv->delimiter = *at;
			return IMPORT_NOTHING;
		}
	}
	error_set(err, STATUS_INVALID,
	    "the first line does not have the %u columns of --columns",
	    csv->column_count);
	return IMPORT_BROKEN;
}

/*
 * Takes the header, or a line above it. If several delimiters give a header,
 * the shortest counts, because a pipe may not have delivered the longer ones.
 */
static enum import_found
take_header(struct import_csv *csv, struct import_text *text, struct error *err)
{
	struct slice rest = text->rest;
	enum row row = ROW_TAKEN;
	size_t most_left = 0;
	bool is_cut = false;

	for (const char *at = DELIMITERS; *at != '\0'; at++) {
		rest = text->rest;
		row = take_row(csv, &rest, *at, err);
		is_cut |= row == ROW_CUT;
		if (row == ROW_TAKEN && is_header(csv) &&
		    (csv->delimiter == 0 || rest.size > most_left)) {
			csv->delimiter = *at;
			most_left = rest.size;
		}
	}
	if (csv->delimiter != 0) {
		/* Later attempts have overwritten the fields and columns. */
		(void)take_row(csv, &text->rest, csv->delimiter, err);
		(void)is_header(csv);
		return set_columns(csv, err);
	}
	if (is_cut && !text->is_whole)
		return IMPORT_MORE;
	if (row == ROW_CUT || ++csv->rows_above > ROWS_ABOVE_MAX)
		return refuse_header(csv, err);
	text->rest = rest;
	return IMPORT_NOTHING;
}

/* Returns true for 86.400 or 1,500: a fraction, or thousands? */
static bool
is_ambiguous(struct slice text)
{
	if (text.size < 5 || text.size > 7 || text.data[0] == '0')
		return false;
	for (size_t i = 0; i < text.size; i++)
		if (i == text.size - 4
			? text.data[i] != '.' && text.data[i] != ','
			: !isdigit(text.data[i]))
			return false;
	return true;
}

/* Sets the value to the hash of the row's fields. */
static enum status
make_hash(struct import_csv *csv, struct frame_request *out, struct error *err)
{
	struct buffer *mutation = &csv->entry.value;
	struct slice names = buffer_slice(&csv->names);
	struct slice name;

	if (csv->count < csv->column_count)
		return error_set(err, STATUS_INVALID,
		    "the line has %u fields, and the table has %u columns",
		    csv->count, csv->column_count);
	buffer_clear(mutation, SIZE_MAX);
	elements_begin_value(mutation, VALUE_HASH, false);
	for (unsigned i = 0; sized_take(&names, &name); i++)
		if (csv->columns[i] == IMPORT_ELEMENTS)
			elements_add(mutation, name, csv->fields[i]);
	out->opcode = FRAME_OPCODE_ELEMENTS;
	out->value = buffer_slice(mutation);
	return import_check(out, err);
}

/* Makes an entry of the row's fields. */
static enum status
read_row(struct import_csv *csv, struct frame_request *out, struct error *err)
{
	size_t ignored;
	bool has_value = false;

	*out = (struct frame_request){.opcode = FRAME_OPCODE_PUT};
	if (!json_text_measure(buffer_slice(&csv->bytes), &ignored))
		return error_set(
		    err, STATUS_INVALID, "the line" IMPORT_NOT_UTF8);
	for (unsigned i = 0; i < csv->count; i++) {
		struct slice text = csv->fields[i];
		enum import_field field =
		    i < csv->column_count ? csv->columns[i] : IMPORT_UNKNOWN;
		bool is_bytes = field == IMPORT_KEY || field == IMPORT_VALUE;

		has_value |= field == IMPORT_VALUE;
		if (!is_bytes)
			text = text_trim(text);
		if (field == IMPORT_ELEMENTS || field == IMPORT_IGNORED ||
		    (!is_bytes && text.size == 0))
			continue;
		if (field == IMPORT_UNKNOWN)
			return error_set(err, STATUS_INVALID,
			    "the line has more fields than the header; quote a "
			    "value that contains \"%c\"",
			    csv->delimiter);
		if ((field == IMPORT_TTL || field == IMPORT_TTL_MS) &&
		    is_ambiguous(text))
			return error_set(err, STATUS_INVALID,
			    "the %s %.*s is ambiguous; write it without a "
			    "thousands separator, or with a unit such as ms",
			    import_field_name(field), (int)text.size,
			    (const char *)text.data);
		if (import_entry_set(&csv->entry, field, text, out, err) !=
		    STATUS_OK)
			return err->code;
	}
	if (csv->options.is_hash)
		return make_hash(csv, out, err);
	return has_value
	    ? import_check(out, err)
	    : error_set(err, STATUS_INVALID, "the line has no value");
}

/*
 * Returns true if the text begins with one of the words, as "Total (EUR)" and
 * "Total:" do, and "totally", "total_users" and "total:7" do not.
 */
static bool
has_label(struct slice text, const char *const *words)
{
	if (text.size > TOTAL_LABEL_BYTES_MAX)
		return false;
	for (; *words != NULL; words++) {
		size_t size = strlen(*words);

		if (text.size < size ||
		    !slice_is_word(slice_of(text.data, size), *words))
			continue;
		/* 0xc2 begins a no-break space. */
		if (text.size == size || text.data[size] == ' ' ||
		    text.data[size] == '(' || text.data[size] == 0xc2 ||
		    (text.data[size] == ':' && text.size == size + 1))
			return true;
	}
	return false;
}

/* Returns true for text with letters and no digit, unlike "3 EUR" or "-". */
static bool
is_plain_text(struct slice text)
{
	bool has_letter = false;

	for (size_t i = 0; i < text.size; i++) {
		if (isdigit(text.data[i]))
			return false;
		has_letter |= isalpha(text.data[i]) != 0;
	}
	return has_letter;
}

enum import_csv_role
import_csv_row_role(const struct import_csv *csv)
{
	static const char *const totals[] = {"total", "totals", "grand total",
	    "subtotal", "sub-total", "sub total", "sum", "totale", "totaal",
	    "eindtotaal", "summe", "gesamt", "gesamtsumme", "gesamtergebnis",
	    "ergebnis", "somme", "suma", "soma", "summa", "razem", "toplam",
	    /* Russian */
	    "Итого", "Итог", "Общий итог", "Всего",
	    /* Japanese, Chinese and Korean */
	    "合計", "総計", "合计", "总计", "합계", NULL};
	static const char *const statistics[] = {
	    "average", "mean", "median", "count", "min", "max", NULL};
	bool is_total = false;
	bool is_statistic = false;
	bool has_text = false;
	unsigned filled = 0;

	for (unsigned i = 0; i < csv->count && i < csv->column_count; i++) {
		struct slice text = text_trim(csv->fields[i]);
		/* The first column need not be the key's. */
		bool is_label = csv->columns[i] == IMPORT_KEY ||
		    (i == 0 && csv->columns[i] != IMPORT_VALUE);

		filled += text.size > 0;
		if (is_label && has_label(text, totals))
			is_total = true;
		else if (is_label && has_label(text, statistics))
			is_statistic = true;
		else
			has_text |= is_plain_text(text);
	}
	if (is_total && !has_text)
		return IMPORT_CSV_TOTAL;
	return is_statistic || filled == 1 ? IMPORT_CSV_FOOTER
					   : IMPORT_CSV_DATA;
}

enum import_found
import_csv_end(const struct import_csv *csv, struct error *err)
{
	if (csv->delimiter != 0 || csv->rows_above == 0)
		return IMPORT_NOTHING;
	return refuse_header(csv, err);
}

enum import_found
import_csv_next(struct import_csv *csv, struct import_text *text,
    struct frame_request *out, struct error *err)
{
	enum row row;

	if (text->rest.size == 0)
		return IMPORT_MORE;
	if (csv->delimiter == 0 && csv->options.columns == NULL)
		return take_header(csv, text, err);
	if (csv->delimiter == 0) {
		enum import_found found = name_columns(csv, text, err);

		if (found != IMPORT_NOTHING)
			return found;
	}
	row = take_row(csv, &text->rest, csv->delimiter, err);
	if (row == ROW_CUT && !text->is_whole)
		return IMPORT_MORE;
	if (row == ROW_CUT) {
		error_set(
		    err, STATUS_INVALID, "a quoted field has no closing quote");
		return IMPORT_BROKEN;
	}
	if (row == ROW_WRONG)
		return IMPORT_WRONG;
	/* Spreadsheets save empty rows as delimiters alone. */
	if (buffer_size(&csv->bytes) == 0 ||
	    (csv->count == 1 && text_trim(csv->fields[0]).size == 0))
		return IMPORT_NOTHING;
	return read_row(csv, out, err) == STATUS_OK ? IMPORT_ITEM
						    : IMPORT_WRONG;
}

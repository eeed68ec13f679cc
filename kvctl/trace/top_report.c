#include "kvctl/trace/top_report.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "kvctl/cli/amount_text.h"
#include "kvctl/cli/output.h"
#include "kvctl/trace/top_model.h"

#define ROWS_DEFAULT 10u

/* With at least this many rows, blank lines separate the sections. */
#define ROWS_LOOSE 36u

#define JSON_ROWS_MAX 20u

/* Workers often wait briefly for a core; report it from this percentage. */
#define DELAYED_MIN 10

struct page {
	struct top_model *model;
	const struct top_page *options;
	struct buffer *out;
	size_t column;
	size_t section_rows; /* of each, without its heading */
};

/* About how wide a terminal shows a character: those of East Asia are wide. */
static size_t
width_of(const char *character)
{
	const uint8_t *bytes = (const uint8_t *)character;

	if (bytes[0] < 0x80)
		return strlen(character);
	return bytes[0] >= 0xf0 || (bytes[0] >= 0xe3 && bytes[0] <= 0xed) ? 2
									  : 1;
}

/* Appends what there is room for. */
static void
put(struct page *page, struct slice text)
{
	char character[OUTPUT_CHARACTER_BYTES];

	while (text.size > 0) {
		size_t size = output_character(text, character);
		size_t width = width_of(character);

		if (page->options->columns > 0 &&
		    page->column + width > page->options->columns)
			return;
		buffer_append(page->out, character, strlen(character));
		page->column += width;
		text = slice_of(text.data + size, text.size - size);
	}
}

static void PRINTF_LIKE(2, 3) print(struct page *page, const char *format, ...)
{
	char text[256];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	put(page, slice_of_string(text));
}

static void
end_line(struct page *page)
{
	if (page->options->is_terminal)
		buffer_append(page->out, "\x1b[0m\x1b[K\r", 8);
	buffer_append_byte(page->out, '\n');
	page->column = 0;
}

static void
put_heading(struct page *page, const char *text)
{
	bool is_loose =
	    page->options->rows == 0 || page->options->rows >= ROWS_LOOSE;

	if (is_loose)
		end_line(page);
	if (page->options->is_terminal)
		buffer_append(page->out, "\x1b[7m", 4);
	print(page, "%s", text);
	while (
	    page->options->is_terminal && page->column < page->options->columns)
		print(page, " ");
	end_line(page);
}

static uint64_t
per_second(const struct page *page, uint64_t count)
{
	return page->model->seconds > 0
	    ? (uint64_t)((double)count / page->model->seconds + 0.5)
	    : 0;
}

/* Formats a rate per second. A small rate is not rounded to zero. */
static void
write_rate(const struct page *page, uint64_t count, char out[AMOUNT_TEXT_BYTES])
{
	double seconds = page->model->seconds;

	if (count > 0 && seconds > 0 && (double)count / seconds < 9.95)
		snprintf(
		    out, AMOUNT_TEXT_BYTES, "%.1f", (double)count / seconds);
	else
		amount_text_count(per_second(page, count), out);
}

static void
put_totals(struct page *page)
{
	const struct top_model *model = page->model;
	char requests[AMOUNT_TEXT_BYTES];
	char errors[AMOUNT_TEXT_BYTES];
	char bytes[AMOUNT_TEXT_BYTES];
	char oldest[AMOUNT_TEXT_BYTES];
	uint64_t clients = 0;
	uint64_t writes = 0;
	uint64_t oldest_us = 0;

	for (size_t i = 0; i < model->worker_count; i++) {
		clients += model->workers[i].clients;
		writes += model->workers[i].writes;
		if (model->workers[i].oldest_us > oldest_us)
			oldest_us = model->workers[i].oldest_us;
	}
	write_rate(page, model->requests, requests);
	write_rate(page, model->errors, errors);
	amount_text_size(per_second(page, model->bytes), bytes);
	amount_text_duration(oldest_us, oldest);
	print(page, "%s requests/s, %s errors/s, %s/s, %" PRIu64 " clients",
	    requests, errors, bytes, clients);
	if (writes > 0)
		print(page, ", %" PRIu64 " writes pending for %s", writes,
		    oldest);
	end_line(page);
}

static void
put_workers(struct page *page)
{
	const struct top_model *model = page->model;

	print(page, "busy:");
	for (size_t i = 0; i < model->worker_count; i++) {
		const struct top_worker *worker = &model->workers[i];

		if (worker->busy < 0)
			continue;
		print(page, "  %s %d%%", worker->name, worker->busy);
		if (worker->delayed >= DELAYED_MIN)
			print(page, " (CPU wait: %d%%)", worker->delayed);
	}
	if (model->lost > 0)
		print(page, "  (%" PRIu64 " lines lost)", model->lost);
	end_line(page);
}

static void
put_key(struct page *page, unsigned database, struct slice key)
{
	if (database != 0)
		print(page, "[db %u] ", database);
	put(page, key);
}

static void
put_key_name(struct page *page, struct slice name)
{
	put_key(page, name.data[0], slice_of(name.data + 1, name.size - 1));
}

static void
set_key_name(json_t *object, struct slice name)
{
	output_set_number(object, "db", name.data[0]);
	output_set(object, "key", slice_of(name.data + 1, name.size - 1));
}

static void
put_client_name(struct page *page, struct slice name)
{
	struct slice user;
	struct slice client;

	(void)text_cut(&name, '\0', &user);
	(void)text_cut(&name, '\0', &client);
	put(page, client);
	print(page, " ");
	put(page, name);
	print(page, " ");
	put(page, user);
}

static void
set_client_name(json_t *object, struct slice name)
{
	struct slice part;

	(void)text_cut(&name, '\0', &part);
	output_set(object, "user", part);
	(void)text_cut(&name, '\0', &part);
	output_set(object, "client", part);
	output_set(object, "protocol", name);
}

/* The tables of counts by name, and how each displays its names. */
static const struct table {
	const char *word;
	const char *heading;
	void (*put_name)(struct page *page, struct slice name);
	void (*set_name)(json_t *object, struct slice name);
	const char *member; /* without set_name(), it is the name */
} tables[TOP_TABLES] = {
    [TOP_COMMANDS] = {"commands",
	"     PER S   ERRORS     BYTES/S     MEDIAN        P99    SLOWEST  "
	"COMMAND",
	put, NULL, "command"},
    [TOP_CLIENTS] = {"clients",
	"     PER S   ERRORS     BYTES/S  CLIENT, PROTOCOL, USER",
	put_client_name, set_client_name, NULL},
    [TOP_USERS] = {"users", "     PER S   ERRORS     BYTES/S  USER", put, NULL,
	"user"},
    [TOP_KEYS] = {"keys", "     PER S   ERRORS     BYTES/S  HOTTEST KEY",
	put_key_name, set_key_name, NULL},
};

static void
put_times(struct page *page, const struct top_count *count)
{
	const uint64_t times[] = {top_count_quantile(count, 500),
	    top_count_quantile(count, 990), count->longest_us};
	char text[AMOUNT_TEXT_BYTES];

	for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
		amount_text_duration(times[i], text);
		print(page, " %10s", text);
	}
}

static const struct name_table *
sorted(struct top_model *model, enum top_table which)
{
	top_counts_sort(&model->counts[which], which == TOP_KEYS);
	return &model->counts[which].table;
}

static void
put_table(struct page *page, enum top_table which)
{
	const struct table *table = &tables[which];
	const struct name_table *all = sorted(page->model, which);

	put_heading(page, table->heading);
	for (size_t i = 0; i < all->count && i < page->section_rows; i++) {
		const struct top_count *count = all->all[i];
		char requests[AMOUNT_TEXT_BYTES];
		char errors[AMOUNT_TEXT_BYTES];
		char bytes[AMOUNT_TEXT_BYTES];

		write_rate(page, count->requests, requests);
		write_rate(page, count->errors, errors);
		amount_text_size(per_second(page, count->bytes), bytes);
		print(page, "%10s %8s %11s", requests, errors, bytes);
		if (which == TOP_COMMANDS)
			put_times(page, count);
		print(page, "  ");
		table->put_name(page, count->named.name);
		end_line(page);
	}
}

static void
put_largest(struct page *page)
{
	const struct top_model *model = page->model;

	put_heading(page, "      SIZE  LARGEST KEY (over 8 KiB)");
	if (!model->has_largest || model->largest_count == 0) {
		print(page, "            %s",
		    model->has_largest ? "none" : "searching ...");
		end_line(page);
	}
	for (size_t i = 0; i < model->largest_count && i < page->section_rows;
	     i++) {
		char size[AMOUNT_TEXT_BYTES];

		amount_text_size(model->largest[i].bytes, size);
		print(page, "%10s  ", size);
		put_key(page, model->largest[i].database,
		    buffer_slice(&model->largest[i].key));
		end_line(page);
	}
}

void
top_report_text(
    struct top_model *model, const struct top_page *options, struct buffer *out)
{
	struct page page = {.model = model, .options = options, .out = out};
	bool has_users = model->counts[TOP_USERS].table.count > 1;
	size_t sections = has_users ? 5 : 4;
	size_t taken = 3 + sections * (options->rows >= ROWS_LOOSE ? 2 : 1);

	page.section_rows = ROWS_DEFAULT;
	if (options->rows > 0)
		page.section_rows = options->rows > taken + sections
		    ? (options->rows - taken) / sections
		    : 1;
	if (options->head != NULL) {
		print(&page, "%s", options->head);
		end_line(&page);
	}
	put_totals(&page);
	put_workers(&page);
	for (int i = 0; i < TOP_TABLES; i++)
		if (i != TOP_USERS || has_users)
			put_table(&page, (enum top_table)i);
	put_largest(&page);
}

/* JSON */

static json_t *
json_of(struct top_model *model, enum top_table which)
{
	const struct table *table = &tables[which];
	const struct name_table *all = sorted(model, which);
	json_t *array = json_array();

	for (size_t i = 0; i < all->count && i < JSON_ROWS_MAX; i++) {
		const struct top_count *count = all->all[i];
		json_t *object = json_object();

		output_set_number(object, "requests", count->requests);
		output_set_number(object, "errors", count->errors);
		output_set_number(object, "bytes", count->bytes);
		output_set_number(object, "waited_us", count->waited_us);
		output_set_number(object, "longest_us", count->longest_us);
		if (table->set_name != NULL)
			table->set_name(object, count->named.name);
		else
			output_set(object, table->member, count->named.name);
		if (which == TOP_COMMANDS) {
			output_set_number(object, "median_us",
			    top_count_quantile(count, 500));
			output_set_number(
			    object, "p99_us", top_count_quantile(count, 990));
		}
		json_array_append_new(array, object);
	}
	return array;
}

static json_t *
json_of_percent(int percent)
{
	return percent >= 0 ? json_integer(percent) : json_null();
}

static json_t *
json_of_workers(const struct top_model *model)
{
	json_t *array = json_array();

	for (size_t i = 0; i < model->worker_count; i++) {
		const struct top_worker *worker = &model->workers[i];

		json_array_append_new(array,
		    json_pack("{s:s, s:o, s:o, s:I, s:I, s:I}", "name",
			worker->name, "busy_percent",
			json_of_percent(worker->busy), "no_core_percent",
			json_of_percent(worker->delayed), "clients",
			(json_int_t)worker->clients, "writes_due",
			(json_int_t)worker->writes, "oldest_us",
			(json_int_t)worker->oldest_us));
	}
	return array;
}

static json_t *
json_of_largest(const struct top_model *model)
{
	json_t *array = json_array();

	for (size_t i = 0; i < model->largest_count; i++) {
		json_t *object = json_object();

		output_set_number(object, "db", model->largest[i].database);
		output_set(object, "key", buffer_slice(&model->largest[i].key));
		output_set_number(object, "bytes", model->largest[i].bytes);
		json_array_append_new(array, object);
	}
	return array;
}

json_t *
top_report_json(struct top_model *model)
{
	json_t *object = json_pack("{s:f, s:I, s:I, s:I, s:I, s:o}", "seconds",
	    model->seconds, "requests", (json_int_t)model->requests, "errors",
	    (json_int_t)model->errors, "bytes", (json_int_t)model->bytes,
	    "lost", (json_int_t)model->lost, "workers", json_of_workers(model));

	for (int i = 0; i < TOP_TABLES; i++)
		json_object_set_new(
		    object, tables[i].word, json_of(model, (enum top_table)i));
	json_object_set_new(object, "largest", json_of_largest(model));
	return object;
}

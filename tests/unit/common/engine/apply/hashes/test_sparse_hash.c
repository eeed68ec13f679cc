/* Sparse hashes and their conversions, compared with a model. */
#include <stdio.h>

#include "common/base/rng.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/reader/value_view.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

#define FIELDS 4000u
#define LONG_BYTES 100u
#define SHORT_BYTES 4u
#define BATCHES_MAX 3000u
#define TOMBSTONE_HASHES (1u << 16)

struct field {
	unsigned size; /* 0: absent */
	uint8_t byte;
	uint64_t deadline_ms;
	bool is_owed; /* the scan under way must still return it */
};

static struct memory_store *store;
static struct tcp_store reads;
static struct batch_builder batch;
static struct field model[FIELDS];
static struct rng rng;
static uint64_t now_ms;
static bool has_deadlines;
static uint64_t scan_cursor;
static unsigned scan_count;
static uint64_t scanned_hashes;

static bool
is_live(const struct field *field)
{
	return field->size > 0 &&
	    (field->deadline_ms == 0 || field->deadline_ms > now_ms);
}

/* Writing */

static void
add_command(struct buffer *mutation)
{
	const struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("h"),
	    .value = buffer_slice(mutation),
	    .delta = elements_rules(buffer_slice(mutation)) | 3};

	CU_ASSERT_TRUE_FATAL(batch_builder_add(&batch, &command));
	buffer_deinit(mutation);
}

static void
send(void)
{
	batch_builder_end_group(&batch);
	(void)memory_store_write(store, &batch);
}

static void
enable_rules(void)
{
	const struct command command = command_enable_apply_v3();

	CU_ASSERT_TRUE_FATAL(batch_builder_add(&batch, &command));
	send();
}

static void
begin(bool with_deadlines)
{
	store = memory_store_create();
	reads = memory_store_reads(store);
	now_ms = reads.time(reads.context).now_ms;
	rng.state = suite_seed();
	memset(model, 0, sizeof(model));
	has_deadlines = with_deadlines;
	scan_cursor = VALUE_CURSOR_END;
	scan_count = 0;
}

static void
end(void)
{
	batch_builder_deinit(&batch);
	memory_store_close(store);
}

/* Sets `count` fields from `first` on, or with the size 0 deletes them. */
static void
add_change(struct field *fields, unsigned first, unsigned count, unsigned size)
{
	struct field field = {.size = size, .byte = (uint8_t)rng_next(&rng)};
	struct buffer mutation = {0};
	uint8_t value[LONG_BYTES];
	char name[16];

	memset(value, field.byte, size);
	if (size > 0 && has_deadlines && rng_below(&rng, 2) == 0) {
		field.deadline_ms = now_ms + 1 + rng_below(&rng, 100000);
		field_change_begin(&mutation,
		    &(struct field_change){.op = ELEMENTS_SET_FIELDS,
			.flags = FIELD_ABSOLUTE,
			.time_ms = field.deadline_ms});
	} else {
		elements_begin(&mutation,
		    size > 0 ? ELEMENTS_PUT : ELEMENTS_REMOVE, VALUE_HASH);
	}
	for (unsigned i = first; i < first + count && i < FIELDS; i++) {
		snprintf(name, sizeof(name), "%u", i);
		elements_add(
		    &mutation, slice_of_string(name), slice_of(value, size));
		field.is_owed = is_live(&fields[i]) && fields[i].is_owed;
		fields[i] = field;
	}
	add_command(&mutation);
}

static void
write_all(unsigned size)
{
	for (unsigned i = 0; i < FIELDS; i += 500) {
		add_change(model, i, 500, size);
		send();
	}
}

/* Reading */

static struct value_view
open_hash(void)
{
	struct value_view view;
	struct tcp_entry entry;
	struct error err;
	bool found;

	ASSERT_OK(reads.get(reads.context, 0, slice_of_string("h"), &entry,
		      &found, &err),
	    &err);
	CU_ASSERT_TRUE_FATAL(found && value_view_open(&reads, &entry, &view));
	return view;
}

static uint32_t
sparse_buckets(void)
{
	return open_hash().buckets.large.sparse_buckets;
}

static unsigned
number_of(struct slice name)
{
	unsigned number = 0;

	for (size_t i = 0; i < name.size; i++)
		number = 10 * number + name.data[i] - '0';
	CU_ASSERT_TRUE_FATAL(number < FIELDS);
	return number;
}

static struct field *
check_field(const struct element *element)
{
	struct field *field = &model[number_of(element->member)];

	CU_ASSERT_TRUE_FATAL(is_live(field) &&
	    element->value.size == field->size &&
	    element->value.data[field->size - 1] == field->byte);
	return field;
}

/* Reads a page of a random size, and returns the next cursor. */
static uint64_t
read_page(uint64_t cursor, bool is_reverse, unsigned seen[FIELDS])
{
	const struct value_view view = open_hash();
	struct buffer memory = {0};
	const struct page_request request = {
	    .cursor = (uint32_t)(cursor - is_reverse),
	    .is_reverse = is_reverse,
	    .count_max = 1 + (uint32_t)rng_below(&rng, 100),
	    .bytes_max = rng_below(&rng, 10000),
	    .memory = &memory};
	struct value_page page;
	struct element element;
	struct error err;

	ASSERT_OK(value_view_page(&view, &request, &page, &err), &err);
	CU_ASSERT_TRUE_FATAL(
	    is_reverse ? page.next < cursor : page.next > cursor);
	page.from = is_reverse ? 0 : request.cursor;
	while (value_page_next(&page, &element))
		seen[check_field(&element) - model]++;
	buffer_deinit(&memory);
	return page.next;
}

static void
check_pages(bool is_reverse)
{
	static unsigned seen[FIELDS];
	uint64_t cursor = is_reverse ? VALUE_CURSOR_END : 0;

	memset(seen, 0, sizeof(seen));
	while (cursor != (is_reverse ? 0 : VALUE_CURSOR_END))
		cursor = read_page(cursor, is_reverse, seen);
	for (unsigned i = 0; i < FIELDS; i++)
		CU_ASSERT_EQUAL_FATAL(seen[i], is_live(&model[i]));
}

/* Continues a scan that spans many batches, as HSCAN does. */
static void
continue_scan(void)
{
	static unsigned seen[FIELDS];

	for (int i = 0; i < 20 && scan_cursor != VALUE_CURSOR_END; i++)
		scan_cursor = read_page(scan_cursor, false, seen);
	if (scan_cursor != VALUE_CURSOR_END)
		return;
	for (unsigned i = 0; i < FIELDS; i++) {
		CU_ASSERT_TRUE_FATAL(
		    !model[i].is_owed || !is_live(&model[i]) || seen[i] == 1);
		model[i].is_owed = is_live(&model[i]);
		seen[i] = 0;
	}
	scan_cursor = 0;
	scan_count++;
}

/* Subtracts a stored bucket from the metadata. */
static void
subtract_bucket(void *context, const struct tcp_entry *entry)
{
	struct large *large = context;
	struct hash_field field;
	struct packed fields;
	uint32_t bucket;

	if (!large_bucket_take(entry->key, &bucket) || bucket % 2 != 0)
		return;
	CU_ASSERT_TRUE_FATAL(packed_open(entry->value, &fields));
	CU_ASSERT_EQUAL_FATAL(fields.type == VALUE_TIMED_HASH,
	    hash_fields_next_deadline(fields, 0) != 0);
	while (hash_field_next(&fields, &field)) {
		CU_ASSERT_EQUAL_FATAL(
		    large_bucket_of(large, field.name), bucket);
		CU_ASSERT_EQUAL_FATAL(field.deadline_ms,
		    model[number_of(field.name)].deadline_ms);
		large->count--;
		large->bytes -= element_size(
		    VALUE_HASH, &(struct element){field.name, field.value});
	}
}

static void
check_all(void)
{
	struct large large = open_hash().buckets.large;
	const struct tcp_range all = {.database = ELEMENTS_DATABASE,
	    .steps_max = SIZE_MAX,
	    .entries_max = SIZE_MAX,
	    .bytes_max = SIZE_MAX};
	struct buffer resume = {0};
	struct error err;
	bool is_end;

	ASSERT_OK(reads.scan(reads.context, &all, subtract_bucket, &large,
		      &resume, &is_end, &err),
	    &err);
	CU_ASSERT_TRUE_FATAL(is_end && large.count == 0 && large.bytes == 0);
	memory_store_set_steps(store, 2 + rng_below(&rng, 300));
	check_pages(false);
	check_pages(true);
	memory_store_set_steps(store, SIZE_MAX);
}

/* Random batches */

/* Ends the batch with a POP, which must also find the batch's own buckets. */
static void
send_with_pop(uint32_t count)
{
	struct buffer mutation = {0};
	struct reply_command popped = {0};
	struct reply_cursor cursor;
	struct reply_group group = {0};
	struct element element;
	struct packed fields = {0};
	struct reply reply;

	elements_pop(&mutation, VALUE_HASH, count, rng_next(&rng));
	add_command(&mutation);
	batch_builder_end_group(&batch);
	reply = memory_store_write(store, &batch);
	cursor = reply_cursor_at_start(&reply);
	for (uint32_t i = 0; i < reply.group_count; i++)
		CU_ASSERT_TRUE_FATAL(reply_cursor_next_group(&cursor, &group));
	for (uint32_t i = 0; i < group.command_count; i++)
		CU_ASSERT_TRUE_FATAL(
		    reply_cursor_next_command(&cursor, &popped));
	CU_ASSERT_EQUAL_FATAL(group.result, GROUP_APPLIED);
	CU_ASSERT_TRUE_FATAL(packed_open(popped.old, &fields));
	CU_ASSERT_EQUAL_FATAL(fields.count, count);
	while (packed_next(&fields, &element))
		*check_field(&element) = (struct field){0};
}

/* The change is undone, with the conversion that it has caused. */
static void
add_failing_group(unsigned size)
{
	static struct field ignored[FIELDS];
	const struct command check = {.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_PRESENT,
	    .key = slice_of_string("absent")};

	add_change(ignored, (unsigned)rng_below(&rng, FIELDS), 20, size);
	CU_ASSERT_TRUE_FATAL(batch_builder_add(&batch, &check));
	batch_builder_end_group(&batch);
}

static void
add_reclaim(void)
{
	struct buffer mutation = {0};

	field_change_begin(&mutation,
	    &(struct field_change){.op = ELEMENTS_RECLAIM,
		.flags = FIELD_ABSOLUTE,
		.time_ms = now_ms});
	add_command(&mutation);
}

/* Most changes give their fields `size`. The first 40 fields are only set. */
static void
send_random_batch(unsigned size)
{
	for (uint64_t left = 1 + rng_below(&rng, 4); left > 0; left--) {
		bool is_opposite = rng_below(&rng, 50) == 0;
		unsigned count = rng_below(&rng, 8) == 0 ? 60 : 3;

		if (rng_below(&rng, 10) == 0)
			add_failing_group(size);
		add_change(model, 40 + (unsigned)rng_below(&rng, FIELDS - 40),
		    is_opposite ? 1 : count,
		    !is_opposite    ? size
			: size == 0 ? LONG_BYTES
				    : 0);
		batch_builder_end_group(&batch);
	}
	add_change(model, 0, rng_below(&rng, 4) == 0 ? 40 : 30, LONG_BYTES);
	if (has_deadlines)
		add_reclaim();
	if (!has_deadlines && rng_below(&rng, 4) == 0)
		send_with_pop(1 + (uint32_t)rng_below(&rng, 3));
	else
		send();
	memory_store_set_now(store, now_ms += rng_below(&rng, 20));
}

/* Runs until the hash has that many sparse buckets, or has passed them. */
static void
run_until(unsigned size, uint32_t goal)
{
	bool is_below = sparse_buckets() < goal;

	for (unsigned i = 0;
	     is_below ? sparse_buckets() < goal : sparse_buckets() > goal;
	     i++) {
		CU_ASSERT_TRUE_FATAL(i < BATCHES_MAX);
		send_random_batch(size);
		continue_scan();
		if (i % 64 == 0)
			check_all();
	}
	check_all();
}

static void
run_model(bool with_deadlines)
{
	begin(with_deadlines);
	write_all(LONG_BYTES);
	CU_ASSERT_EQUAL(sparse_buckets(), 0);
	enable_rules();
	/* It shrinks while it is half converted. */
	run_until(LONG_BYTES, BUCKETS_MAX / 2);
	run_until(0, 0);
	CU_ASSERT_TRUE(open_hash().buckets.large.buckets < 1024);
	run_until(LONG_BYTES, BUCKETS_MAX);
	run_until(SHORT_BYTES, BUCKETS_MAX / 2);
	run_until(LONG_BYTES, BUCKETS_MAX);
	run_until(SHORT_BYTES, 0);
	CU_ASSERT_TRUE(scan_count > 10);
	end();
}

/* Cases */

static void
a_hash_equals_its_model_through_all_conversions(void)
{
	run_model(false);
}

static void
a_hash_with_deadlines_equals_its_model_too(void)
{
	run_model(true);
}

static void
begin_sparse(void)
{
	begin(false);
	enable_rules();
	write_all(LONG_BYTES);
	write_all(LONG_BYTES);
	CU_ASSERT_EQUAL_FATAL(sparse_buckets(), BUCKETS_MAX);
}

static void
a_command_converts_a_few_buckets(void)
{
	const uint32_t widest = BUCKETS_MAX / 1024;
	uint32_t before;

	begin(false);
	write_all(LONG_BYTES);
	enable_rules();
	add_change(model, 0, 1, 0);
	send();
	CU_ASSERT_EQUAL(sparse_buckets(), 0);
	while ((before = sparse_buckets()) < BUCKETS_MAX) {
		add_change(model, 0, 1, LONG_BYTES);
		send();
		CU_ASSERT_TRUE_FATAL(sparse_buckets() > before &&
		    sparse_buckets() - before <= 5 * widest);
	}
	add_change(model, 100, FIELDS, 0);
	send();
	CU_ASSERT_TRUE(sparse_buckets() >= BUCKETS_MAX - 16 * widest);
	while ((before = sparse_buckets()) > 0) {
		add_change(model, 0, 1, LONG_BYTES);
		send();
		CU_ASSERT_TRUE_FATAL(sparse_buckets() < before &&
		    before - sparse_buckets() <= 16 * widest);
	}
	check_all();
	end();
}

static void
a_merge_across_the_boundary_moves_it(void)
{
	const uint32_t merged_width = BUCKETS_MAX / 1024;
	uint32_t before;

	begin(false);
	write_all(LONG_BYTES);
	enable_rules();
	while ((before = sparse_buckets()) < BUCKETS_MAX / 4 ||
	    before % merged_width == 0) {
		add_change(model, 0, 1, LONG_BYTES);
		send();
	}
	add_change(model, 700, FIELDS, 0);
	send();
	CU_ASSERT_EQUAL(sparse_buckets(), before + merged_width / 2);
	check_all();
	end();
}

static void
new_fields_are_gathered_by_the_command_that_adds_them(void)
{
	begin_sparse();
	add_change(model, 100, FIELDS, 0);
	send();
	add_change(model, 100, FIELDS, SHORT_BYTES);
	send();
	check_all();
	end();
}

/* Deletes and sets all fields but the first 40. */
static void
replace_fields(void)
{
	for (unsigned i = 40; i < FIELDS; i += 40) {
		add_change(model, i, 40, 0);
		send();
		add_change(model, i, 40, LONG_BYTES);
		send();
	}
}

static void
a_hash_whose_fields_are_replaced_becomes_dense(void)
{
	for (int with_deadlines = 0; with_deadlines < 2; with_deadlines++) {
		begin_sparse();
		has_deadlines = with_deadlines;
		for (unsigned round = 1; round <= 8; round++) {
			CU_ASSERT_EQUAL(sparse_buckets(), BUCKETS_MAX);
			replace_fields();
			CU_ASSERT_EQUAL(open_hash().buckets.large.removed_count,
			    round * (FIELDS - 40));
		}
		replace_fields();
		CU_ASSERT_EQUAL(sparse_buckets(), 0);
		write_all(LONG_BYTES);
		CU_ASSERT_EQUAL(sparse_buckets(), 0);
		check_all();
		end();
	}
}

static void
sets_and_short_fields_stay_dense(void)
{
	struct buffer mutation = {0};
	char name[LONG_BYTES + 1];

	begin(false);
	enable_rules();
	for (unsigned size = 0; size < 2; size++) {
		for (unsigned i = 0; i < 8000; i++) {
			elements_begin(&mutation, ELEMENTS_PUT,
			    size == 0 ? VALUE_HASH : VALUE_SET);
			snprintf(name, sizeof(name), "%0*u",
			    size == 0 ? 60 : 100, i);
			elements_add(
			    &mutation, slice_of_string(name), SLICE_EMPTY);
			add_command(&mutation);
		}
		send();
		CU_ASSERT_TRUE(open_hash().buckets.large.buckets > 1024);
		CU_ASSERT_EQUAL(sparse_buckets(), 0);
		CU_ASSERT_TRUE(batch_builder_add(&batch,
		    &(struct command){
			.op = COMMAND_DELETE, .key = slice_of_string("h")}));
	}
	end();
}

static void
a_pop_takes_all_fields_that_its_batch_has_left(void)
{
	struct tcp_entry entry;
	struct error err;
	bool found;

	begin_sparse();
	add_change(model, 0, 100, 0);
	send();
	add_change(model, 100, 2400, 0);
	add_change(model, 0, 100, SHORT_BYTES);
	send_with_pop(FIELDS - 2400);
	ASSERT_OK(reads.get(reads.context, 0, slice_of_string("h"), &entry,
		      &found, &err),
	    &err);
	CU_ASSERT_FALSE(found);
	end();
}

/* Returns the number of the field. */
static unsigned
pick(const struct value_view *view, uint64_t *lookups)
{
	struct value_pick picked;
	struct error err;

	ASSERT_OK(value_view_pick(view, &rng, &picked, &err), &err);
	CU_ASSERT_TRUE_FATAL(picked.is_found);
	*lookups = picked.lookups;
	return (unsigned)(check_field(&picked.element) - model);
}

/* A pick of the next field after a random hash would give about 11 * FIELDS. */
static void
every_field_is_picked_equally_often(void)
{
	static unsigned counts[FIELDS];
	const unsigned mean = 10;
	struct value_view view;
	uint64_t squares = 0;

	begin_sparse();
	view = open_hash();
	for (unsigned i = 0; i < mean * FIELDS; i++) {
		uint64_t lookups;

		counts[pick(&view, &lookups)]++;
	}
	for (unsigned i = 0; i < FIELDS; i++)
		squares += (counts[i] - mean) * (counts[i] - mean);
	/* Chi-squared, whose standard deviation is 90. */
	CU_ASSERT_TRUE(squares / mean < FIELDS + 600);
	end();
}

static void
a_pick_finds_the_only_live_field_and_counts_the_others(void)
{
	uint64_t all_lookups = 0;
	struct value_view view;

	begin_sparse();
	has_deadlines = true;
	for (unsigned i = 1; i < FIELDS; i += 50)
		while (model[i].deadline_ms == 0)
			add_change(model, i, 50, LONG_BYTES);
	send();
	memory_store_set_now(store, now_ms += 200000);
	view = open_hash();
	for (int i = 0; i < 100; i++) {
		uint64_t lookups;

		CU_ASSERT_EQUAL_FATAL(pick(&view, &lookups), 0);
		all_lookups += lookups;
	}
	/* The draws take 400 lookups, and half of the expired fields 500. */
	CU_ASSERT_TRUE(all_lookups / 100 > 650);
	end();
}

/* Scans a store that has a tombstone after every TOMBSTONE_HASHES hashes. */
static enum status
scan_tombstones(void *context, const struct tcp_range *range,
    void (*on_entry)(void *visitor, const struct tcp_entry *entry),
    void *visitor, struct buffer *resume, bool *is_end, struct error *err)
{
	struct tcp_range reached = *range;
	struct large_key key;
	enum status status;
	uint32_t start;
	uint64_t end;

	CU_ASSERT_TRUE_FATAL(large_bucket_take(range->start, &start));
	end = start + range->steps_max * (uint64_t)TOMBSTONE_HASHES;
	key =
	    large_bucket_key(open_hash().buckets.large.version, (uint32_t)end);
	if (end <= UINT32_MAX &&
	    slice_compare(large_key_slice(&key), range->end) < 0)
		reached.end = large_key_slice(&key);
	scanned_hashes += end - start;
	status = memory_store_reads(store).scan(
	    context, &reached, on_entry, visitor, resume, is_end, err);
	if (*is_end && reached.end.data != range->end.data) {
		buffer_append_slice(resume, reached.end);
		*is_end = false;
	}
	return status;
}

static void
a_pick_passes_the_tombstones_once_and_counts_them(void)
{
	struct value_view view;

	begin_sparse();
	add_change(model, 3, FIELDS, 0);
	send();
	reads.scan = scan_tombstones;
	view = open_hash();
	CU_ASSERT_TRUE_FATAL(view.buckets.large.sparse_buckets > 0);
	for (int i = 0; i < 100; i++) {
		uint64_t lookups;

		scanned_hashes = 0;
		(void)pick(&view, &lookups);
		CU_ASSERT_TRUE_FATAL(
		    scanned_hashes < VALUE_CURSOR_END * 11 / 10);
		CU_ASSERT_TRUE_FATAL(
		    16 * lookups >= scanned_hashes / TOMBSTONE_HASHES);
	}
	end();
}

static void
the_metadata_has_the_boundary_above_the_count_of_buckets(void)
{
	static const char golden[] = "\x21\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3\4"
				     "\x80\x88\x80\x80\x80\x80\x80\x10";
	struct large large = {.type = VALUE_HASH,
	    .version = 1,
	    .seed = 2,
	    .count = 3,
	    .bytes = 4,
	    .buckets = 1024,
	    .sparse_buckets = 1u << 21};
	uint8_t bytes[LARGE_HEAD_BYTES_MAX];
	struct large decoded;

	CU_ASSERT_TRUE(slice_equal(
	    large_head(&large, bytes), slice_of(golden, sizeof(golden) - 1)));
	CU_ASSERT_TRUE(large_open(large_head(&large, bytes), &decoded) &&
	    decoded.buckets == 1024 && decoded.sparse_buckets == 1u << 21);
	large.type = VALUE_SET;
	CU_ASSERT_FALSE(large_open(large_head(&large, bytes), &decoded));
	large.type = VALUE_HASH;
	large.sparse_buckets++;
	CU_ASSERT_FALSE(large_open(large_head(&large, bytes), &decoded));
	large.sparse_buckets = BUCKETS_MAX + (1u << 21);
	CU_ASSERT_FALSE(large_open(large_head(&large, bytes), &decoded));
}

static void
the_metadata_has_the_removed_fields_after_the_buckets(void)
{
	static const char golden[] =
	    "\xa1\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3\4\5\x80\x80\x20";
	struct large large = {.type = VALUE_HASH,
	    .version = 1,
	    .seed = 2,
	    .count = 3,
	    .bytes = 4,
	    .buckets = 5,
	    .removed_count = REMOVED_COUNT_MAX};
	uint8_t bytes[LARGE_HEAD_BYTES_MAX];
	struct slice head = large_head(&large, bytes);
	struct large decoded;

	CU_ASSERT_TRUE(slice_equal(head, slice_of(golden, sizeof(golden) - 1)));
	CU_ASSERT_TRUE(large_open(head, &decoded) &&
	    decoded.removed_count == REMOVED_COUNT_MAX);
	CU_ASSERT_EQUAL(large_version(head), 1);
	large.type = VALUE_SET;
	CU_ASSERT_FALSE(large_open(large_head(&large, bytes), &decoded));
	large.type = VALUE_HASH;
	large.removed_count++;
	CU_ASSERT_FALSE(large_open(large_head(&large, bytes), &decoded));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_hash_equals_its_model_through_all_conversions),
	    SUITE_CASE(a_hash_with_deadlines_equals_its_model_too),
	    SUITE_CASE(a_command_converts_a_few_buckets),
	    SUITE_CASE(a_merge_across_the_boundary_moves_it),
	    SUITE_CASE(new_fields_are_gathered_by_the_command_that_adds_them),
	    SUITE_CASE(a_hash_whose_fields_are_replaced_becomes_dense),
	    SUITE_CASE(sets_and_short_fields_stay_dense),
	    SUITE_CASE(a_pop_takes_all_fields_that_its_batch_has_left),
	    SUITE_CASE(every_field_is_picked_equally_often),
	    SUITE_CASE(a_pick_finds_the_only_live_field_and_counts_the_others),
	    SUITE_CASE(a_pick_passes_the_tombstones_once_and_counts_them),
	    SUITE_CASE(
		the_metadata_has_the_boundary_above_the_count_of_buckets),
	    SUITE_CASE(the_metadata_has_the_removed_fields_after_the_buckets),
	};

	return suite_run("sparse_hash", cases, SUITE_COUNT(cases), argc, argv);
}

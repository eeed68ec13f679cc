#include <stdio.h>

#include "common/engine/reader/key_level.h"
#include "tests/support/suite.h"

#define DIRECTORIES 50
#define FILES 400

/* Each directory "dNN/" is preceded by the key "dNN", and has FILES keys. */
#define KEYS (DIRECTORIES * (FILES + 1))

struct counting_store {
	char keys[KEYS][16];
	size_t inspected;
	size_t values_read;
	size_t scan_count;
	size_t cold_scan; /* every such scan makes no progress; 0: none */
};

static enum status
scan_keys(void *context, const struct tcp_range *range,
    void (*on_entry)(void *visitor, const struct tcp_entry *entry),
    void *visitor, struct buffer *resume, bool *is_end, struct error *err)
{
	struct counting_store *store = context;
	size_t count = 0;

	*is_end = false;
	store->scan_count++;
	if (store->cold_scan > 0 && store->scan_count % store->cold_scan == 0) {
		buffer_replace(
		    resume, range->is_reverse ? range->end : range->start);
		return STATUS_OK;
	}
	for (size_t i = 0; i < KEYS; i++) {
		struct slice key = slice_of_string(
		    store->keys[range->is_reverse ? KEYS - 1 - i : i]);

		if (slice_compare(key, range->start) < 0 ||
		    (range->end.size > 0 &&
			slice_compare(key, range->end) >= 0))
			continue;
		if (count == range->entries_max || count == range->steps_max) {
			buffer_replace(resume, key);
			if (range->is_reverse)
				buffer_append_byte(resume, 0);
			return STATUS_OK;
		}
		count++;
		store->inspected++;
		store->values_read += !range->keys_only;
		on_entry(visitor, &(struct tcp_entry){.key = key});
	}
	*is_end = true;
	return STATUS_OK;
}

static void
append_name(void *names, const struct tcp_entry *entry)
{
	buffer_append_slice(names, entry->key);
}

static void
list_level(struct counting_store *store, bool is_reverse, struct buffer *names)
{
	const struct key_level level = {0, slice_of_string("/")};
	struct buffer position = {0};
	bool is_end = false;

	while (!is_end) {
		struct tcp_range range = {.is_reverse = is_reverse,
		    .steps_max = 2048,
		    .entries_max = 7,
		    .bytes_max = SIZE_MAX};
		struct buffer resume = {0};
		struct error err;

		*(is_reverse ? &range.end : &range.start) =
		    buffer_slice(&position);
		CU_ASSERT_EQUAL(key_level_scan(&level,
				    &(struct tcp_store){
					.context = store, .scan = scan_keys},
				    &range,
				    &(struct key_level_visitor){
					append_name, names, &resume, &is_end},
				    &err),
		    STATUS_OK);
		buffer_deinit(&position);
		position = resume;
	}
	buffer_deinit(&position);
}

static void
check_level(bool is_reverse, size_t cold_scan)
{
	static struct counting_store store;
	struct buffer wanted = {0};
	struct buffer names = {0};

	store = (struct counting_store){.cold_scan = cold_scan};
	for (unsigned i = 0; i < KEYS; i++)
		snprintf(store.keys[i], sizeof(store.keys[i]),
		    i % (FILES + 1) == 0 ? "d%02u" : "d%02u/%03u",
		    i / (FILES + 1), i % (FILES + 1));
	for (unsigned i = 0; i < DIRECTORIES; i++) {
		unsigned number = is_reverse ? DIRECTORIES - 1 - i : i;

		buffer_printf(&wanted,
		    is_reverse ? "d%02u/d%02u" : "d%02ud%02u/", number, number);
	}
	list_level(&store, is_reverse, &names);
	CU_ASSERT(slice_equal(buffer_slice(&names), buffer_slice(&wanted)));
	CU_ASSERT(store.inspected <= 8 * DIRECTORIES);
	CU_ASSERT_EQUAL(store.values_read, DIRECTORIES);
	buffer_deinit(&wanted);
	buffer_deinit(&names);
}

static void
cost_follows_the_names_and_not_the_keys(void)
{
	check_level(false, 0);
	check_level(true, 0);
}

static void
scan_resumes_after_a_wait_for_the_disk(void)
{
	for (size_t cold_scan = 5; cold_scan < 9; cold_scan++) {
		check_level(false, cold_scan);
		check_level(true, cold_scan);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(cost_follows_the_names_and_not_the_keys),
	    SUITE_CASE(scan_resumes_after_a_wait_for_the_disk),
	};

	return suite_run("key_level", cases, SUITE_COUNT(cases), argc, argv);
}

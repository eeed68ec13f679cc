/* test_import_rdb - values that take several writes, and corruption in them. */
#include "kvctl/migrate/formats/import_rdb.h"

#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/engine/types/elements.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/rdb/rdb.h"
#include "tests/support/suite.h"

#define NOW_MS UINT64_C(1000000000000)
#define ELEMENTS 100000u
#define NO_CHECKSUM "\0\0\0\0\0\0\0\0"

/* Types, as rdb_types.h has them. */
#define STRING "\x00"
#define LIST "\x01"

static enum status
read_slice(
    void *context, uint8_t *bytes, size_t size, size_t *got, struct error *err)
{
	struct slice *rest = context;

	(void)err;
	*got = rest->size < size ? rest->size : size;
	memcpy(bytes, rest->data, *got);
	rest->data += *got;
	rest->size -= *got;
	return STATUS_OK;
}

static void
begin_file(struct buffer *file)
{
	buffer_append(file, "REDIS0011", 9);
}

static void
end_file(struct buffer *file)
{
	buffer_append(file, "\xff" NO_CHECKSUM, 9);
}

static void
add_string(struct buffer *file, const char *key, const char *value)
{
	buffer_append(file, STRING, 1);
	rdb_append_bytes(file, slice_of_string(key));
	rdb_append_bytes(file, slice_of_string(value));
}

/* Elements "0", "1" and so on; the one at `large` has `large_bytes` bytes. */
static void
add_list(struct buffer *file, unsigned large, size_t large_bytes)
{
	buffer_append(file, LIST, 1);
	rdb_append_bytes(file, slice_of_string("list"));
	rdb_append_size(file, ELEMENTS);
	for (unsigned i = 0; i < ELEMENTS; i++) {
		char text[16];

		if (i == large) {
			rdb_append_size(file, large_bytes);
			memset(buffer_reserve(file, large_bytes), 'x',
			    large_bytes);
			buffer_commit(file, large_bytes);
			continue;
		}
		snprintf(text, sizeof(text), "%u", i);
		rdb_append_bytes(file, slice_of_string(text));
	}
}

/* Takes the elements of a part of the list, which must be the next ones. */
static void
check_part(struct slice list, bool is_first, unsigned *next)
{
	struct packed rest = elements_named(list);
	struct element element;

	CU_ASSERT_TRUE(elements_check(list));
	CU_ASSERT_EQUAL(elements_continue(list), !is_first);
	while (packed_next(&rest, &element)) {
		char text[16];

		snprintf(text, sizeof(text), "%u", (*next)++);
		CU_ASSERT_TRUE(
		    slice_equal(element.member, slice_of_string(text)));
	}
}

static void
a_large_value_comes_in_parts_that_go_on_with_each_other(void)
{
	struct buffer file = {0};
	struct frame_request request;
	struct import_rdb *rdb;
	struct slice rest;
	struct error err;
	unsigned parts = 0;
	unsigned next = 0;

	begin_file(&file);
	add_list(&file, ELEMENTS, 0);
	add_string(&file, "a", "1");
	end_file(&file);
	rest = buffer_slice(&file);
	rdb = import_rdb_create(
	    read_slice, &rest, &(struct import_rdb_options){.now_ms = NOW_MS});
	do {
		CU_ASSERT_EQUAL_FATAL(
		    import_rdb_next(rdb, &request, &err), IMPORT_ITEM);
		CU_ASSERT_EQUAL(import_rdb_place(rdb).goes_on, parts > 0);
		check_part(request.value, parts == 0, &next);
		parts++;
	} while (import_rdb_place(rdb).has_more);
	CU_ASSERT_TRUE(parts > 1);
	CU_ASSERT_EQUAL(next, ELEMENTS);
	CU_ASSERT_EQUAL(import_rdb_next(rdb, &request, &err), IMPORT_ITEM);
	CU_ASSERT_FALSE(import_rdb_place(rdb).goes_on);
	CU_ASSERT_TRUE(slice_equal(request.key, slice_of_string("a")));
	CU_ASSERT_EQUAL(import_rdb_next(rdb, &request, &err), IMPORT_NOTHING);
	import_rdb_close(rdb);
	buffer_deinit(&file);
}

/* Reads until the first failure. The last item before it deletes the key. */
static enum import_found
read_to_failure(struct import_rdb *rdb, struct error *err)
{
	struct frame_request request = {0};
	enum import_found found;
	enum frame_opcode last;

	do {
		last = request.opcode;
		found = import_rdb_next(rdb, &request, err);
	} while (found == IMPORT_ITEM);
	CU_ASSERT_EQUAL(last, FRAME_OPCODE_DELETE);
	CU_ASSERT_TRUE(import_rdb_place(rdb).goes_on);
	CU_ASSERT_PTR_NOT_NULL(strstr(err->text, "key list: "));
	return found;
}

static void
a_file_that_ends_in_a_value_leaves_nothing_of_it(void)
{
	struct buffer file = {0};
	struct import_rdb *rdb;
	struct slice rest;
	struct error err;

	begin_file(&file);
	add_list(&file, ELEMENTS, 0);
	rest = buffer_slice(&file);
	rest.size -= 100;
	rdb = import_rdb_create(
	    read_slice, &rest, &(struct import_rdb_options){.now_ms = NOW_MS});
	CU_ASSERT_EQUAL(read_to_failure(rdb, &err), IMPORT_BROKEN);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "the file ends here"));
	CU_ASSERT_EQUAL(import_rdb_place(rdb).line, buffer_size(&file) - 100);
	import_rdb_close(rdb);
	buffer_deinit(&file);
}

static void
an_element_that_is_too_large_leaves_nothing_of_its_value(void)
{
	struct buffer file = {0};
	struct frame_request request;
	struct import_rdb *rdb;
	struct slice rest;
	struct error err;

	begin_file(&file);
	add_list(&file, ELEMENTS - 10, ELEMENT_BYTES_MAX + 1);
	add_string(&file, "a", "1");
	end_file(&file);
	rest = buffer_slice(&file);
	rdb = import_rdb_create(
	    read_slice, &rest, &(struct import_rdb_options){.now_ms = NOW_MS});
	CU_ASSERT_EQUAL(read_to_failure(rdb, &err), IMPORT_WRONG);
	/* The following keys are read. */
	CU_ASSERT_EQUAL(import_rdb_next(rdb, &request, &err), IMPORT_ITEM);
	CU_ASSERT_TRUE(slice_equal(request.key, slice_of_string("a")));
	import_rdb_close(rdb);
	buffer_deinit(&file);
}

static void
a_value_that_has_to_be_one_write_is_one_or_wrong(void)
{
	struct buffer file = {0};
	struct frame_request request;
	struct import_rdb *rdb;
	struct slice rest;
	struct error err;

	begin_file(&file);
	add_list(&file, ELEMENTS, 0);
	add_list(&file, 0, 10 << 20);
	add_list(&file, 0, 17 << 20);
	end_file(&file);
	rest = buffer_slice(&file);
	rdb = import_rdb_create(read_slice, &rest,
	    &(struct import_rdb_options){.now_ms = NOW_MS, .is_at_once = true});
	for (int i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(
		    import_rdb_next(rdb, &request, &err), IMPORT_ITEM);
		CU_ASSERT_FALSE(import_rdb_place(rdb).has_more);
	}
	CU_ASSERT_EQUAL(import_rdb_next(rdb, &request, &err), IMPORT_WRONG);
	import_rdb_close(rdb);
	buffer_deinit(&file);
}

static void
the_copy_of_a_replica_tells_the_database_of_its_stream(void)
{
	struct buffer file = {0};
	struct frame_request request;
	struct import_rdb *rdb;
	struct slice rest;
	struct error err;

	begin_file(&file);
	buffer_append(&file, "\xfa", 1);
	rdb_append_bytes(&file, slice_of_string("repl-stream-db"));
	rdb_append_string(&file, slice_of_string("5"));
	add_string(&file, "a", "1");
	end_file(&file);
	rest = buffer_slice(&file);
	rdb = import_rdb_create(
	    read_slice, &rest, &(struct import_rdb_options){.now_ms = NOW_MS});
	CU_ASSERT_EQUAL(import_rdb_next(rdb, &request, &err), IMPORT_ITEM);
	CU_ASSERT_EQUAL(request.database, 0);
	CU_ASSERT_EQUAL(import_rdb_contents(rdb)->stream_database, 5);
	import_rdb_close(rdb);
	buffer_deinit(&file);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_large_value_comes_in_parts_that_go_on_with_each_other),
	    SUITE_CASE(a_file_that_ends_in_a_value_leaves_nothing_of_it),
	    SUITE_CASE(
		an_element_that_is_too_large_leaves_nothing_of_its_value),
	    SUITE_CASE(a_value_that_has_to_be_one_write_is_one_or_wrong),
	    SUITE_CASE(the_copy_of_a_replica_tells_the_database_of_its_stream),
	};

	return suite_run("import_rdb", cases, SUITE_COUNT(cases), argc, argv);
}

/* The payload of FUNCTION RESTORE, and the stored catalog of libraries. */
#include "frontend/redis/commands/scripts/function_catalog.h"
#include "common/protocols/rdb/function_dump.h"
#include "tests/fuzz/fuzz.h"

#define CODE_BYTES_MAX 4096

/* The fuzzer cannot guess a checksum, so the input gets a valid one. */
static void
check_dump(struct slice input)
{
	struct buffer signed_dump = {0};
	struct buffer code = {0};
	struct slice dump;
	struct error err;

	buffer_append_slice(&signed_dump, input);
	function_dump_finish(&signed_dump);
	dump = buffer_slice(&signed_dump);
	CHECK(function_dump_open(&dump, &err) == STATUS_OK);
	CHECK(slice_equal(dump, input));
	while (function_dump_next(&dump, CODE_BYTES_MAX, &code, &err) ==
	    STATUS_OK) {
		CHECK(buffer_size(&code) <= CODE_BYTES_MAX);
		buffer_clear(&code, SIZE_MAX);
	}
	buffer_deinit(&code);
	buffer_deinit(&signed_dump);
}

/* Whatever decodes is encoded to the same bytes. */
static void
check_catalog(const struct slice input)
{
	struct slice libraries = input;
	struct buffer encoded = {0};
	struct library_record library;

	while (library_record_next(&libraries, &library)) {
		struct slice functions = library.functions;
		struct function_record function;
		struct buffer records = {0};

		while (function_record_next(&functions, &function))
			function_record_add(&records, &function);
		CHECK(slice_starts_with(
		    library.functions, buffer_slice(&records)));
		buffer_deinit(&records);
		library_record_add(&encoded, &library);
	}
	CHECK(slice_starts_with(input, buffer_slice(&encoded)));
	buffer_deinit(&encoded);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	check_dump(slice_of(data, size));
	check_catalog(slice_of(data, size));
	return 0;
}

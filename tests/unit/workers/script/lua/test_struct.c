#include "tests/support/lua/lua_check.h"
#include "tests/support/suite.h"

static void
integers_have_the_order_and_size_of_the_format(void)
{
	CU_ASSERT_TRUE(lua_holds("struct.pack('<i>i', 1, 1) =="
				 "'\\1\\0\\0\\0\\0\\0\\0\\1'"));
	CU_ASSERT_TRUE(lua_holds("struct.pack('bhi3', -1, 258, -2) =="
				 "'\\255\\2\\1\\254\\255\\255'"));
	CU_ASSERT_TRUE(lua_holds("struct.unpack('i3', '\\254\\255\\255') =="
				 "-2"));
	CU_ASSERT_TRUE(lua_holds("struct.unpack('>I3', '\\1\\0\\2') == 65538"));
	CU_ASSERT_TRUE(lua_holds("struct.unpack('>d', struct.pack('>d', 0.1))"
				 "== 0.1"));
}

static void
values_are_aligned_when_told_to(void)
{
	CU_ASSERT_TRUE(lua_holds("struct.size('bd') == 9"));
	CU_ASSERT_TRUE(lua_holds("struct.size('!bd') == 16"));
	CU_ASSERT_TRUE(lua_holds("struct.size('!4bd') == 12"));
	CU_ASSERT_TRUE(lua_holds("struct.pack('!2bi', 1, 2) =="
				 "'\\1\\0\\2\\0\\0\\0'"));
	CU_ASSERT_TRUE(
	    lua_fails("struct.size('!3')", "alignment 3 is not a power of 2"));
}

static void
strings_end_or_have_a_size(void)
{
	CU_ASSERT_TRUE(lua_holds("struct.pack('sc2c0', 'ab', 'cde', 'fg') =="
				 "'ab\\0cdfg'"));
	CU_ASSERT_TRUE(lua_holds("table.concat({struct.unpack('sc1bc0', "
				 "'ab\\0c\\2def')}, ' ') == 'ab c de 8'"));
	CU_ASSERT_TRUE(lua_fails("struct.pack('c4', 'abc')",
	    "bad argument #3 to 'pack' (string too short)"));
	CU_ASSERT_TRUE(lua_fails(
	    "struct.unpack('s', 'abc')", "unfinished string in data"));
	CU_ASSERT_TRUE(lua_fails(
	    "struct.unpack('c0', 'abc')", "format 'c0' needs a previous size"));
}

static void
bytes_outside_the_data_are_refused(void)
{
	static const char short_data[] =
	    "bad argument #2 to 'unpack' (data string too short)";

	CU_ASSERT_TRUE(lua_fails("struct.unpack('i', 'abc')", short_data));
	CU_ASSERT_TRUE(lua_fails("struct.unpack('b', 'a', 3)", short_data));
	CU_ASSERT_TRUE(lua_fails("struct.unpack('b', 'a', -1)", short_data));
	CU_ASSERT_TRUE(lua_fails("struct.unpack('bc0', '\\255a')", short_data));
	CU_ASSERT_TRUE(lua_fails("struct.unpack('b', 'a', 0)",
	    "bad argument #3 to 'unpack' (offset must be 1 or greater)"));
}

static void
bad_formats_are_refused(void)
{
	CU_ASSERT_TRUE(lua_fails("struct.pack('q', 1)",
	    "bad argument #1 to 'pack' (invalid format option 'q')"));
	CU_ASSERT_TRUE(lua_fails("struct.pack('i33', 1)",
	    "integral size 33 is larger than limit of 32"));
	CU_ASSERT_TRUE(
	    lua_fails("struct.size('c99999999999')", "integral size overflow"));
	CU_ASSERT_TRUE(lua_fails("struct.pack('bb', 1)",
	    "bad argument #3 to 'pack' (number expected, got nil)"));
}

static void
want_of_memory_is_an_error(void)
{
	CU_ASSERT_TRUE(
	    lua_survives_refusals("#struct.unpack('s', struct.pack('s', "
				  "('x'):rep(20000))) == 20000"));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(integers_have_the_order_and_size_of_the_format),
	    SUITE_CASE(values_are_aligned_when_told_to),
	    SUITE_CASE(strings_end_or_have_a_size),
	    SUITE_CASE(bytes_outside_the_data_are_refused),
	    SUITE_CASE(bad_formats_are_refused),
	    SUITE_CASE(want_of_memory_is_an_error),
	};

	return suite_run("lua struct", cases, SUITE_COUNT(cases), argc, argv);
}

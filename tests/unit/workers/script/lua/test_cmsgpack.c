#include "tests/support/lua/lua_check.h"
#include "tests/support/suite.h"

static void
numbers_take_the_shortest_form(void)
{
	CU_ASSERT_TRUE(lua_holds("cmsgpack.pack(127, -32, 128, -33) =="
				 "'\\127\\224\\204\\128\\208\\223'"));
	CU_ASSERT_TRUE(lua_holds("cmsgpack.pack(65536, -2^31) =="
				 "'\\206\\0\\1\\0\\0\\210\\128\\0\\0\\0'"));
	CU_ASSERT_TRUE(lua_holds("cmsgpack.pack(0.5) == '\\202\\63\\0\\0\\0'"));
	CU_ASSERT_TRUE(lua_holds("#cmsgpack.pack(0.1) == 9"));
}

static void
tables_are_arrays_or_maps(void)
{
	CU_ASSERT_TRUE(lua_holds("cmsgpack.pack({}, {1, 2}, {a = 'b'}) =="
				 "'\\144\\146\\1\\2\\129\\161a\\161b'"));
	CU_ASSERT_TRUE(lua_holds("cmsgpack.pack({[2] = 1}) == '\\129\\2\\1'"));
	CU_ASSERT_TRUE(lua_holds("(function() local t = {} t[1] = t "
				 "return cmsgpack.pack(t) end)() == "
				 "('\\145'):rep(16) .. '\\192'"));
}

static void
what_was_packed_is_unpacked(void)
{
	CU_ASSERT_TRUE(lua_holds("select(3, cmsgpack.unpack(cmsgpack.pack("
				 "1, nil, {x = {'y', ('z'):rep(70000)}}"
				 "))).x[2] == ('z'):rep(70000)"));
	CU_ASSERT_TRUE(lua_holds("cmsgpack.unpack(cmsgpack.pack(-2^40)) =="
				 "-2^40"));
	CU_ASSERT_TRUE(lua_holds("cmsgpack.unpack(cmsgpack.pack(0.1)) == 0.1"));
}

static void
parts_are_unpacked_from_an_offset(void)
{
	CU_ASSERT_TRUE(lua_holds("table.concat({cmsgpack.unpack_one("
				 "'\\1\\2\\3', 1)}, ' ') == '2 2'"));
	CU_ASSERT_TRUE(lua_holds("table.concat({cmsgpack.unpack_limit("
				 "'\\1\\2\\3', 5, 1)}, ' ') == '-1 2 3'"));
	CU_ASSERT_TRUE(lua_fails("cmsgpack.unpack_one('\\1', 2)",
	    "Start offset 2 greater than input length 1."));
}

static void
bad_bytes_are_refused(void)
{
	CU_ASSERT_TRUE(
	    lua_fails("cmsgpack.unpack('\\193')", "Bad data format in input."));
	CU_ASSERT_TRUE(lua_fails("cmsgpack.unpack('\\221\\255\\255\\255\\255')",
	    "Missing bytes in input."));
	CU_ASSERT_TRUE(lua_fails("cmsgpack.unpack('\\219\\255\\255\\255\\255')",
	    "Missing bytes in input."));
	CU_ASSERT_TRUE(lua_fails("cmsgpack.unpack(('\\145'):rep(1e6))",
	    "stack overflow (in function mp_decode_to_lua_array)"));
}

static void
want_of_memory_is_an_error(void)
{
	CU_ASSERT_TRUE(
	    lua_survives_refusals("#cmsgpack.unpack(cmsgpack.pack({('x'):rep("
				  "5000), {a = 1}})) == 2"));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(numbers_take_the_shortest_form),
	    SUITE_CASE(tables_are_arrays_or_maps),
	    SUITE_CASE(what_was_packed_is_unpacked),
	    SUITE_CASE(parts_are_unpacked_from_an_offset),
	    SUITE_CASE(bad_bytes_are_refused),
	    SUITE_CASE(want_of_memory_is_an_error),
	};

	return suite_run("lua cmsgpack", cases, SUITE_COUNT(cases), argc, argv);
}

#include "tests/support/lua/lua_check.h"
#include "tests/support/suite.h"

static void
values_are_encoded(void)
{
	CU_ASSERT_TRUE(lua_holds("cjson.encode({}) == '{}'"));
	CU_ASSERT_TRUE(lua_holds("cjson.encode({1, {a = true}, cjson.null}) =="
				 "'[1,{\"a\":true},null]'"));
	CU_ASSERT_TRUE(lua_holds("cjson.encode({[3] = 'x'}) =="
				 "'[null,null,\"x\"]'"));
	CU_ASSERT_TRUE(lua_holds("cjson.encode({[1.5] = 2}) == '{\"1.5\":2}'"));
	CU_ASSERT_TRUE(lua_holds("cjson.encode(1/3) == '0.33333333333333'"));
	CU_ASSERT_TRUE(
	    lua_holds("cjson.encode('a/\"\\n\\1\\127\\255') =="
		      "'\"a\\\\/\\\\\"\\\\n\\\\u0001\\\\u007f\\255\"'"));
}

static void
what_json_has_not_is_refused(void)
{
	CU_ASSERT_TRUE(lua_fails("cjson.encode(print)",
	    "Cannot serialise function: type not supported"));
	CU_ASSERT_TRUE(lua_fails("cjson.encode(1/0)",
	    "Cannot serialise number: must not be NaN or Inf"));
	CU_ASSERT_TRUE(lua_fails("cjson.encode({[true] = 1})",
	    "Cannot serialise boolean: table key must be a number or string"));
	CU_ASSERT_TRUE(lua_fails("cjson.encode({[11] = 1})",
	    "Cannot serialise table: excessively sparse array"));
}

static void
texts_are_decoded(void)
{
	CU_ASSERT_TRUE(lua_holds("cjson.decode(' [1, {\"a\": [2.5e1]}] ')[2]"
				 ".a[1] == 25"));
	CU_ASSERT_TRUE(
	    lua_holds("cjson.decode('[null,true]')[1] == cjson.null"));
	CU_ASSERT_TRUE(lua_holds("cjson.decode('\"\\\\u20ac\\\\ud83d\\\\ude00"
				 "\\\\n\"') == '\\226\\130\\172"
				 "\\240\\159\\152\\128\\n'"));
}

static void
errors_tell_the_place(void)
{
	CU_ASSERT_TRUE(lua_fails("cjson.decode('[1,]')",
	    "Expected value but found T_ARR_END at character 4"));
	CU_ASSERT_TRUE(lua_fails("cjson.decode('{\"a\" 1}')",
	    "Expected colon but found T_NUMBER at character 6"));
	CU_ASSERT_TRUE(lua_fails("cjson.decode('\"\\\\ud800\"')",
	    "Expected value but found invalid unicode escape code at "
	    "character 2"));
	CU_ASSERT_TRUE(lua_fails("cjson.decode('\"ab')",
	    "Expected value but found unexpected end of string at "
	    "character 4"));
}

/* Far beyond Lua's stack, too, when a script has lifted the limit. */
static void
nesting_is_limited(void)
{
	CU_ASSERT_TRUE(lua_fails("cjson.decode(('['):rep(1001))",
	    "Found too many nested data structures (1001) at character 1001"));
	CU_ASSERT_TRUE(lua_fails("(function() local t = {} t[1] = t "
				 "return cjson.encode(t) end)()",
	    "Cannot serialise, excessive nesting (1001)"));
	CU_ASSERT_TRUE(lua_holds("cjson.decode_max_depth(2^31 - 1) and "
				 "not pcall(cjson.decode, ('['):rep(1e6))"));
	CU_ASSERT_TRUE(lua_holds("(function() local t = {} t[1] = t "
				 "cjson.encode_max_depth(2^31 - 1) "
				 "return not pcall(cjson.encode, t) end)()"));
}

static void
each_library_has_its_settings(void)
{
	CU_ASSERT_TRUE(lua_holds("cjson.new().encode_max_depth(5) == 5 and "
				 "cjson.encode_max_depth() == 1000"));
	CU_ASSERT_TRUE(lua_holds("cjson.encode_invalid_numbers('null') and "
				 "cjson.encode({0/0}) == '[null]'"));
	CU_ASSERT_TRUE(lua_fails("cjson.encode_number_precision(15)",
	    "bad argument #1 to 'encode_number_precision' (expected integer "
	    "between 1 and 14)"));
}

static void
want_of_memory_is_an_error(void)
{
	CU_ASSERT_TRUE(lua_survives_refusals(
	    "#cjson.encode(cjson.decode('[\"' .. ('\\\\n'):rep(2000) .. "
	    "'\",{\"a\":[1,2,3]}]')) == 4018"));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(values_are_encoded),
	    SUITE_CASE(what_json_has_not_is_refused),
	    SUITE_CASE(texts_are_decoded),
	    SUITE_CASE(errors_tell_the_place),
	    SUITE_CASE(nesting_is_limited),
	    SUITE_CASE(each_library_has_its_settings),
	    SUITE_CASE(want_of_memory_is_an_error),
	};

	return suite_run("lua cjson", cases, SUITE_COUNT(cases), argc, argv);
}

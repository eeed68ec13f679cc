#include "tests/support/lua/lua_check.h"
#include "tests/support/suite.h"

static void
results_are_signed_and_of_32_bits(void)
{
	CU_ASSERT_TRUE(lua_holds("bit.tobit(0xffffffff) == -1"));
	CU_ASSERT_TRUE(lua_holds("bit.tobit(2^32 + 5) == 5"));
	CU_ASSERT_TRUE(lua_holds("bit.tobit(2.5) == 2"));
	CU_ASSERT_TRUE(lua_holds("bit.bnot(0) == -1"));
	CU_ASSERT_TRUE(lua_holds("bit.bswap(0x12345678) == 0x78563412"));
}

static void
operations_take_any_number_of_arguments(void)
{
	CU_ASSERT_TRUE(lua_holds("bit.band(7, 14, '13') == 4"));
	CU_ASSERT_TRUE(lua_holds("bit.bor(1, 2, 8) == 11"));
	CU_ASSERT_TRUE(lua_holds("bit.bxor(15, 1, 2) == 12"));
	CU_ASSERT_TRUE(lua_holds("bit.bor(9) == 9"));
}

static void
shifts_go_by_the_low_five_bits(void)
{
	CU_ASSERT_TRUE(lua_holds("bit.lshift(1, 33) == 2"));
	CU_ASSERT_TRUE(lua_holds("bit.rshift(-1, 28) == 15"));
	CU_ASSERT_TRUE(lua_holds("bit.arshift(-256, 4) == -16"));
	CU_ASSERT_TRUE(lua_holds("bit.rol(0x80000001, 1) == 3"));
	CU_ASSERT_TRUE(lua_holds("bit.ror(3, 1) == bit.tobit(0x80000001)"));
	CU_ASSERT_TRUE(lua_holds("bit.rol(5, 0) == 5 and bit.ror(5, 32) == 5"));
}

static void
hex_has_as_many_digits_as_wanted(void)
{
	CU_ASSERT_TRUE(lua_holds("bit.tohex(255) == '000000ff'"));
	CU_ASSERT_TRUE(lua_holds("bit.tohex(0xabcd, 2) == 'cd'"));
	CU_ASSERT_TRUE(lua_holds("bit.tohex(0xabcd, -4) == 'ABCD'"));
	CU_ASSERT_TRUE(lua_holds("bit.tohex(1, 0) == ''"));
	CU_ASSERT_TRUE(lua_holds("bit.tohex(10, -2^31) == '0000000A'"));
	CU_ASSERT_TRUE(lua_holds("bit.tohex(10, 3 * 2^31) == '0000000A'"));
	CU_ASSERT_TRUE(lua_holds("bit.tohex(10, 2^31 - 0.25) == '0000000A'"));
	CU_ASSERT_TRUE(lua_holds("bit.tohex(10, '0x80000000') == '0000000A'"));
	CU_ASSERT_TRUE(lua_holds("not pcall(bit.tohex, 10, nil)"));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(results_are_signed_and_of_32_bits),
	    SUITE_CASE(operations_take_any_number_of_arguments),
	    SUITE_CASE(shifts_go_by_the_low_five_bits),
	    SUITE_CASE(hex_has_as_many_digits_as_wanted),
	};

	return suite_run("lua bit", cases, SUITE_COUNT(cases), argc, argv);
}

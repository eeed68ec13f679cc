#include "tests/support/lua/lua_check.h"
#include "tests/support/suite.h"

/* Lua alone would hash only the last byte of each block of size / 32 + 1. */
static void
similar_strings_cost_no_more_than_others(void)
{
	CU_ASSERT_TRUE(lua_holds(
	    "(function()"
	    "  local function cpu(size, make)"
	    "    local pad, all, start = ('x'):rep(size), {}, os.clock()"
	    "    for i = 10000, 19999 do all[i] = make(i, pad) end"
	    "    return os.clock() - start"
	    "  end"
	    "  local function hidden(i, pad) return pad .. i .. 'x' end"
	    "  local function spread(i, pad)"
	    "    return (i .. 'x'):rep(#pad / 6) .. i"
	    "  end"
	    "  return cpu(120, hidden) < 10 * cpu(120, spread) and"
	    "      cpu(2000, hidden) < 10 * cpu(2000, spread) "
	    "end)()"));
}

static void
equal_strings_are_one_string_however_they_are_made(void)
{
	CU_ASSERT_TRUE(lua_holds(
	    "(function()"
	    "  for size = 1, 300 do"
	    "    local text = ('k'):rep(size)"
	    "    local keys = {[text] = true}"
	    "    if not (keys[text:sub(2) .. 'k'] and keys[text:reverse()] and"
	    "        keys[loadstring('return \"' .. text .. '\"')()] and"
	    "        keys[cjson.decode(cjson.encode(text))] and"
	    "        keys[coroutine.wrap(function()"
	    "          return text:upper():lower() end)()]) then"
	    "      return false"
	    "    end"
	    "  end"
	    "  return true "
	    "end)()"));
}

static void
garbage_that_is_made_again_survives_the_collection(void)
{
	CU_ASSERT_TRUE(lua_holds(
	    "(function()"
	    "  local pad, kept = ('x'):rep(100), {}"
	    "  for round = 1, 100000 do"
	    "    local slot, number = round % 97, round * 7919 % 1009"
	    "    local old = kept[slot]"
	    "    if old and old.text ~= pad .. old.number .. pad then"
	    "      return false"
	    "    end"
	    "    kept[slot] = {number = number, text = pad .. number .. pad}"
	    "  end"
	    "  return true "
	    "end)()"));
}

static void
memory_may_run_out_while_the_table_grows(void)
{
	CU_ASSERT_TRUE(lua_survives_refusals(
	    "(function()"
	    "  local pad, all = ('x'):rep(40), {}"
	    "  for i = 1, 300 do all[pad .. i] = i end"
	    "  return all[pad .. 1] == 1 and all[pad .. 300] == 300 "
	    "end)()"));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(similar_strings_cost_no_more_than_others),
	    SUITE_CASE(equal_strings_are_one_string_however_they_are_made),
	    SUITE_CASE(garbage_that_is_made_again_survives_the_collection),
	    SUITE_CASE(memory_may_run_out_while_the_table_grows),
	};

	return suite_run(
	    "lua string table", cases, SUITE_COUNT(cases), argc, argv);
}

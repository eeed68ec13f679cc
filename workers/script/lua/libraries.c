#include "workers/script/lua/libraries.h"

#include "workers/script/lua/library.h"
#include "workers/script/lua/string_table.h"

void
lua_libraries_open(struct lua_State *lua)
{
	lua_string_table_check(lua);
	library_open_bit(lua);
	library_open_cjson(lua);
	library_open_cmsgpack(lua);
	library_open_os(lua);
	library_open_struct(lua);
}

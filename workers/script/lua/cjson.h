/*
 * cjson - JSON from and to Lua's values: what the parts of the library share.
 *
 * Limits     A setting says how deep tables and texts may be nested; whatever
 *            it says, Lua's stack ends below 8,000, which takes less than 1 MiB
 *            of the thread's.
 */
#ifndef WORKERS_SCRIPT_LUA_CJSON_H
#define WORKERS_SCRIPT_LUA_CJSON_H

struct lua_State;

/* An option that a script sets to "off", "on", "null" or a boolean. */
enum cjson_option {
	CJSON_OFF,
	CJSON_ON,
	CJSON_NULL
};

struct cjson_settings {
	int sparse_convert; /* option: whether too sparse arrays are objects */
	int sparse_ratio; /* of the last index to elements; 0 allows any */
	int sparse_safe; /* a last index that is never too large */
	int encode_depth_max;
	int decode_depth_max;
	int precision; /* digits of a number */
	int keep_buffer; /* option, only reported: there is no buffer to keep */
	int encode_invalid; /* option: infinity and NaN */
	int decode_invalid; /* option: these, and numbers as C writes them */
};

/* The functions of these names, for Lua to call; settings are an upvalue. */
int cjson_encode(struct lua_State *lua);
int cjson_decode(struct lua_State *lua);

#endif

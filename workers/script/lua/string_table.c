#include "workers/script/lua/string_table.h"

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "common/codec/checksum.h"

_Static_assert(LUA_VERSION_NUM == 501, "the structs below are those of 5.1");

/* Lua itself hashes every byte of a shorter string. */
#define LONG_BYTES 32u

/*
 * Up to this size a string has the hash that it has in Redis, so that `next`
 * visits the keys of a table in the same order. XXH3 is faster for longer ones.
 */
#define REDIS_HASH_BYTES_MAX 128u

/* The two colours of objects that the collector has not reached. */
#define WHITES 3u

/* The header of a string. Its bytes follow. */
struct interned {
	union {
		struct {
			struct interned *next; /* in its chain */
			uint8_t type;
			uint8_t colour;
			uint8_t keyword;
			unsigned hash;
			size_t size;
		};
		LUAI_USER_ALIGNMENT_T alignment;
	};
};

/* The first fields of the state that all coroutines share. */
struct shared_state {
	struct interned **chains;
	uint32_t string_count;
	int chain_count; /* a power of two */
	lua_Alloc allocate;
	void *allocator;
	uint8_t live_white; /* the other white marks garbage */
};

/* The first fields of a lua_State. */
struct thread_state {
	void *next;
	uint8_t type;
	uint8_t colour;
	uint8_t status;
	void *stack_top;
	void *stack_base;
	struct shared_state *shared;
};

/* The names that the linker's option --wrap defines and expects. */
struct interned *
__real_luaS_newlstr(lua_State *lua, const char *bytes, size_t size);
struct interned *
__wrap_luaS_newlstr(lua_State *lua, const char *bytes, size_t size);

static struct shared_state *
shared_state_of(lua_State *lua)
{
	return ((struct thread_state *)lua)->shared;
}

static unsigned
hash_string(const char *bytes, size_t size)
{
	unsigned hash = (unsigned)size;

	if (size > REDIS_HASH_BYTES_MAX)
		return (unsigned)hash64(slice_of(bytes, size));
	while (size > 0)
		hash ^= hash * 32 + hash / 4 + (uint8_t)bytes[--size];
	return hash;
}

static struct interned **
chain_of(const struct shared_state *shared, unsigned hash)
{
	return &shared->chains[hash & (unsigned)(shared->chain_count - 1)];
}

static struct interned *
find_string(const struct shared_state *shared, unsigned hash, const char *bytes,
    size_t size)
{
	struct interned *string = *chain_of(shared, hash);

	while (string != NULL &&
	    (string->hash != hash || string->size != size ||
		memcmp(string + 1, bytes, size) != 0))
		string = string->next;
	return string;
}

/* A new string has the live colour, so it may move during a collection. */
static void
move_string(struct shared_state *shared, struct interned *string, unsigned hash)
{
	struct interned **link = chain_of(shared, string->hash);

	while (*link != string)
		link = &(*link)->next;
	*link = string->next;
	link = chain_of(shared, hash);
	string->hash = hash;
	string->next = *link;
	*link = string;
}

struct interned *
__wrap_luaS_newlstr(lua_State *lua, const char *bytes, size_t size)
{
	struct shared_state *shared = shared_state_of(lua);
	struct interned *string;
	unsigned hash;

	if (size < LONG_BYTES)
		return __real_luaS_newlstr(lua, bytes, size);
	hash = hash_string(bytes, size);
	string = find_string(shared, hash, bytes, size);
	if (string == NULL) {
		string = __real_luaS_newlstr(lua, bytes, size);
		move_string(shared, string, hash);
	} else if ((string->colour & ~shared->live_white & WHITES) != 0) {
		/* It was garbage, but the collector has not freed it yet. */
		string->colour ^= WHITES;
	}
	return string;
}

static bool
has_expected_layout(lua_State *lua)
{
	static const char text[] = "a string of which Lua hashes only a part";
	const struct shared_state *shared = shared_state_of(lua);
	const size_t size = sizeof(text) - 1;
	const struct interned *string;
	const char *bytes;
	void *allocator;

	if (lua_getallocf(lua, &allocator) != shared->allocate ||
	    allocator != shared->allocator)
		return false;
	lua_pushlstring(lua, text, size);
	bytes = lua_tostring(lua, -1);
	lua_pop(lua, 1);
	string = find_string(shared, hash_string(text, size), text, size);
	return string != NULL && (const char *)(string + 1) == bytes &&
	    string->type == LUA_TSTRING &&
	    string->colour == (shared->live_white & WHITES);
}

void
lua_string_table_check(lua_State *lua)
{
	if (!has_expected_layout(lua))
		luaL_error(lua, "link this program with the static Lua 5.1.5");
}

/*
 * redis_library - the table `redis` that scripts call the store by, and what
 * becomes of their errors, as in Redis 7.0.
 */
#ifndef WORKERS_SCRIPT_REDIS_LIBRARY_H
#define WORKERS_SCRIPT_REDIS_LIBRARY_H

#include "common/base/buffer.h"
#include "common/base/slice.h"

struct lua_State;
struct script_commands;

#define SHA1_TEXT_BYTES 41

/* 40 hexadecimal digits and a zero. */
void sha1_text(struct slice bytes, char out[SHA1_TEXT_BYTES]);

/* The state of the functions. It must outlive the Lua state. */
struct redis_library {
	struct script_commands *commands; /* borrowed */
	const char *script; /* the name of the one that runs; borrowed */
	struct slice *arguments; /* of the current call */
	char *numbers; /* the texts of the arguments that are numbers */
	int capacity;
	struct buffer reply;
};

void redis_library_deinit(struct redis_library *library);

/* Call after a script: a memory error in redis.call() leaves its reply. */
void redis_library_drop_reply(struct redis_library *library);

/* Pushes the table. */
void redis_library_push(struct lua_State *lua, struct redis_library *library);

/* In the place of Lua's pcall(): its errors are texts, as Redis has them. */
int redis_library_pcall(struct lua_State *lua);

/*
 * For lua_pcall(): makes an error the text that a client gets, with the place
 * where it arose; its upvalue is the library.
 */
int redis_library_describe(struct lua_State *lua);

#endif

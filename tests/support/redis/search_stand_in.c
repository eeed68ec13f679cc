/*
 * A module for redis-server that imitates what RediSearch saves and replicates.
 * No package has a current RediSearch.
 *
 * The module's arguments are the parts of its data in an RDB file, each after a
 * letter: "i" an integer, "d" a double, "s" a string with its NUL, "b" without.
 * Its commands change nothing, and only go to the replicas and the AOF.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#define ENCODING 26
#define BEFORE_KEYS 1
#define PARTS_MAX 1024

struct type_methods {
	uint64_t version;
	void *unused[7];
	void (*save_data)(void *file, int when);
	int when;
};

#define FUNCTIONS(X)                                                    \
	X(int, CreateCommand, void *, const char *,                     \
	    int (*)(void *, void **, int), const char *, int, int, int) \
	X(void *, CreateDataType, void *, const char *, int,            \
	    const struct type_methods *)                                \
	X(void *, CreateStringFromString, void *, void *)               \
	X(int, Replicate, void *, const char *, const char *, ...)      \
	X(int, ReplyWithLongLong, void *, long long)                    \
	X(void, SaveDouble, void *, double)                             \
	X(void, SaveStringBuffer, void *, const char *, size_t)         \
	X(void, SaveUnsigned, void *, uint64_t)                         \
	X(void, SetModuleAttribs, void *, const char *, int, int)       \
	X(const char *, StringPtrLen, void *, size_t *)

#define DECLARE(result, name, ...) result (*(name))(__VA_ARGS__);
static struct {
	FUNCTIONS(DECLARE)
} redis;

static void *parts[PARTS_MAX];
static int part_count;

static void
save_data(void *file, int when)
{
	(void)when;
	for (int i = 0; i < part_count; i++) {
		size_t size;
		const char *text = redis.StringPtrLen(parts[i], &size);

		if (text[0] == 'i')
			redis.SaveUnsigned(file, strtoull(text + 1, NULL, 10));
		else if (text[0] == 'd')
			redis.SaveDouble(file, strtod(text + 1, NULL));
		else
			redis.SaveStringBuffer(
			    file, text + 1, size - (text[0] == 'b'));
	}
}

static int
replicate(void *context, void **words, int count)
{
	return redis.ReplyWithLongLong(context,
	    redis.Replicate(context, redis.StringPtrLen(words[0], NULL), "v",
		words + 1, (size_t)count - 1));
}

int RedisModule_OnLoad(void *context, void **words, int count);

int
RedisModule_OnLoad(void *context, void **words, int count)
{
	static const char *const commands[] = {"_FT._CREATEIFNX",
	    "_FT._ALTERIFNX", "_FT._DROPINDEXIFX", "_FT._ALIASADDIFNX",
	    "_FT._ALIASDELIFX", "_FT.ALIASUPDATE"};
	/* A context begins with the function that finds all others. */
	int (*find)(const char *, void *) =
	    *(int (**)(const char *, void *))context;

#define FIND(result, name, ...) find("RedisModule_" #name, &redis.name);
	FUNCTIONS(FIND)
	redis.SetModuleAttribs(context, "search", 1, 1);
	redis.CreateDataType(context, "ft_index0", ENCODING,
	    &(struct type_methods){
		.version = 2, .save_data = save_data, .when = BEFORE_KEYS});
	for (; part_count < count && part_count < PARTS_MAX; part_count++)
		parts[part_count] =
		    redis.CreateStringFromString(NULL, words[part_count]);
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		redis.CreateCommand(
		    context, commands[i], replicate, "write", 0, 0, 0);
	return 0;
}

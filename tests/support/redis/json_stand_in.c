/*
 * A module for redis-server that imitates RedisJSON, which no package has.
 * It saves, loads and returns the text of documents, and never parses it.
 *
 *     JSON.GET key
 *     STANDIN.STORE key text    removes the deadline
 *     STANDIN.EDIT key [text]   keeps it; without a text, deletes the key
 *
 * The last two are not replicated. The module's arguments name more commands,
 * which change nothing, and only go to the replicas and the AOF.
 *
 * Debian does not package redismodule.h, so this file declares what it needs.
 */
#include <stddef.h>
#include <stdint.h>

#define ENCODING 3
#define OPEN_READ 1
#define OPEN_WRITE 2

struct type_methods {
	uint64_t version;
	void *(*load)(void *file, int encoding);
	void (*save)(void *file, void *text);
	void *rewrite;
	size_t (*measure)(void *text);
	void *digest;
	void (*release)(void *text);
	void *unused[5];
	void *(*copy)(void *key, void *new_key, void *text);
	void *defragment;
};

#define FUNCTIONS(X)                                                    \
	X(void, AutoMemory, void *)                                     \
	X(int, CreateCommand, void *, const char *,                     \
	    int (*)(void *, void **, int), const char *, int, int, int) \
	X(void *, CreateDataType, void *, const char *, int,            \
	    const struct type_methods *)                                \
	X(void *, CreateStringFromString, void *, void *)               \
	X(int, DeleteKey, void *)                                       \
	X(void, FreeString, void *, void *)                             \
	X(void *, LoadString, void *)                                   \
	X(void *, ModuleTypeGetValue, void *)                           \
	X(int, ModuleTypeReplaceValue, void *, void *, void *, void **) \
	X(int, ModuleTypeSetValue, void *, void *, void *)              \
	X(void *, OpenKey, void *, void *, int)                         \
	X(int, Replicate, void *, const char *, const char *, ...)      \
	X(int, ReplyWithLongLong, void *, long long)                    \
	X(int, ReplyWithNull, void *)                                   \
	X(int, ReplyWithString, void *, void *)                         \
	X(void, SaveString, void *, void *)                             \
	X(void, SetModuleAttribs, void *, const char *, int, int)       \
	X(const char *, StringPtrLen, void *, size_t *)                 \
	X(int, WrongArity, void *)

#define DECLARE(result, name, ...) result (*(name))(__VA_ARGS__);
static struct {
	FUNCTIONS(DECLARE)
} redis;

static void *document_type;

static void *
load(void *file, int encoding)
{
	return encoding == ENCODING ? redis.LoadString(file) : NULL;
}

static void
release(void *text)
{
	redis.FreeString(NULL, text);
}

static size_t
measure(void *text)
{
	size_t size;

	redis.StringPtrLen(text, &size);
	return size;
}

static void *
copy(void *key, void *new_key, void *text)
{
	(void)key;
	(void)new_key;
	return redis.CreateStringFromString(NULL, text);
}

static int
get(void *context, void **words, int count)
{
	void *text;

	if (count != 2)
		return redis.WrongArity(context);
	redis.AutoMemory(context);
	text = redis.ModuleTypeGetValue(
	    redis.OpenKey(context, words[1], OPEN_READ));
	return text != NULL ? redis.ReplyWithString(context, text)
			    : redis.ReplyWithNull(context);
}

static int
store(void *context, void **words, int count)
{
	if (count != 3)
		return redis.WrongArity(context);
	redis.AutoMemory(context);
	return redis.ReplyWithLongLong(context,
	    redis.ModuleTypeSetValue(
		redis.OpenKey(context, words[1], OPEN_WRITE), document_type,
		redis.CreateStringFromString(NULL, words[2])));
}

static int
edit(void *context, void **words, int count)
{
	void *key;
	void *old;

	if (count != 2 && count != 3)
		return redis.WrongArity(context);
	redis.AutoMemory(context);
	key = redis.OpenKey(context, words[1], OPEN_WRITE);
	if (count == 2)
		return redis.ReplyWithLongLong(context, redis.DeleteKey(key));
	if (redis.ModuleTypeGetValue(key) == NULL)
		return store(context, words, count);
	redis.ModuleTypeReplaceValue(key, document_type,
	    redis.CreateStringFromString(NULL, words[2]), &old);
	release(old);
	return redis.ReplyWithLongLong(context, 0);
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
	/* A context begins with the function that finds all others. */
	int (*find)(const char *, void *) =
	    *(int (**)(const char *, void *))context;

#define FIND(result, name, ...) find("RedisModule_" #name, &redis.name);
	FUNCTIONS(FIND)
	redis.SetModuleAttribs(context, "ReJSON", 1, 1);
	document_type = redis.CreateDataType(context, "ReJSON-RL", ENCODING,
	    &(struct type_methods){.version = 3,
		.load = load,
		.save = redis.SaveString,
		.measure = measure,
		.release = release,
		.copy = copy});
	redis.CreateCommand(context, "JSON.GET", get, "readonly", 1, 1, 1);
	redis.CreateCommand(context, "STANDIN.STORE", store, "write", 1, 1, 1);
	redis.CreateCommand(context, "STANDIN.EDIT", edit, "write", 1, 1, 1);
	for (int i = 0; i < count; i++)
		redis.CreateCommand(context, redis.StringPtrLen(words[i], NULL),
		    replicate, "write", 1, 1, 1);
	return 0;
}

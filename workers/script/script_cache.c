#include "workers/script/script_cache.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/engine/command/key_space.h"
#include "frontend/redis/commands/resp_commands.h"
#include "frontend/redis/commands/scripts/script_header.h"
#include "common/protocols/resp/resp_writer.h"
#include "workers/script/interpreter.h"
#include "workers/script/overlay.h"
#include "common/engine/reader/tcp_store.h"

/* A round looks up and hashes each of these scripts only once. */
#define RECENT_SCRIPTS 16u

/* A script of this round that is not stored yet. */
struct new_script {
	char name[SCRIPT_NAME_BYTES];
	struct slice text;
	uint32_t request; /* that contained it */
};

struct script_cache {
	struct tcp_store store;
	struct overlay *overlay;
	struct interpreter *interpreter;
	struct cached_script recent[RECENT_SCRIPTS];
	struct new_script *new_scripts;
	uint32_t new_count;
	struct buffer *new_names;
	/* Of the current request: */
	uint32_t request;
	size_t names_mark; /* where its part of `new_names` starts */
	bool is_flushed;
};

struct script_cache *
script_cache_create(const struct tcp_store *store, struct overlay *overlay,
    struct interpreter *interpreter, struct buffer *new_names)
{
	struct script_cache *cache = mem_new(sizeof(*cache));

	cache->store = *store;
	cache->overlay = overlay;
	cache->interpreter = interpreter;
	cache->new_names = new_names;
	return cache;
}

void
script_cache_close(struct script_cache *cache)
{
	if (cache == NULL)
		return;
	mem_free(cache->new_scripts);
	mem_free(cache);
}

void
script_cache_reset(struct script_cache *cache)
{
	cache->new_count = 0;
	memset(cache->recent, 0, sizeof(cache->recent));
}

void
script_cache_begin(struct script_cache *cache, uint32_t request)
{
	cache->request = request;
	cache->names_mark = buffer_size(cache->new_names);
	cache->is_flushed = false;
}

void
script_cache_flush(struct script_cache *cache)
{
	script_cache_reset(cache);
	cache->new_names->end = cache->new_names->start + cache->names_mark;
	cache->is_flushed = true;
}

/* The current request then commits together with the one that has the text. */
static bool
find_new_text(struct script_cache *cache, const char *name, struct slice *text)
{
	for (uint32_t i = 0; i < cache->new_count; i++) {
		const struct new_script *script = &cache->new_scripts[i];

		if (strcmp(script->name, name) != 0)
			continue;
		*text = script->text;
		if (script->request < cache->request)
			overlay_join(cache->overlay, script->request);
		return true;
	}
	return false;
}

/* Returns false after writing the error of a failed read. */
static bool
look_up_stored(const struct script_cache *cache, const char *name,
    struct tcp_entry *entry, bool *found, struct buffer *out)
{
	const struct tcp_store *store = &cache->store;
	char key[SCRIPT_KEY_BYTES];
	struct error err;

	*found = false;
	if (cache->is_flushed ||
	    store->get(store->context, SYSTEM_DATABASE,
		resp_script_key(name, key), entry, found, &err) == STATUS_OK)
		return true;
	resp_read_fail(&err, out);
	return false;
}

/*
 * Finds the text for a digest, or checks whether a text has to be stored.
 * Returns false after writing the error.
 */
static bool
find_text(struct script_cache *cache, const struct script_request *request,
    struct cached_script *script, struct slice *text, struct buffer *out)
{
	struct tcp_entry entry;
	bool is_name = true;
	bool found = false;

	if (request->by_digest)
		is_name = resp_script_name(request->text, script->name);
	else
		sha1_text(request->text, script->name);
	if (is_name &&
	    !look_up_stored(cache, script->name, &entry, &found, out))
		return false;
	if (!request->by_digest) {
		*text = request->text;
		script->is_new = !found ||
		    (entry.ttl_ms > 0 &&
			(request->only_loads ||
			    entry.ttl_ms < SCRIPT_KEPT_MS / 2));
	} else if (found) {
		*text = entry.value;
	} else if (!is_name || !find_new_text(cache, script->name, text)) {
		resp_write_error(
		    out, "NOSCRIPT No matching script. Please use EVAL.");
		return false;
	}
	return true;
}

bool
script_cache_find(struct script_cache *cache,
    const struct script_request *request, struct cached_script *script,
    struct buffer *out)
{
	struct cached_script *recent =
	    &cache->recent[hash64(request->text) % RECENT_SCRIPTS];
	struct slice text;
	struct error err;

	if (recent->generation == interpreter_generation(cache->interpreter) &&
	    recent->by_digest == request->by_digest && !request->only_loads &&
	    slice_equal(recent->text, request->text)) {
		*script = *recent;
		return true;
	}
	*script = (struct cached_script){
	    .text = request->text, .by_digest = request->by_digest};
	if (!find_text(cache, request, script, &text, out))
		return false;
	if (script_header_check(text, &script->flags, &err) != STATUS_OK) {
		resp_write_error(out, "ERR %s", err.text);
	} else if (interpreter_load(cache->interpreter, script->name, text,
		       &script->function, &err) != STATUS_OK) {
		resp_write_error(out,
		    "ERR Error compiling script (new function): %s", err.text);
	} else if (request->only_loads) {
		resp_write_bulk_string(out, script->name);
		return false;
	} else {
		script->generation = interpreter_generation(cache->interpreter);
		*recent = *script;
		return true;
	}
	script->is_new = false;
	return false;
}

void
script_cache_keep(struct script_cache *cache,
    const struct cached_script *script, bool is_multi, uint32_t command)
{
	struct script_name name = {.command = command};
	struct new_script *added;

	if (!script->is_new)
		return;
	cache->new_scripts = mem_resize(cache->new_scripts,
	    (cache->new_count + 1) * sizeof(*cache->new_scripts));
	added = &cache->new_scripts[cache->new_count++];
	*added = (struct new_script){
	    .text = script->text, .request = cache->request};
	memcpy(added->name, script->name, sizeof(added->name));
	memcpy(name.text, script->name, sizeof(name.text));
	script_name_add(cache->new_names, is_multi, &name);
}

void
script_cache_write_exists(struct script_cache *cache,
    const struct slice *digests, uint32_t count, struct buffer *out)
{
	resp_write_array(out, count);
	for (uint32_t i = 0; i < count; i++) {
		char name[SCRIPT_NAME_BYTES];
		struct tcp_entry entry;
		struct slice text;
		bool found;

		if (!resp_script_name(digests[i], name))
			resp_write_integer(out, 0);
		else if (look_up_stored(cache, name, &entry, &found, out))
			resp_write_integer(
			    out, found || find_new_text(cache, name, &text));
	}
}

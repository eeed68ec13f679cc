/*
 * kv_model - what a store must hold, as a sorted array: the plain truth that
 * the engine is compared with.
 *
 * Only the commands that the model tests send, written without looking at how
 * the store does it. Aborts on what it does not know.
 */
#ifndef TESTS_SUPPORT_ENGINE_KV_MODEL_H
#define TESTS_SUPPORT_ENGINE_KV_MODEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/engine/command/command.h"
#include "common/engine/types/value_type.h"

struct kv_model_entry {
	char *key; /* NUL-terminated */
	struct slice value; /* owned */
	uint64_t deadline_ms;
	enum value_type type;
};

struct kv_model {
	struct kv_model_entry *entries; /* ascending keys */
	size_t count;
	size_t capacity;
};

void kv_model_deinit(struct kv_model *model);

/* Makes the empty `to` hold what `from` does. */
void kv_model_copy(struct kv_model *to, const struct kv_model *from);

/*
 * Keys of the model are what stands in the store
 * (common/engine/command/key_space.h); none of the tests' begins with 0xff, so
 * that the mark is one byte. The first command with a second database brings
 * the last key of all, though its group may fail: to be called for each, before
 * it is applied.
 */
void kv_model_note(struct kv_model *model, const struct command *command);

/* Whether the key is there, or not, as the command wants it. */
bool kv_model_allows(const struct kv_model *model,
    const struct command *command, uint64_t now_ms);

/* Does to the model what one command in a group of its own does. */
void kv_model_apply(
    struct kv_model *model, const struct command *command, uint64_t now_ms);

/* The live entry of a key, or NULL. */
const struct kv_model_entry *
kv_model_find(const struct kv_model *model, struct slice key, uint64_t now_ms);

/* A hash over all live keys, values and deadlines, in order. */
uint64_t kv_model_digest(const struct kv_model *model, uint64_t now_ms);

/* Where the model has a key of a database. */
#define KV_MODEL_KEY_BYTES 64
struct slice kv_model_place(
    unsigned database, struct slice key, uint8_t memory[KV_MODEL_KEY_BYTES]);

/*
 * One step of the same hash, for other sources; begins with 0. The last key of
 * all is no step, since not all sources show it.
 */
struct kv_model_digested {
	struct slice key;
	struct slice value;
	uint64_t deadline_ms;
	enum value_type type;
};
uint64_t
kv_model_digest_add(uint64_t digest, const struct kv_model_digested *entry);

#endif

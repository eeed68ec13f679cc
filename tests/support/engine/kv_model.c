#include "tests/support/engine/kv_model.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/elements.h"
#include "tests/support/values/plain_ordered.h"

void
kv_model_deinit(struct kv_model *model)
{
	for (size_t i = 0; i < model->count; i++) {
		mem_free(model->entries[i].key);
		mem_free((void *)model->entries[i].value.data);
	}
	mem_free(model->entries);
	*model = (struct kv_model){0};
}

void
kv_model_copy(struct kv_model *to, const struct kv_model *from)
{
	CHECK(to->entries == NULL);
	to->count = from->count;
	to->capacity = from->count;
	to->entries = mem_new_array(from->count + 1, sizeof(*to->entries));
	for (size_t i = 0; i < from->count; i++) {
		const struct kv_model_entry *entry = &from->entries[i];

		to->entries[i] =
		    (struct kv_model_entry){mem_dup_string(entry->key),
			slice_of(mem_dup(entry->value.data, entry->value.size),
			    entry->value.size),
			entry->deadline_ms, entry->type};
	}
}

static size_t
place_of(const struct kv_model *model, struct slice key)
{
	size_t low = 0;
	size_t high = model->count;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (slice_compare(
			slice_of_string(model->entries[middle].key), key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool
is_live(const struct kv_model_entry *entry, uint64_t now_ms)
{
	return entry->deadline_ms == 0 || entry->deadline_ms > now_ms;
}

const struct kv_model_entry *
kv_model_find(const struct kv_model *model, struct slice key, uint64_t now_ms)
{
	size_t place = place_of(model, key);

	if (place < model->count &&
	    slice_equal(slice_of_string(model->entries[place].key), key) &&
	    is_live(&model->entries[place], now_ms))
		return &model->entries[place];
	return NULL;
}

static void
remove_at(struct kv_model *model, size_t place)
{
	mem_free(model->entries[place].key);
	mem_free((void *)model->entries[place].value.data);
	model->count--;
	memmove(model->entries + place, model->entries + place + 1,
	    (model->count - place) * sizeof(*model->entries));
}

static void
remove_key(struct kv_model *model, struct slice key)
{
	size_t place = place_of(model, key);

	if (place < model->count &&
	    slice_equal(slice_of_string(model->entries[place].key), key))
		remove_at(model, place);
}

static void
put(struct kv_model *model, struct slice key, enum value_type type,
    struct slice value, uint64_t deadline_ms)
{
	void *copy = mem_dup(value.data, value.size);
	size_t place;
	char *name;

	remove_key(model, key);
	place = place_of(model, key);
	if (model->count == model->capacity) {
		model->capacity = model->capacity * 2 + 16;
		model->entries = mem_resize(
		    model->entries, model->capacity * sizeof(*model->entries));
	}
	memmove(model->entries + place + 1, model->entries + place,
	    (model->count - place) * sizeof(*model->entries));
	model->count++;
	name = mem_new(key.size + 1);
	memcpy(name, key.data, key.size);
	model->entries[place] = (struct kv_model_entry){
	    name, slice_of(copy, value.size), deadline_ms, type};
}

static void
copy_entry(struct kv_model *model, struct slice key,
    const struct kv_model_entry *source)
{
	struct slice value =
	    slice_of(mem_dup(source->value.data, source->value.size),
		source->value.size);

	put(model, key, source->type, value, source->deadline_ms);
	mem_free((void *)(uintptr_t)value.data);
}

static void
increment(
    struct kv_model *model, const struct command *command, uint64_t now_ms)
{
	const struct kv_model_entry *old =
	    kv_model_find(model, command->key, now_ms);
	int64_t number = 0;
	uint64_t deadline_ms = 0;
	char text[32];

	if (old != NULL) {
		snprintf(text, sizeof(text), "%.*s", (int)old->value.size,
		    (const char *)old->value.data);
		number = strtoll(text, NULL, 10);
		deadline_ms = old->deadline_ms;
	}
	snprintf(text, sizeof(text), "%" PRId64, number + command->delta);
	put(model, command->key, VALUE_STRING, slice_of_string(text),
	    deadline_ms);
}

/* What they come to is judged elsewhere; here, that it is kept. */
static void
change_elements(
    struct kv_model *model, const struct command *command, uint64_t now_ms)
{
	const struct kv_model_entry *old =
	    kv_model_find(model, command->key, now_ms);
	bool is_new = elements_mutation_op(command->value) == ELEMENTS_REPLACE;
	struct arena memory = {0};
	struct elements_edit edit = {
	    .type = elements_list_type(command->value)};

	/* No client sees what that does. */
	if (elements_mutation_op(command->value) == ELEMENTS_COLLECT)
		return;
	if (value_type_is_ordered(edit.type))
		edit.is_change =
		    (old == NULL || is_new || old->type == edit.type) &&
		    plain_ordered_change(command->value,
			old != NULL ? old->value : SLICE_EMPTY, &memory,
			&edit.value);
	else if (elements_apply(command->value,
		     old != NULL ? old->type : VALUE_STRING,
		     old != NULL ? &old->value : NULL, &memory,
		     &edit) != ELEMENTS_APPLIED)
		edit.is_change = false;
	if (edit.is_change) {
		if (edit.value.size == 0)
			remove_key(model, command->key);
		else
			put(model, command->key, edit.type, edit.value,
			    old != NULL && !is_new ? old->deadline_ms : 0);
	}
	arena_deinit(&memory);
}

static uint64_t
deadline_of(const struct command *command, uint64_t now_ms)
{
	if ((command->flags & COMMAND_EXPIRY_RELATIVE) != 0)
		return now_ms + (uint64_t)command->expiry_ms;
	return (uint64_t)command->expiry_ms;
}

static void
delete_range(struct kv_model *model, struct slice start, struct slice end)
{
	size_t place = place_of(model, start);

	while (place < model->count &&
	    (end.size == 0 ||
		slice_compare(slice_of_string(model->entries[place].key), end) <
		    0))
		remove_at(model, place);
}

static const char last_key[] = "\xff\xfespaces";

static struct key_spaces
spaces_of(const struct kv_model *model)
{
	bool has_others =
	    kv_model_find(model, slice_of_string(last_key), 0) != NULL;

	return (struct key_spaces){has_others, has_others};
}

void
kv_model_note(struct kv_model *model, const struct command *command)
{
	if (command_features(command) != 0 && spaces_of(model).mark_bytes == 0)
		put(model, slice_of_string(last_key), VALUE_STRING, SLICE_EMPTY,
		    0);
}

bool
kv_model_allows(const struct kv_model *model, const struct command *command,
    uint64_t now_ms)
{
	struct key_spaces spaces = spaces_of(model);
	struct arena memory = {0};
	struct slice key;
	bool is_live = key_space_place(&spaces, command->database, command->key,
			   &memory, &key) &&
	    kv_model_find(model, key, now_ms) != NULL;

	arena_deinit(&memory);
	return (!is_live || (command->flags & COMMAND_IF_ABSENT) == 0) &&
	    (is_live || (command->flags & COMMAND_IF_PRESENT) == 0);
}

/* Does it where its keys stand. */
static void
apply_placed(
    struct kv_model *model, const struct command *command, uint64_t now_ms)
{
	size_t place = place_of(model, command->key);
	const struct kv_model_entry *source;
	bool live = kv_model_find(model, command->key, now_ms) != NULL;

	switch (command->op) {
	case COMMAND_PUT:
		put(model, command->key, VALUE_STRING, command->value,
		    deadline_of(command, now_ms));
		break;
	case COMMAND_EXTENSION:
		put(model, command->key, command->value.data[0], command->value,
		    deadline_of(command, now_ms));
		break;
	case COMMAND_DELETE:
		remove_key(model, command->key);
		break;
	case COMMAND_INCREMENT:
		increment(model, command, now_ms);
		break;
	case COMMAND_EXPIRE:
		if (live)
			model->entries[place].deadline_ms =
			    deadline_of(command, now_ms);
		break;
	case COMMAND_PERSIST:
		if (live)
			model->entries[place].deadline_ms = 0;
		break;
	case COMMAND_DELETE_RANGE:
		delete_range(model, command->key, command->value);
		break;
	case COMMAND_COPY:
		source = kv_model_find(model, command->value, now_ms);
		if (source != NULL &&
		    !slice_equal(command->key, command->value))
			copy_entry(model, command->key, source);
		break;
	case COMMAND_ELEMENTS:
		change_elements(model, command, now_ms);
		break;
	default:
		break;
	}
}

void
kv_model_apply(
    struct kv_model *model, const struct command *command, uint64_t now_ms)
{
	struct key_spaces spaces = spaces_of(model);
	struct command placed = *command;
	struct arena memory = {0};

	if (key_space_locate(&spaces, &placed, &memory))
		apply_placed(model, &placed, now_ms);
	arena_deinit(&memory);
}

struct slice
kv_model_place(
    unsigned database, struct slice key, uint8_t memory[KV_MODEL_KEY_BYTES])
{
	if (database == 0)
		return key;
	CHECK(key.size + 3 <= KV_MODEL_KEY_BYTES);
	memory[0] = KEY_MARK_BYTE;
	memory[1] = 1;
	memory[2] = (uint8_t)database;
	memcpy(memory + 3, key.data, key.size);
	return slice_of(memory, key.size + 3);
}

uint64_t
kv_model_digest_add(uint64_t digest, const struct kv_model_digested *entry)
{
	uint8_t numbers[9];

	if (slice_equal(entry->key, slice_of_string(last_key)))
		return digest;
	digest = checksum64(entry->key, digest);
	digest = checksum64(entry->value, digest);
	u64_store(numbers, entry->deadline_ms);
	numbers[8] = (uint8_t)entry->type;
	return checksum64(slice_of(numbers, sizeof(numbers)), digest);
}

uint64_t
kv_model_digest(const struct kv_model *model, uint64_t now_ms)
{
	uint64_t digest = 0;

	for (size_t i = 0; i < model->count; i++) {
		const struct kv_model_entry *entry = &model->entries[i];
		struct kv_model_digested live = {slice_of_string(entry->key),
		    entry->value, entry->deadline_ms, entry->type};

		if (is_live(entry, now_ms))
			digest = kv_model_digest_add(digest, &live);
	}
	return digest;
}

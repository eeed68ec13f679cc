#include "kvctl/migrate/stream/edited_documents.h"

#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/client/redis/redis_client.h"

#define DATABASES 256u
/* With a million recorded keys, one in nine others runs the script in vain. */
#define FILTER_BYTES (1u << 20)
#define PAGE_KEYS "2000"

struct edited_documents {
	struct target_set *targets;
	/* Upper bounds for each hash, by target and then by database. */
	uint64_t *counts;
	uint64_t total;
	uint8_t *filter; /* NULL: empty */
	uint8_t *next_filter; /* of this pass, so without the removed keys */
	/* The position of the pass: */
	unsigned hash_index;
	char cursor[DECIMAL_BYTES_MAX + 1];
};

static uint32_t
filter_bit(unsigned database, struct slice key)
{
	return (uint32_t)checksum64(key, database) % (8 * FILTER_BYTES);
}

static void
filter_add(uint8_t **filter, unsigned database, struct slice key)
{
	uint32_t bit = filter_bit(database, key);

	if (*filter == NULL)
		*filter = mem_new(FILTER_BYTES);
	(*filter)[bit / 8] |= (uint8_t)(1u << bit % 8);
}

static unsigned
hash_count(const struct edited_documents *edited)
{
	return edited->targets->count * DATABASES;
}

static unsigned
hash_of(
    const struct edited_documents *edited, unsigned database, struct slice key)
{
	const struct target_set *set = edited->targets;

	return (unsigned)(target_set_find(set, database, key) - set->targets) *
	    DATABASES +
	    database;
}

/* Runs a command with up to three arguments on one hash of the record. */
static enum status
call_on_hash(struct edited_documents *edited, unsigned index,
    const char *command, const struct slice *arguments, size_t count,
    const struct redis_reply **out, struct error *err)
{
	struct import_target *target =
	    &edited->targets->targets[index / DATABASES];
	struct slice words[5] = {
	    slice_of_string(command), slice_of_string(target->edits_key)};

	for (size_t i = 0; i < count; i++)
		words[2 + i] = arguments[i];
	return node_link_request(&target->writer.link, index % DATABASES, words,
	    2 + count, out, err);
}

static enum status
update_count(struct edited_documents *edited, unsigned index, struct error *err)
{
	const struct redis_reply *reply;

	if (call_on_hash(edited, index, "HLEN", NULL, 0, &reply, err) !=
	    STATUS_OK)
		return err->code;
	edited->total -= edited->counts[index];
	edited->counts[index] = (uint64_t)reply->integer;
	edited->total += edited->counts[index];
	return STATUS_OK;
}

static enum status
count_page(void *count, const struct key_page *page, struct error *err)
{
	(void)err;
	*(size_t *)count += page->count;
	return STATUS_OK;
}

/* A scan needs no right that an import without documents may lack. */
static enum status
find_hashes(
    struct edited_documents *edited, unsigned target_index, struct error *err)
{
	struct import_target *target = &edited->targets->targets[target_index];
	struct slice key = slice_of_string(target->edits_key);
	/* With its NUL, the key is its own successor. */
	const struct import_range range = {
	    .start = key, .end = slice_of(key.data, key.size + 1)};

	for (unsigned i = target->first_database; i <= target->last_database;
	     i++) {
		size_t count = 0;

		/* The import of an AOF does not know the last database. */
		if (node_link_scan(&target->writer.link, i, &range, count_page,
			&count, err) != STATUS_OK)
			return err->code == STATUS_INVALID ? STATUS_OK
							   : err->code;
		if (count > 0 &&
		    update_count(edited, target_index * DATABASES + i, err) !=
			STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

enum status
edited_documents_open(struct target_set *targets, struct edited_documents **out,
    struct error *err)
{
	struct edited_documents *edited = *out = mem_new(sizeof(*edited));

	edited->targets = targets;
	edited->counts = mem_new_array(hash_count(edited), sizeof(uint64_t));
	for (unsigned i = 0; i < targets->count; i++)
		if (find_hashes(edited, i, err) != STATUS_OK)
			return err->code;
	return edited_documents_visit_all(edited, NULL, err);
}

void
edited_documents_close(struct edited_documents *edited)
{
	if (edited == NULL)
		return;
	mem_free(edited->counts);
	mem_free(edited->filter);
	mem_free(edited->next_filter);
	mem_free(edited);
}

uint64_t
edited_documents_count(const struct edited_documents *edited)
{
	return edited->total;
}

void
edited_documents_expect(
    struct edited_documents *edited, unsigned database, struct slice key)
{
	/* The node refuses a command for a database that it lacks. */
	if (database > target_set_last_database(edited->targets))
		return;
	edited->counts[hash_of(edited, database, key)]++;
	edited->total++;
	filter_add(&edited->filter, database, key);
	filter_add(&edited->next_filter, database, key);
}

bool
edited_documents_may_have(
    const struct edited_documents *edited, unsigned database, struct slice key)
{
	uint32_t bit = filter_bit(database, key);

	return edited->filter != NULL &&
	    (edited->filter[bit / 8] & 1u << bit % 8) != 0;
}

enum status
edited_documents_have(struct edited_documents *edited, unsigned database,
    struct slice key, bool *out, struct error *err)
{
	const struct redis_reply *reply;

	*out = false;
	if (!edited_documents_may_have(edited, database, key))
		return STATUS_OK;
	if (call_on_hash(edited, hash_of(edited, database, key), "HEXISTS",
		WORDS(key), &reply, err) != STATUS_OK)
		return err->code;
	*out = reply->integer == 1;
	return STATUS_OK;
}

/* Returns false if the pass has no more hashes. */
static bool
skip_empty_hashes(struct edited_documents *edited)
{
	for (; edited->hash_index < hash_count(edited); edited->hash_index++) {
		if (edited->counts[edited->hash_index] > 0)
			return true;
		snprintf(edited->cursor, sizeof(edited->cursor), "0");
	}
	return false;
}

static enum status
scan_hash(struct edited_documents *edited, const struct edit_visitor *visitor,
    struct error *err)
{
	unsigned database = edited->hash_index % DATABASES;
	const struct redis_reply *reply;

	if (update_count(edited, edited->hash_index, err) != STATUS_OK ||
	    call_on_hash(edited, edited->hash_index, "HSCAN",
		WORDS(slice_of_string(edited->cursor), slice_of_string("COUNT"),
		    slice_of_string(PAGE_KEYS)),
		&reply, err) != STATUS_OK)
		return err->code;
	if (reply->count != 2)
		return error_set(
		    err, STATUS_INVALID, "the reply to HSCAN is malformed");
	for (uint32_t i = 3; i + 1 < reply->span; i += 2) {
		int64_t state;

		if (!decimal_parse(reply[i + 1].text, &state) || state < 0 ||
		    state > EDIT_MISSING)
			state = EDIT_MISSING;
		filter_add(&edited->next_filter, database, reply[i].text);
		if (visitor != NULL)
			visitor->visit(visitor->context, database,
			    reply[i].text, (enum edit_state)state);
	}
	text_copy(edited->cursor, sizeof(edited->cursor), reply[1].text);
	edited->hash_index += redis_reply_is(&reply[1], "0");
	return STATUS_OK;
}

enum status
edited_documents_visit_page(struct edited_documents *edited,
    const struct edit_visitor *visitor, bool *is_last, struct error *err)
{
	if (skip_empty_hashes(edited) &&
	    scan_hash(edited, visitor, err) != STATUS_OK)
		return err->code;
	*is_last = !skip_empty_hashes(edited);
	if (*is_last) {
		mem_free(edited->filter);
		edited->filter = edited->next_filter;
		edited->next_filter = NULL;
		edited->hash_index = 0;
	}
	return STATUS_OK;
}

enum status
edited_documents_visit_all(struct edited_documents *edited,
    const struct edit_visitor *visitor, struct error *err)
{
	bool is_last = false;

	edited->hash_index = 0;
	snprintf(edited->cursor, sizeof(edited->cursor), "0");
	while (!is_last)
		if (edited_documents_visit_page(
			edited, visitor, &is_last, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

enum status
edited_documents_discard(struct edited_documents *edited, struct error *err)
{
	const struct redis_reply *reply;

	for (unsigned i = 0; i < hash_count(edited); i++)
		if (edited->counts[i] > 0 &&
		    call_on_hash(edited, i, "DEL", NULL, 0, &reply, err) !=
			STATUS_OK)
			return err->code;
	return STATUS_OK;
}

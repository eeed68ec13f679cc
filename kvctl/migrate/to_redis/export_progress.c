#include "kvctl/migrate/to_redis/export_progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"

#define HEADER "kvctl 1 "
#define ALL_DATABASES "w"
#define ONE_DATABASE "o"
#define OWNER_DIGITS (EXPORT_OWNER_BYTES - 1)

bool
export_progress_set_key(struct export_progress *place, struct slice key)
{
	place->key_size = key.size <= sizeof(place->key) ? key.size : 0;
	if (place->key_size > 0)
		memcpy(place->key, key.data, key.size);
	return place->key_size == key.size;
}

static void
append_number(struct buffer *out, uint64_t number)
{
	if (number == EXPORT_NOT)
		buffer_append(out, " -", 2);
	else
		buffer_printf(out, " %" PRIu64, number);
}

void
export_progress_encode(const struct export_progress *place, struct buffer *out)
{
	bool has_one = place->only_database >= 0;

	/* The owner's digits are set for each transaction. */
	buffer_printf(out, HEADER "%s%0*d %s %s %s",
	    has_one ? ONE_DATABASE : ALL_DATABASES, OWNER_DIGITS, 0,
	    place->feed[0] != '\0' ? place->feed : "-",
	    place->store[0] != '\0' ? place->store : "-",
	    place->deletes ? "all" : "-");
	append_number(out, place->since);
	append_number(out, place->again);
	buffer_printf(
	    out, " %d ", has_one ? place->only_database : place->database);
	buffer_append(out, place->key, place->key_size);
}

void
export_progress_set_owner(struct buffer *text, struct export_owner owner)
{
	char word[OWNER_DIGITS + 1];

	CHECK(buffer_size(text) > strlen(HEADER) + EXPORT_OWNER_BYTES);
	snprintf(word, sizeof(word), "%05" PRIx32 "%04" PRIx32 "%06" PRIx32,
	    owner.process & EXPORT_PROCESS_MASK, owner.run & EXPORT_RUN_MASK,
	    owner.writes & EXPORT_WRITES_MASK);
	memcpy(
	    text->data + text->start + strlen(HEADER) + 1, word, OWNER_DIGITS);
}

bool
export_progress_find_owner(struct slice text, struct export_owner *out)
{
	char word[EXPORT_OWNER_BYTES + 1];
	uint64_t number;

	if (!text_take(&text, HEADER ALL_DATABASES) &&
	    !text_take(&text, HEADER ONE_DATABASE))
		return false;
	text_copy(word, EXPORT_OWNER_BYTES, text);
	if (strspn(word, "0123456789abcdef") != OWNER_DIGITS)
		return false;
	number = strtoull(word, NULL, 16);
	*out = (struct export_owner){.process = (uint32_t)(number >> 40),
	    .run = (uint32_t)(number >> 24) & EXPORT_RUN_MASK,
	    .writes = (uint32_t)number & EXPORT_WRITES_MASK};
	return true;
}

static bool
take_text(struct slice *text, char *out, size_t size_max)
{
	struct slice word;

	if (!text_cut(text, ' ', &word) || word.size == 0 ||
	    word.size > size_max)
		return false;
	if (word.size == 1 && word.data[0] == '-')
		word.size = 0;
	memcpy(out, word.data, word.size);
	out[word.size] = '\0';
	return true;
}

static bool
take_number(struct slice *text, uint64_t *out)
{
	char digits[DECIMAL_BYTES_MAX + 1];
	int64_t number = 0;

	if (!take_text(text, digits, DECIMAL_BYTES_MAX))
		return false;
	*out = decimal_parse(slice_of_string(digits), &number)
	    ? (uint64_t)number
	    : EXPORT_NOT;
	return digits[0] == '\0' || *out <= INT64_MAX;
}

bool
export_progress_decode(struct slice text, struct export_progress *place)
{
	uint64_t database;
	char owner[EXPORT_OWNER_BYTES + 1];
	char deletes[4];

	if (!text_take(&text, HEADER) ||
	    !take_text(&text, owner, sizeof(owner) - 1) ||
	    !take_text(&text, place->feed, sizeof(place->feed) - 1) ||
	    !take_text(&text, place->store, sizeof(place->store) - 1) ||
	    !take_text(&text, deletes, sizeof(deletes) - 1) ||
	    !take_number(&text, &place->since) ||
	    !take_number(&text, &place->again) ||
	    !take_number(&text, &database) || database > UINT8_MAX)
		return false;
	place->database = (uint8_t)database;
	place->deletes = deletes[0] != '\0';
	place->only_database =
	    owner[0] == ONE_DATABASE[0] ? place->database : -1;
	place->has_all_databases = owner[0] == ALL_DATABASES[0];
	return export_progress_set_key(place, text);
}

void
export_progress_move(struct export_progress *place, struct slice feed)
{
	text_copy(place->feed, sizeof(place->feed), feed);
}

/* A place is "HISTORY-SEQUENCE"; false: there is none yet. */
static bool
take_apart(const char *feed, struct slice *history, uint64_t *sequence)
{
	const char *dash = strrchr(feed, '-');
	int64_t number;

	if (dash == NULL || !decimal_parse(slice_of_string(dash + 1), &number))
		return false;
	*history = slice_of(feed, (size_t)(dash - feed));
	*sequence = (uint64_t)number;
	return true;
}

uint64_t
export_progress_sequence(const struct export_progress *place)
{
	struct slice history;
	uint64_t sequence;

	return take_apart(place->feed, &history, &sequence) ? sequence : 0;
}

bool
export_progress_is_of(
    const struct export_progress *place, struct slice feed, const char *store)
{
	struct slice history;
	uint64_t sequence;

	if (!take_apart(place->feed, &history, &sequence) ||
	    strcmp(place->store, store) == 0)
		return true;
	/* The dash ends the history. */
	return slice_starts_with(feed, slice_of(place->feed, history.size + 1));
}

void
export_progress_miss(
    struct export_progress *place, struct slice feed, const char *store)
{
	uint64_t since = export_progress_is_of(place, feed, store)
	    ? export_progress_sequence(place)
	    : 0;

	export_progress_move(place, feed);
	if (export_progress_sequence(place) < since)
		since = 0;
	snprintf(place->store, sizeof(place->store), "%s", store);
	if (since > 0 && place->since != EXPORT_NOT) {
		/* Continue this round, because most of it may be done. */
		if (since < place->again)
			place->again = since;
		return;
	}
	place->again = since;
	export_progress_end_round(place);
}

void
export_progress_end_round(struct export_progress *place)
{
	place->since = place->again;
	place->again = EXPORT_NOT;
	place->database = 0;
	place->key_size = 0;
}

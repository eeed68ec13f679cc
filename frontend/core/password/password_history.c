#include "frontend/core/password/password_history.h"

#include "common/codec/append.h"
#include "common/engine/command/system_keys.h"
#include "common/protocols/access/secret.h"
#include "common/engine/reader/key_reader.h"

/* An outdated node with a changed setting computes a hash for each. */
#define PASSWORDS_MAX 8

static void
append_hash(struct buffer *history, struct slice hash)
{
	struct slice rest = buffer_slice(history);
	struct slice first = SLICE_EMPTY;
	struct slice known;
	unsigned count = 0;

	while (sized_take(&rest, &known)) {
		if (slice_equal(known, hash))
			return;
		if (count++ == 0)
			first = rest;
	}
	if (count == PASSWORDS_MAX)
		buffer_consume(history, buffer_size(history) - first.size);
	sized_append(history, hash);
}

enum status
password_history_read(
    struct key_reader *reader, struct buffer *history, struct error *err)
{
	struct entry entry;
	struct slice hash;
	bool is_found;

	buffer_clear(history, SIZE_MAX);
	if (key_reader_get(reader, SYSTEM_DATABASE,
		slice_of_string(PASSWORD_HISTORY_KEY), &entry, &is_found,
		err) != STATUS_OK)
		return err->code;
	while (is_found && sized_take(&entry.value, &hash))
		if (secret_is_text(hash))
			append_hash(history, hash);
	return STATUS_OK;
}

void
password_history_add(struct buffer *history, struct slice hashes)
{
	struct slice hash;

	if (sized_take(&hashes, &hash))
		append_hash(history, hash);
}

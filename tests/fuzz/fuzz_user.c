/*
 * A stored user, and rules as clients send them, one per line. An accepted user
 * survives a round trip through its stored form.
 */
#include <string.h>

#include "common/protocols/access/user.h"
#include "tests/fuzz/fuzz.h"

static void
check_encoding(const struct user *user)
{
	struct buffer bytes = {0};
	struct buffer again = {0};
	struct user *same;
	struct error err;

	user_encode(user, &bytes);
	CHECK(user_decode(buffer_slice(&bytes), &same, &err) == STATUS_OK);
	user_encode(same, &again);
	CHECK(slice_equal(buffer_slice(&bytes), buffer_slice(&again)));
	CHECK(memcmp(&user->commands, &same->commands,
		  sizeof(user->commands)) == 0);
	user_close(same);
	buffer_deinit(&bytes);
	buffer_deinit(&again);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice rest = slice_of(data, size);
	struct user *user;
	struct error err;

	if (user_decode(rest, &user, &err) == STATUS_OK) {
		check_encoding(user);
		user_close(user);
	}
	user = user_create();
	while (rest.size > 0) {
		const uint8_t *end = memchr(rest.data, '\n', rest.size);
		size_t line =
		    end == NULL ? rest.size : (size_t)(end - rest.data);

		(void)!user_apply(user, slice_of(rest.data, line), &err);
		line += end != NULL;
		rest = slice_of(rest.data + line, rest.size - line);
	}
	check_encoding(user);
	(void)user_is_name(slice_of(data, size));
	user_close(user);
	return 0;
}

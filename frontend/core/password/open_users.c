#include "frontend/core/password/open_users.h"

#include "common/base/text.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/protocols/access/user.h"
#include "frontend/core/password/user_scan.h"
#include "common/engine/reader/key_reader.h"

#define MORE ", ..."

static bool
is_open(struct slice entry)
{
	struct error ignored;
	struct user *user;
	bool admits;

	/* Decoding is slow, and few users have this rule. */
	if (memmem(entry.data, entry.size, "nopass", strlen("nopass")) ==
		NULL ||
	    user_decode(entry, &user, &ignored) != STATUS_OK)
		return false;
	admits = user->is_on && user->admits_other_hosts;
	user_close(user);
	return admits;
}

static void
visit(void *context, struct slice name, const struct entry *entry)
{
	struct buffer *found = context;
	struct slice list = buffer_slice(found);

	if (text_take_suffix(&list, MORE) || !user_is_name(name) ||
	    !is_open(entry->value))
		return;
	if (list.size + name.size + 2 * strlen(MORE) >=
	    PASSWORD_STATE_NAMES_BYTES)
		buffer_printf(found, MORE);
	else
		buffer_printf(found, "%s%.*s", list.size > 0 ? ", " : "",
		    (int)name.size, (const char *)name.data);
}

void
open_users_step(struct open_users *users, struct key_reader *reader,
    char names[PASSWORD_STATE_NAMES_BYTES])
{
	struct error ignored;

	if (buffer_size(&users->cursor) == 0) {
		if (users->sequence == view_reader_sequence(reader->view))
			return;
		users->sequence = view_reader_sequence(reader->view);
		buffer_clear(&users->found, SIZE_MAX);
	}
	if (user_scan_page(reader, &users->cursor, visit, &users->found,
		&ignored) != STATUS_OK)
		users->sequence = 0;
	else if (buffer_size(&users->cursor) == 0)
		text_copy(names, PASSWORD_STATE_NAMES_BYTES,
		    buffer_slice(&users->found));
}

void
open_users_deinit(struct open_users *users)
{
	buffer_deinit(&users->cursor);
	buffer_deinit(&users->found);
}

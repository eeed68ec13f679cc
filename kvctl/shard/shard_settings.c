#include "kvctl/shard/shard_settings.h"

#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/protocols/access/user.h"
#include "common/protocols/access/user_compare.h"
#include "kvctl/cli/output.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/* The changes of one kind are atomic up to these sizes. */
#define COPY_BYTES_MAX (16u << 20)
#define COPY_WRITES_MAX 10000u

#define PREFIXES_MAX 2

static const struct {
	const char *name;
	const char *singular;
	const char *prefixes[PREFIXES_MAX]; /* ascending */
} kinds[SETTING_KIND_COUNT] = {
    [SETTING_USERS] = {"users", "user", {USER_KEY_PREFIX}},
    [SETTING_LIMITS] = {"limits", "limit", {LIMIT_KEY_PREFIX}},
    [SETTING_FUNCTIONS] = {"function libraries", "library",
	{FUNCTION_CATALOG_KEY}},
    [SETTING_EVENTS] = {"keyspace events", "parameter",
	{EXPIRIES_ENABLED_KEY, CHANGE_EVENT_CLASSES_KEY}},
    [SETTING_SCRIPTS] = {"scripts", "script", {SCRIPT_KEY_PREFIX}},
};

const char *
setting_kind_name(enum setting_kind kind)
{
	return kinds[kind].name;
}

/* Entries that expire are the scripts that EVAL has cached. */
static enum status
read_prefix(const struct shard_link *link, const char *prefix,
    struct buffer *out, struct error *err)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_SCAN,
	    .database = SYSTEM_DATABASE,
	    .flags = frame_consistency_flag(CONSISTENCY_QUORUM)};
	struct frame_reply reply = {.more = true};
	enum status status = STATUS_OK;
	struct buffer start = {0};
	struct buffer end = {0};
	struct frame_entry entry;

	buffer_append_slice(&start, slice_of_string(prefix));
	buffer_append_prefix_end(&end, slice_of_string(prefix));
	request.end = buffer_slice(&end);
	while (reply.more) {
		request.start = buffer_slice(&start);
		status = shard_link_call(link, &request, &reply, err);
		if (status != STATUS_OK)
			break;
		while (frame_reply_next_entry(&reply.list, &entry)) {
			if (entry.ttl_ms != 0)
				continue;
			sized_append(out, entry.key);
			sized_append(out, entry.value);
		}
		buffer_replace(&start, reply.next);
	}
	buffer_deinit(&start);
	buffer_deinit(&end);
	return status;
}

enum status
shard_settings_read(const struct shard_link *link, enum setting_kind end,
    struct shard_settings *out, struct error *err)
{
	*out = (struct shard_settings){0};
	for (unsigned kind = 0; kind < end; kind++)
		for (size_t i = 0; i < PREFIXES_MAX; i++)
			if (kinds[kind].prefixes[i] != NULL &&
			    read_prefix(link, kinds[kind].prefixes[i],
				&out->entries[kind], err) != STATUS_OK)
				return error_wrap(err, "cannot read its %s",
				    kinds[kind].name);
	return STATUS_OK;
}

void
shard_settings_deinit(struct shard_settings *settings)
{
	for (size_t kind = 0; kind < SETTING_KIND_COUNT; kind++)
		buffer_deinit(&settings->entries[kind]);
}

static bool
next_entry(struct slice *entries, struct slice *key, struct slice *value)
{
	return sized_take(entries, key) && sized_take(entries, value);
}

/* The entries of two shards that have not been compared yet. */
struct comparison {
	struct slice source;
	struct slice target;
	bool is_new; /* the last write adds its key */
};

/* Returns the next write that the target needs, or false at the end. */
static bool
next_write(struct comparison *rest, struct frame_request *out)
{
	while (rest->source.size > 0 || rest->target.size > 0) {
		struct comparison next = *rest;
		struct frame_request put = {.opcode = FRAME_OPCODE_PUT};
		struct frame_request removal = {.opcode = FRAME_OPCODE_DELETE};
		struct slice old = SLICE_EMPTY;
		bool has_source =
		    next_entry(&next.source, &put.key, &put.value);
		bool has_target = next_entry(&next.target, &removal.key, &old);
		int order = has_source && has_target
		    ? slice_compare(put.key, removal.key)
		    : (int)has_target - (int)has_source;

		if (order <= 0)
			rest->source = next.source;
		if (order >= 0)
			rest->target = next.target;
		rest->is_new = order < 0;
		*out = order <= 0 ? put : removal;
		if (order != 0 || !slice_equal(put.value, old))
			return true;
	}
	return false;
}

static struct comparison
begin_comparison(const struct shard_settings *source,
    const struct shard_settings *target, unsigned kind)
{
	return (struct comparison){
	    .source = buffer_slice(&source->entries[kind]),
	    .target = buffer_slice(&target->entries[kind])};
}

json_t *
shard_settings_compare(const struct shard_settings *source,
    const struct shard_settings *target, enum setting_kind kind)
{
	struct comparison rest = begin_comparison(source, target, kind);
	json_t *changes = json_array();
	struct frame_request write;

	while (next_write(&rest, &write)) {
		struct slice name = write.key;
		json_t *change;

		/* The catalog and the expiry flag follow from other entries. */
		if (text_take(&name, kinds[kind].prefixes[0]) && name.size == 0)
			continue;
		change = json_pack("{s:s, s:s}", "kind", kinds[kind].singular,
		    "change",
		    write.opcode == FRAME_OPCODE_DELETE ? "remove"
			: rest.is_new                   ? "add"
							: "replace");
		output_set(change, "name", name);
		json_array_append_new(changes, change);
	}
	return changes;
}

static enum status
copy_kind(
    struct comparison *rest, const struct shard_link *link, struct error *err)
{
	struct frame_request batch = {
	    .opcode = FRAME_OPCODE_BATCH, .database = SYSTEM_DATABASE};
	enum status status = STATUS_OK;
	struct frame_request write;
	struct frame_reply reply;
	struct buffer list = {0};

	do {
		buffer_clear(&list, SIZE_MAX);
		for (batch.count = 0; batch.count < COPY_WRITES_MAX &&
		     buffer_size(&list) < COPY_BYTES_MAX &&
		     next_write(rest, &write);
		     batch.count++)
			frame_list_add_command(&list, &write);
		batch.list = buffer_slice(&list);
		if (batch.count > 0)
			status = shard_link_call(link, &batch, &reply, err);
	} while (status == STATUS_OK && batch.count > 0);
	buffer_deinit(&list);
	return status;
}

enum status
shard_settings_copy(const struct shard_settings *source,
    const struct shard_settings *target, const struct shard_link *link,
    struct error *err)
{
	for (unsigned kind = 0; kind < SETTING_KIND_COUNT; kind++) {
		struct comparison rest = begin_comparison(source, target, kind);

		if (copy_kind(&rest, link, err) != STATUS_OK)
			return error_wrap(
			    err, "cannot write its %s", kinds[kind].name);
	}
	return STATUS_OK;
}

static bool
find_user(
    const struct shard_settings *settings, const char *name, struct slice *out)
{
	struct slice users = buffer_slice(&settings->entries[SETTING_USERS]);
	struct slice key;

	while (next_entry(&users, &key, out))
		if (text_take(&key, USER_KEY_PREFIX) &&
		    slice_equal(key, slice_of_string(name)))
			return true;
	return false;
}

bool
shard_settings_have_user(
    const struct shard_settings *settings, const char *name)
{
	struct slice ignored;

	return find_user(settings, name, &ignored);
}

/* Returns NULL if there is no such user, or if it is malformed. */
static struct user *
decode_user(const struct shard_settings *settings, const char *name)
{
	struct error ignored;
	struct slice value;
	struct user *user;

	return find_user(settings, name, &value) &&
		user_decode(value, &user, &ignored) == STATUS_OK
	    ? user
	    : NULL;
}

bool
shard_settings_may_have_same_user(const struct shard_settings *a,
    const struct shard_settings *b, const char *name)
{
	struct user *first = decode_user(a, name);
	struct user *second = decode_user(b, name);
	bool may_equal = first != NULL && second != NULL &&
	    user_compare_may_equal(first, second);

	user_close(first);
	user_close(second);
	return may_equal;
}

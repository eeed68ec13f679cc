#include "workers/launcher/stored_users.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/checksum.h"

enum status
stored_users_set(struct private_node *node, const char *name,
    struct slice rules, struct error *err)
{
	const char **words = mem_new_array(rules.size + 4, sizeof(*words));
	size_t count = 0;
	enum status status;
	struct slice rule;

	words[count++] = "ACL";
	words[count++] = "SETUSER";
	words[count++] = name;
	while (text_cut(&rules, '\0', &rule))
		words[count++] = (const char *)rule.data;
	status = private_node_call(node, words, err);
	mem_free(words);
	return status;
}

enum summed_rules {
	ALL_RULES,
	RULES_OF_LINES, /* without disabled commands and the password */
};

/* Leaves the passwords out, because this checksum is cheap to guess at. */
static uint64_t
sum_rules(const struct users *users, enum summed_rules summed)
{
	uint64_t sum = 0;
	struct slice rule;

	for (size_t i = 0; i < users->count; i++) {
		struct slice rest = buffer_slice(&users->all[i].rules);

		if (summed == RULES_OF_LINES)
			rest.size = users->all[i].line_bytes;
		sum = checksum64(slice_of_string(users->all[i].name), sum);
		while (text_cut(&rest, '\0', &rule)) {
			if (rule.data[0] == '>' || rule.data[0] == '<')
				rule.size = 1;
			sum = checksum64(rule, sum);
		}
	}
	return sum;
}

/* An archive of the volume keeps only the seconds of a file's time. */
static uint64_t
stamp_file(const struct users *users, enum summed_rules summed)
{
	struct stat info;
	int64_t fields[2];

	if (users->count == 0 || stat(users->file, &info) != 0)
		return 0;
	fields[0] = info.st_size;
	fields[1] = info.st_mtime;
	return checksum64(
	    slice_of(fields, sizeof(fields)), sum_rules(users, summed));
}

static bool
has_passwords(struct private_node *node, const struct declared_user *user)
{
	struct slice rest = buffer_slice(&user->rules);
	struct slice rule;

	while (user->is_on && text_cut(&rest, '\0', &rule))
		if (text_take(&rule, ">") &&
		    !private_node_accepts(
			node, user->name, (const char *)rule.data))
			return false;
	return true;
}

/* The user "default" cannot be deleted, but a reset one counts as new. */
static enum status
remove_former_users(struct private_node *node, const struct users *users,
    struct slice former, struct error *err)
{
	char name[USER_NAME_BYTES_MAX + 1];
	const char *delete[] = {"ACL", "DELUSER", name, NULL};
	const char *reset[] = {"ACL", "SETUSER", name, "reset", NULL};
	struct slice word;

	while (text_cut(&former, ' ', &word)) {
		text_copy(name, sizeof(name), word);
		if (users_find(users, word) == NULL &&
		    private_node_call(node,
			strcmp(name, USERS_DEFAULT) == 0 ? reset : delete,
			err) != STATUS_OK)
			return error_wrap(
			    err, "cannot remove the user %s", name);
	}
	return STATUS_OK;
}

static enum status
set_with_own_denials(struct private_node *node,
    const struct declared_user *user, struct slice rules, struct error *err)
{
	struct buffer all = {0};
	enum status status;

	buffer_append_slice(&all, rules);
	buffer_append_slice(&all, buffer_slice(&user->own_denials));
	status = stored_users_set(node, user->name, buffer_slice(&all), err);
	buffer_forget(&all);
	return status;
}

static enum status
store_user(struct private_node *node, const struct declared_user *user,
    bool is_unchanged, struct error *err)
{
	enum status status =
	    set_with_own_denials(node, user, buffer_slice(&user->rules), err);

	if (status == STATUS_OK ||
	    (status == STATUS_UNAVAILABLE && is_unchanged &&
		has_passwords(node, user)))
		return STATUS_OK;
	return error_wrap(err, "cannot store the user %s", user->name);
}

/* A user that was deleted before ACL SAVE stays deleted. */
static enum status
deny_saved_user(struct private_node *node, const struct declared_user *user,
    struct slice denials, struct error *err)
{
	const char *get[] = {"ACL", "GETUSER", user->name, NULL};

	if (private_node_call(node, get, err) != STATUS_OK)
		return err->code;
	return private_node_reply_has(node, "flags")
	    ? set_with_own_denials(node, user, denials, err)
	    : STATUS_OK;
}

/* The options may have changed, although the ACL file has not. */
static enum status
keep_saved_users(struct private_node *node, const struct users *users,
    bool is_unchanged, struct error *err)
{
	const struct declared_user *user =
	    users_find(users, slice_of_string(USERS_DEFAULT));
	struct slice denials = buffer_slice(&users->denials);
	bool adds_denials = !is_unchanged && denials.size > 0;

	for (size_t i = 0; adds_denials && i < users->count; i++)
		if (deny_saved_user(node, &users->all[i], denials, err) !=
		    STATUS_OK)
			return error_wrap(err, "cannot store the user %s",
			    users->all[i].name);
	return user != NULL && users->has_password
	    ? store_user(node, user, is_unchanged, err)
	    : STATUS_OK;
}

static enum status
record_rules(const char *store, struct store_record *record, uint64_t rules,
    struct error *err)
{
	if (record->rules == rules)
		return STATUS_OK;
	record->rules = rules;
	return store_record_write(store, record, err);
}

enum status
stored_users_apply(struct private_node *node, const struct users *users,
    const char *store, struct store_record *record, struct error *err)
{
	uint64_t rules = sum_rules(users, ALL_RULES);
	bool is_unchanged = rules != 0 && rules == record->rules;

	if (record->saved_users != 0) {
		/* The stamp of release 0.7.0 covers all rules. */
		if (record->saved_users == stamp_file(users, RULES_OF_LINES) ||
		    record->saved_users == stamp_file(users, ALL_RULES))
			return keep_saved_users(
				   node, users, is_unchanged, err) == STATUS_OK
			    ? record_rules(store, record, rules, err)
			    : err->code;
		record->saved_users = 0;
		if (store_record_write(store, record, err) != STATUS_OK)
			return err->code;
	}
	if (remove_former_users(
		node, users, buffer_slice(&record->users), err) != STATUS_OK)
		return err->code;
	/* A user is recorded before it exists, so no crash can orphan it. */
	if (!is_unchanged && users->count + buffer_size(&record->users) > 0) {
		buffer_clear(&record->users, SIZE_MAX);
		for (size_t i = 0; i < users->count; i++)
			buffer_printf(
			    &record->users, "%s ", users->all[i].name);
		record->rules = 0;
		if (store_record_write(store, record, err) != STATUS_OK)
			return err->code;
	}
	for (size_t i = 0; i < users->count; i++)
		if (store_user(node, &users->all[i], is_unchanged, err) !=
		    STATUS_OK)
			return err->code;
	return record_rules(store, record, rules, err);
}

struct users_source
stored_users_describe(const struct users *users)
{
	struct users_source source = {.has_user_lines = users->has_user_lines,
	    .stamp = stamp_file(users, RULES_OF_LINES)};

	if (users->count > 0)
		snprintf(source.file, sizeof(source.file), "%s", users->file);
	return source;
}

enum status
stored_users_save(
    const struct users_source *source, const char *store, struct error *err)
{
	struct store_record record = {0};
	enum status status;

	if (source->has_user_lines)
		return error_set(err, STATUS_INVALID,
		    "each start resets the users of the 'user' lines; change "
		    "those lines, or move them to an aclfile");
	if (source->file[0] == '\0')
		return STATUS_OK;
	if (access(source->file, W_OK) != 0)
		return error_set(err, STATUS_INVALID,
		    "each start resets the users of %.100s (%s); change that "
		    "file, or make it writable",
		    source->file, strerror(errno));
	status = store_record_read(store, &record, err);
	record.saved_users = source->stamp;
	if (status == STATUS_OK)
		status = store_record_write(store, &record, err);
	store_record_deinit(&record);
	return status;
}

#include "workers/launcher/users.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/placeholder.h"
#include "common/os/path.h"

static void
append_rule(struct buffer *rules, const char *sign, struct slice rule)
{
	buffer_append_slice(rules, slice_of_string(sign));
	buffer_append_slice(rules, rule);
	buffer_append_byte(rules, '\0');
}

static void
declared_user_deinit(struct declared_user *user)
{
	buffer_forget(&user->rules);
	buffer_deinit(&user->own_denials);
}

/* Applies the rules to a scratch user. Passwords are not hashed for that. */
static enum status
check_rules(struct declared_user *declared, struct error *err)
{
	struct slice rest = buffer_slice(&declared->rules);
	struct user *user = user_create();
	enum status status = STATUS_OK;
	struct slice rule;

	while (status == STATUS_OK && rest.size > 0) {
		(void)text_cut(&rest, '\0', &rule);
		if (text_take(&rule, ">")) {
			user->needs_no_password = false;
			status = placeholder_check_password(rule, err);
			continue;
		}
		if (!text_take(&rule, "<"))
			status = user_apply(user, rule, err);
		/* A word without a sign may be a part of a password. */
		if (status != STATUS_OK && rule.size > 0 &&
		    strchr("+-~%&(", rule.data[0]) != NULL)
			error_wrap(err, "%.*s", TEXT_SHOWN(rule, 40));
	}
	user_restrict_own_commands(user, &declared->own_denials);
	declared->is_on = user->is_on;
	declared->needs_no_password = user->needs_no_password;
	user_close(user);
	return status;
}

static enum status
load_denials(struct users *users, struct slice names, struct error *err)
{
	struct declared_user scratch = {0};
	enum status status;
	size_t start = 0;

	for (size_t i = 0; i <= names.size; i++) {
		if (i < names.size && strchr(", \t\r\n", names.data[i]) == NULL)
			continue;
		if (i > start)
			append_rule(&users->denials, "-",
			    slice_of(names.data + start, i - start));
		start = i + 1;
	}
	append_rule(&scratch.rules, "+@all", SLICE_EMPTY);
	buffer_append_slice(&scratch.rules, buffer_slice(&users->denials));
	status = check_rules(&scratch, err);
	buffer_replace(&users->default_denials, buffer_slice(&users->denials));
	buffer_append_slice(
	    &users->default_denials, buffer_slice(&scratch.own_denials));
	declared_user_deinit(&scratch);
	return status == STATUS_OK ? STATUS_OK
				   : error_wrap(err, "REDIS_DISABLE_COMMANDS");
}

/* `words` are the name and the rules, each followed by a NUL. */
static enum status
declare_user(struct users *users, const struct translation *translation,
    struct slice words, struct error *err)
{
	struct declared_user *user;
	struct slice name;

	(void)text_cut(&words, '\0', &name);
	if (!user_is_name(name))
		return error_set(err, STATUS_INVALID,
		    "a name has 1 to %u bytes, without spaces, quotes, colons "
		    "or control characters",
		    USER_NAME_BYTES_MAX);
	if (users_find(users, name) != NULL)
		return error_set(err, STATUS_INVALID, "%.*s is declared twice",
		    (int)name.size, (const char *)name.data);
	user = &users->all[users->count++];
	text_copy(user->name, sizeof(user->name), name);
	append_rule(&user->rules, "reset", SLICE_EMPTY);
	if (translation->grants_channels)
		append_rule(&user->rules, "&*", SLICE_EMPTY);
	buffer_append_slice(&user->rules, words);
	user->line_bytes = buffer_size(&user->rules);
	buffer_append_slice(&user->rules, buffer_slice(&users->denials));
	if (check_rules(user, err) != STATUS_OK)
		return err->code;
	/* No line opens a node that has a password. */
	if (strcmp(user->name, USERS_DEFAULT) == 0 && user->needs_no_password &&
	    translation->password[0] != '\0') {
		append_rule(
		    &user->rules, ">", slice_of_string(translation->password));
		user->needs_no_password = false;
	}
	return STATUS_OK;
}

static enum status
declare_users(struct users *users, const struct translation *translation,
    const struct directives *directives, struct error *err)
{
	const struct directive *directive;

	TAILQ_FOREACH(directive, &directives->list, link)
		if (strcmp(directive->name, "user") == 0 &&
		    declare_user(users, translation,
			buffer_slice(&directive->words), err) != STATUS_OK)
			return error_wrap(err, "%s: user", directive->place);
	return STATUS_OK;
}

/* Redis opens the file after it has entered `dir`. */
static enum status
read_acl_file(const struct translation *translation, struct directives *out,
    struct error *err)
{
	const char *name = translation->acl_file;
	char path[PATH_BYTES_MAX];

	if (name[0] == '\0')
		return STATUS_OK;
	path_join(path, translation->directory, name);
	return directives_load_acl(out, name[0] == '/' ? name : path, err);
}

static enum status
complete_users(struct users *users, const struct translation *translation,
    struct error *err)
{
	static const char unrestricted[] =
	    USERS_DEFAULT "\0on\0nopass\0~*\0&*\0+@all";
	const struct config *config = &translation->config;

	if (users->count == 0 && buffer_size(&users->denials) == 0)
		return STATUS_OK;
	/* Declared rules would undo the password that the server applies. */
	if (config_sets_password(config))
		return error_set(err, STATUS_INVALID,
		    "KVSTORE_PASSWORD cannot be combined with users or "
		    "disabled "
		    "commands; use REDIS_PASSWORD or REDIS_PASSWORD_FILE");
	/* Commands are disabled by rules, also for clients without a login. */
	if (buffer_size(&users->denials) == 0 ||
	    config_is(config, CONFIG_ACCESS, "users") ||
	    users_find(users, slice_of_string(USERS_DEFAULT)) != NULL)
		return STATUS_OK;
	return declare_user(users, translation,
	    slice_of((const uint8_t *)unrestricted, sizeof(unrestricted)), err);
}

enum status
users_load(struct users *users, const struct translation *translation,
    const struct directives *directives, struct slice disabled,
    struct error *err)
{
	const struct directive *directive;
	struct directives file;
	enum status status;

	users->file = translation->acl_file;
	users->has_password = translation->password[0] != '\0';
	TAILQ_FOREACH(directive, &directives->list, link)
		users->has_user_lines |= strcmp(directive->name, "user") == 0;
	directives_init(&file);
	status = read_acl_file(translation, &file, err);
	users->all = mem_new_array(
	    directives->count + file.count + 1, sizeof(*users->all));
	if (status == STATUS_OK &&
	    (load_denials(users, disabled, err) != STATUS_OK ||
		declare_users(users, translation, directives, err) !=
		    STATUS_OK ||
		declare_users(users, translation, &file, err) != STATUS_OK ||
		complete_users(users, translation, err) != STATUS_OK))
		status = err->code;
	directives_deinit(&file);
	return status;
}

void
users_deinit(struct users *users)
{
	for (size_t i = 0; i < users->count; i++)
		declared_user_deinit(&users->all[i]);
	mem_free(users->all);
	buffer_deinit(&users->denials);
	buffer_deinit(&users->default_denials);
}

const struct declared_user *
users_find(const struct users *users, struct slice name)
{
	for (size_t i = 0; i < users->count; i++)
		if (slice_equal(name, slice_of_string(users->all[i].name)))
			return &users->all[i];
	return NULL;
}

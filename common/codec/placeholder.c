#include "common/codec/placeholder.h"

#include "common/base/text.h"
#include "common/codec/secret_line.h"

static bool
is_enclosed(struct slice text, const char *start, const char *end)
{
	return text_take(&text, start) && text_take_suffix(&text, end);
}

/* A real password may begin with $ too, so the name must be a likely one. */
static bool
is_bare_variable(struct slice text)
{
	if (!text_take(&text, "$"))
		return false;
	for (size_t i = 0; i < text.size; i++)
		if (!isupper(text.data[i]) && !isdigit(text.data[i]) &&
		    text.data[i] != '_')
			return false;
	return memchr(text.data, '_', text.size) != NULL ||
	    memmem(text.data, text.size, "PASS", 4) != NULL;
}

enum status
placeholder_check_password(struct slice password, struct error *err)
{
	struct slice text = secret_line_trim(password);

	if (!is_enclosed(text, "${", "}") && !is_enclosed(text, "$(", ")") &&
	    !is_enclosed(text, "{{", "}}") && !is_bare_variable(text))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the password is a variable that was not expanded, such as "
	    "${NAME}; set the password itself");
}

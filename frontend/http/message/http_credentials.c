#include "frontend/http/message/http_credentials.h"

#include <string.h>
#include <strings.h>

#include "common/base/text.h"
#include "common/codec/base64.h"

/* Returns the part after the scheme; empty if the scheme differs. */
static struct slice
after_scheme(struct slice field, const char *scheme)
{
	size_t size = strlen(scheme);

	if (field.size <= size ||
	    strncasecmp((const char *)field.data, scheme, size) != 0)
		return SLICE_EMPTY;
	return text_trim(text_behind(field, size));
}

/* "name:secret" in base64. */
static bool
take_basic(struct slice text, struct http_credentials *out)
{
	if (!base64_decode(&out->memory, text))
		return false;
	out->secret = buffer_slice(&out->memory);
	out->has_name = text_cut(&out->secret, ':', &out->name);
	return out->has_name;
}

bool
http_credentials_take(struct slice field, struct http_credentials *out)
{
	struct slice basic = after_scheme(field, "basic ");

	*out =
	    (struct http_credentials){.secret = after_scheme(field, "bearer ")};
	return basic.size > 0 ? take_basic(basic, out) : out->secret.size > 0;
}

#include "kvctl/backup/s3/s3_error.h"

#include <string.h>

#include <jansson.h>

#include "common/base/text.h"
#include "kvctl/backup/s3/s3_text.h"

/* `names` ends with NULL, and the first one that the object has is taken. */
static void
copy_member(
    const json_t *object, const char *const *names, char *out, size_t size)
{
	for (; *names != NULL && out[0] == '\0'; names++) {
		const char *text =
		    json_string_value(json_object_get(object, *names));

		if (text != NULL)
			s3_copy_printable(out, size, slice_of_string(text));
	}
}

/* Its other members may be credentials, so it is never shown whole. */
static void
decode_json(struct slice body, struct s3_xml_error *out)
{
	static const char *const codes[] = {"Code", "code", "error", NULL};
	static const char *const messages[] = {
	    "Message", "message", "error_description", NULL};
	json_t *root = json_loadb((const char *)body.data, body.size, 0, NULL);

	copy_member(root, codes, out->code, sizeof(out->code));
	copy_member(root, messages, out->message, sizeof(out->message));
	json_decref(root);
}

/* A page's title says it all, and a style sheet may follow it. */
static void
decode_page(struct slice body, struct s3_xml_error *out)
{
	struct buffer words = {0};

	while (body.size > 0) {
		struct slice part;

		(void)text_cut(&body, '<', &part);
		buffer_append_slice(&words, part);
		buffer_append_byte(&words, ' ');
		(void)text_cut(&body, '>', &part);
		if (slice_equal(part, slice_of_string("/title")))
			break;
	}
	s3_copy_printable(
	    out->message, sizeof(out->message), buffer_slice(&words));
	buffer_deinit(&words);
}

void
s3_error_decode(struct slice body, struct s3_xml_error *out)
{
	body = s3_trim(body);
	s3_xml_error(body, out);
	if (body.size == 0 || out->code[0] != '\0')
		return;
	if (body.data[0] == '{')
		decode_json(body, out);
	else
		decode_page(body, out);
}

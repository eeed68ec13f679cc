#include "kvctl/backup/s3/s3_xml.h"

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <expat.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "kvctl/backup/s3/s3_text.h"

/* Calls on_element() at the end of each element, with its path and text. */
struct walk {
	XML_Parser parser;
	bool (*on_element)(void *context, const char *path, const char *text);
	void *context;
	char path[256]; /* such as "/Error/Code" */
	char text[S3_TOKEN_BYTES_MAX]; /* the longest is a session token */
	size_t text_size;
	bool has_failed;
};

static void
fail_walk(struct walk *walk)
{
	walk->has_failed = true;
	(void)XML_StopParser(walk->parser, XML_FALSE);
}

static void
on_start(void *context, const char *name, const char **attributes)
{
	struct walk *walk = context;
	const char *colon = strrchr(name, ':');
	size_t size = strlen(walk->path);

	if (size + 1 + strlen(name) >= sizeof(walk->path)) {
		fail_walk(walk);
		return;
	}
	snprintf(walk->path + size, sizeof(walk->path) - size, "/%s",
	    colon != NULL ? colon + 1 : name);
	walk->text_size = 0;
}

static void
on_text(void *context, const char *text, int size)
{
	struct walk *walk = context;

	if (walk->text_size + (size_t)size >= sizeof(walk->text)) {
		fail_walk(walk);
		return;
	}
	memcpy(walk->text + walk->text_size, text, (size_t)size);
	walk->text_size += (size_t)size;
}

static void
on_end(void *context, const char *name)
{
	struct walk *walk = context;

	/* A stopped parser still reports the end of an empty element. */
	if (walk->has_failed)
		return;
	walk->text[walk->text_size] = '\0';
	walk->text_size = 0;
	if (!walk->on_element(walk->context, walk->path, walk->text))
		fail_walk(walk);
	*strrchr(walk->path, '/') = '\0';
}

/* Without a DTD there are no entities that could expand. */
static void
on_doctype(void *context, const char *name, const char *system_id,
    const char *public_id, int has_internal_subset)
{
	fail_walk(context);
}

/*
 * Returns the size of a reference to a control character, such as "&#x1;", at
 * the start of the text; else 0. S3 lists keys so, but XML 1.0 forbids it.
 */
static size_t
control_reference_size(struct slice text)
{
	char start[sizeof("&#x001f;")];
	bool is_hex;
	char *end;

	if (!slice_starts_with(text, slice_of_string("&#")))
		return 0;
	text_copy(start, sizeof(start), text);
	is_hex = start[2] == 'x';
	return strtoul(start + 2 + is_hex, &end, is_hex ? 16 : 10) < ' ' &&
		*end == ';'
	    ? (size_t)(end + 1 - start)
	    : 0;
}

/* Omits the white space that some servers send while they work. */
static void
copy_as_valid_xml(struct slice body, struct buffer *out)
{
	while (body.size > 0 && isspace(body.data[0]))
		body = text_behind(body, 1);
	while (body.size > 0) {
		size_t size = control_reference_size(body);

		buffer_append_byte(out, size > 0 ? '?' : body.data[0]);
		body = text_behind(body, size > 0 ? size : 1);
	}
}

static bool
walk_document(struct walk *walk, struct slice body)
{
	struct buffer copy = {0};
	bool is_valid;

	copy_as_valid_xml(body, &copy);
	body = buffer_slice(&copy);
	walk->parser = XML_ParserCreate(NULL);
	CHECK(walk->parser != NULL);
	XML_SetUserData(walk->parser, walk);
	XML_SetElementHandler(walk->parser, on_start, on_end);
	XML_SetCharacterDataHandler(walk->parser, on_text);
	XML_SetStartDoctypeDeclHandler(walk->parser, on_doctype);
	is_valid = body.size > 0 && body.size <= INT_MAX &&
	    XML_Parse(walk->parser, (const char *)body.data, (int)body.size,
		XML_TRUE) == XML_STATUS_OK;
	XML_ParserFree(walk->parser);
	buffer_deinit(&copy);
	return is_valid && !walk->has_failed;
}

struct page {
	const char *prefix;
	struct s3_listing *listing;
	char *next;
	bool is_listing;
	bool is_truncated;
	/* The current <Contents>. */
	char key[S3_XML_TEXT_BYTES_MAX];
	int64_t size; /* -1: not seen */
	uint64_t modified_s;
	char storage_class[sizeof(((struct s3_object *)NULL)->storage_class)];
};

static bool
add_object(struct page *page, const char *key)
{
	size_t skipped = strlen(page->prefix);

	if (key[0] == '\0' || page->size < 0 ||
	    strncmp(key, page->prefix, skipped) != 0)
		return false;
	/* Some tools create an empty object for the directory itself. */
	if (key[skipped] != '\0') {
		struct s3_listing *listing = page->listing;

		s3_listing_add(listing, key + skipped, (uint64_t)page->size,
		    page->modified_s);
		memcpy(listing->objects[listing->count - 1].storage_class,
		    page->storage_class, sizeof(page->storage_class));
	}
	page->storage_class[0] = '\0';
	page->key[0] = '\0';
	page->size = -1;
	page->modified_s = 0;
	return true;
}

static bool
on_page_element(void *context, const char *path, const char *text)
{
	static const char root[] = "/ListBucketResult";
	struct page *page = context;

	if (strncmp(path, root, strlen(root)) != 0 ||
	    strlen(text) >= S3_XML_TEXT_BYTES_MAX)
		return false;
	path += strlen(root);
	if (strcmp(path, "/Contents/Size") == 0)
		return decimal_parse(slice_of_string(text), &page->size);
	if (strcmp(path, "/Contents") == 0)
		return add_object(page, page->key);
	if (strcmp(path, "/CommonPrefixes/Prefix") == 0) {
		page->size = 0;
		return add_object(page, text);
	}
	if (path[0] == '\0')
		page->is_listing = true;
	else if (strcmp(path, "/Contents/Key") == 0)
		memcpy(page->key, text, strlen(text) + 1);
	else if (strcmp(path, "/Contents/LastModified") == 0)
		page->modified_s = s3_parse_time(text);
	else if (strcmp(path, "/Contents/StorageClass") == 0)
		s3_copy_printable(page->storage_class,
		    sizeof(page->storage_class), slice_of_string(text));
	else if (strcmp(path, "/IsTruncated") == 0)
		page->is_truncated = strcmp(text, "false") != 0;
	else if (strcmp(path, "/NextContinuationToken") == 0)
		memcpy(page->next, text, strlen(text) + 1);
	return true;
}

enum status
s3_xml_page(struct slice body, const char *prefix, struct s3_listing *listing,
    char next[S3_XML_TEXT_BYTES_MAX], struct error *err)
{
	struct page page = {
	    .prefix = prefix, .listing = listing, .next = next, .size = -1};
	struct walk walk = {.on_element = on_page_element, .context = &page};

	next[0] = '\0';
	if (!walk_document(&walk, body) || !page.is_listing)
		return error_set(err, STATUS_CORRUPT,
		    "the reply is not a valid S3 listing; check "
		    "AWS_ENDPOINT_URL");
	if (page.is_truncated && next[0] == '\0')
		return error_set(err, STATUS_CORRUPT,
		    "the listing is truncated but has no continuation token; "
		    "the server must support ListObjectsV2");
	if (!page.is_truncated)
		next[0] = '\0';
	return STATUS_OK;
}

static bool
on_error_element(void *context, const char *path, const char *text)
{
	struct s3_xml_error *out = context;
	struct slice value = slice_of_string(text);
	struct slice name = slice_of_string(path);
	size_t used = strlen(out->message);

	/* STS wraps the error. */
	(void)text_take(&name, "/ErrorResponse");
	path = (const char *)name.data;
	if (strcmp(path, "/Error/Code") == 0)
		s3_copy_printable(out->code, sizeof(out->code), value);
	else if (strcmp(path, "/Error/Region") == 0)
		s3_copy_printable(out->region, sizeof(out->region), value);
	/* Google's message is a fixed phrase; its details have the cause. */
	if ((strcmp(path, "/Error/Message") != 0 &&
		strcmp(path, "/Error/Details") != 0) ||
	    used + 2 >= sizeof(out->message))
		return true;
	if (used > 0)
		out->message[used++] = ' ';
	s3_copy_printable(
	    out->message + used, sizeof(out->message) - used, value);
	return true;
}

void
s3_xml_error(struct slice body, struct s3_xml_error *out)
{
	struct walk walk = {.on_element = on_error_element, .context = out};

	*out = (struct s3_xml_error){0};
	(void)walk_document(&walk, body);
}

static const char *const credential_names[] = {
    "AccessKeyId", "SecretAccessKey", "SessionToken", "Expiration"};
#define CREDENTIAL_NAMES (sizeof(credential_names) / sizeof(*credential_names))

static bool
on_credential_element(void *context, const char *path, const char *text)
{
	struct buffer *values = context;
	struct slice name = slice_of_string(path);

	if (!text_take(&name,
		"/AssumeRoleWithWebIdentityResponse"
		"/AssumeRoleWithWebIdentityResult/Credentials/") &&
	    !text_take(
		&name, "/AssumeRoleResponse/AssumeRoleResult/Credentials/"))
		return true;
	for (size_t i = 0; i < CREDENTIAL_NAMES; i++)
		if (slice_equal(name, slice_of_string(credential_names[i])))
			buffer_replace(&values[i], slice_of_string(text));
	return true;
}

enum status
s3_xml_credentials(struct slice body, uint64_t now_s,
    struct s3_credentials *out, struct error *err)
{
	struct buffer values[CREDENTIAL_NAMES] = {0};
	struct walk walk = {
	    .on_element = on_credential_element, .context = values};
	bool is_valid = walk_document(&walk, body);
	struct slice parts[S3_KEY_PARTS];
	char expiry[64];
	enum status status;

	for (size_t i = 0; i < S3_KEY_PARTS; i++)
		parts[i] = buffer_slice(&values[i]);
	text_copy(expiry, sizeof(expiry),
	    s3_trim(buffer_slice(&values[S3_KEY_PARTS])));
	status = is_valid && parts[0].size > 0
	    ? s3_credentials_set(out, parts, credential_names, err)
	    : error_set(err, STATUS_INVALID,
		  "the reply is not one of STS; check AWS_ENDPOINT_URL_STS");
	for (size_t i = 0; i < CREDENTIAL_NAMES; i++)
		buffer_forget(&values[i]);
	return status == STATUS_OK
	    ? s3_credentials_set_expiry(out, expiry, now_s, err)
	    : status;
}

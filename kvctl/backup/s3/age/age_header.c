#include "kvctl/backup/s3/age/age_header.h"

#include <openssl/crypto.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/base64.h"
#include "common/os/random.h"

#define VERSION_LINE AGE_MAGIC "v1\n"
#define STANZA_MARK "-> "
#define STANZA_TYPE "X25519"
#define MAC_MARK "---"
#define FILE_KEY_BYTES 16
#define NONCE_BYTES 16
/* 32 bytes in base64, without the padding. */
#define KEY_DIGITS 43
#define KEY_LINE_BYTES (KEY_DIGITS + 1)
#define BODY_LINE_DIGITS 64

struct stanza {
	bool is_x25519;
	uint8_t share[AGE_KEY_BYTES]; /* the sender's ephemeral public key */
	uint8_t body[FILE_KEY_BYTES + AGE_TAG_BYTES];
};

static void
append_key_line(struct buffer *out, const uint8_t key[AGE_KEY_BYTES])
{
	base64_encode(out, slice_of(key, AGE_KEY_BYTES));
	out->data[out->end - 1] = '\n'; /* in place of the one "=" */
}

/* Each side passes its own secret key, and the other's public key. */
static bool
derive_wrap_key(const uint8_t *secret, const uint8_t *peer,
    const uint8_t *share, const uint8_t *recipient, uint8_t out[AGE_KEY_BYTES])
{
	uint8_t shared[AGE_KEY_BYTES];
	uint8_t salt[2 * AGE_KEY_BYTES];

	if (!age_cipher_agree(secret, peer, shared))
		return false;
	memcpy(salt, share, AGE_KEY_BYTES);
	memcpy(salt + AGE_KEY_BYTES, recipient, AGE_KEY_BYTES);
	age_cipher_derive(slice_of(shared, sizeof(shared)),
	    slice_of(salt, sizeof(salt)), AGE_MAGIC "v1/" STANZA_TYPE, out);
	return true;
}

static void
append_stanza(
    struct buffer *out, const uint8_t *recipient, struct slice file_key)
{
	uint8_t ephemeral[AGE_KEY_BYTES];
	uint8_t wrap_key[AGE_KEY_BYTES];
	struct stanza stanza;

	random_fill(ephemeral, sizeof(ephemeral));
	age_cipher_public_key(ephemeral, stanza.share);
	CHECK(derive_wrap_key(
	    ephemeral, recipient, stanza.share, recipient, wrap_key));
	age_cipher_encrypt(
	    wrap_key, (struct age_nonce){0}, file_key, stanza.body);
	buffer_printf(out, STANZA_MARK STANZA_TYPE " ");
	append_key_line(out, stanza.share);
	append_key_line(out, stanza.body);
}

static void
compute_mac(
    struct slice file_key, struct slice text, uint8_t out[AGE_KEY_BYTES])
{
	uint8_t key[AGE_KEY_BYTES];

	age_cipher_derive(file_key, SLICE_EMPTY, "header", key);
	age_cipher_hmac(slice_of(key, sizeof(key)), text, out);
}

void
age_header_encode(const struct age_recipients *recipients, struct buffer *out,
    uint8_t payload_key[AGE_KEY_BYTES])
{
	size_t start = buffer_size(out);
	uint8_t key_bytes[FILE_KEY_BYTES];
	struct slice file_key = slice_of(key_bytes, FILE_KEY_BYTES);
	uint8_t nonce[NONCE_BYTES];
	uint8_t mac[AGE_KEY_BYTES];

	CHECK(recipients->count > 0);
	random_fill(key_bytes, sizeof(key_bytes));
	random_fill(nonce, sizeof(nonce));
	buffer_printf(out, VERSION_LINE);
	for (size_t i = 0; i < recipients->count; i++)
		append_stanza(out, recipients->keys[i], file_key);
	buffer_printf(out, MAC_MARK);
	compute_mac(file_key, text_behind(buffer_slice(out), start), mac);
	buffer_append_byte(out, ' ');
	append_key_line(out, mac);
	buffer_append(out, nonce, sizeof(nonce));
	age_cipher_derive(
	    file_key, slice_of(nonce, sizeof(nonce)), "payload", payload_key);
}

uint64_t
age_header_size(size_t recipient_count)
{
	size_t stanza =
	    strlen(STANZA_MARK STANZA_TYPE " ") + (size_t)2 * KEY_LINE_BYTES;

	return strlen(VERSION_LINE) + recipient_count * stanza +
	    strlen(MAC_MARK " ") + KEY_LINE_BYTES + NONCE_BYTES;
}

static bool
decode_key(struct slice text, uint8_t out[AGE_KEY_BYTES])
{
	char padded[KEY_DIGITS + 1] = {[KEY_DIGITS] = '='};
	struct buffer bytes = {0};
	bool is_valid;

	if (text.size != KEY_DIGITS)
		return false;
	memcpy(padded, text.data, KEY_DIGITS);
	is_valid = base64_decode(&bytes, slice_of(padded, sizeof(padded))) &&
	    buffer_size(&bytes) == AGE_KEY_BYTES;
	if (is_valid)
		memcpy(out, buffer_slice(&bytes).data, AGE_KEY_BYTES);
	buffer_deinit(&bytes);
	return is_valid;
}

/* Returns false if the stanza is malformed. The MAC covers foreign stanzas. */
static bool
take_stanza(struct slice *text, struct stanza *out)
{
	struct slice arguments;
	struct slice type;
	struct slice line;

	if (!text_take(text, STANZA_MARK) ||
	    !text_cut(text, '\n', &arguments) || !text_cut(text, '\n', &line))
		return false;
	(void)text_cut(&arguments, ' ', &type);
	out->is_x25519 = slice_equal(type, slice_of_string(STANZA_TYPE));
	if (out->is_x25519)
		return decode_key(arguments, out->share) &&
		    decode_key(line, out->body);
	while (line.size == BODY_LINE_DIGITS)
		if (!text_cut(text, '\n', &line))
			return false;
	return type.size > 0 && line.size < BODY_LINE_DIGITS;
}

/* NOT_FOUND if no stanza is for this identity. Does not fill in an error. */
static enum status
unwrap(struct slice stanzas, const struct age_identity *identity,
    uint8_t file_key[FILE_KEY_BYTES])
{
	enum status status = STATUS_NOT_FOUND;

	do {
		uint8_t wrap_key[AGE_KEY_BYTES];
		struct stanza stanza;

		if (!take_stanza(&stanzas, &stanza))
			return STATUS_CORRUPT;
		if (!stanza.is_x25519 || status == STATUS_OK)
			continue;
		if (!derive_wrap_key(identity->secret, stanza.share,
			stanza.share, identity->recipient, wrap_key))
			return STATUS_CORRUPT;
		if (age_cipher_decrypt(wrap_key, (struct age_nonce){0},
			slice_of(stanza.body, sizeof(stanza.body)), file_key))
			status = STATUS_OK;
	} while (stanzas.size > 0);
	return status;
}

static enum status
refuse_header(struct error *err)
{
	return error_set(
	    err, STATUS_CORRUPT, "the encryption header is altered");
}

/* `text` ends with MAC_MARK, and `rest` has the MAC and the nonce after it. */
static enum status
open_header(struct slice text, struct slice rest,
    const struct age_identities *identities, struct age_header *out,
    struct error *err)
{
	struct slice stanzas =
	    slice_of(text.data, text.size - strlen(MAC_MARK));
	uint8_t key_bytes[FILE_KEY_BYTES];
	struct slice file_key = slice_of(key_bytes, FILE_KEY_BYTES);
	enum status status = STATUS_NOT_FOUND;
	uint8_t stored_mac[AGE_KEY_BYTES];
	uint8_t mac[AGE_KEY_BYTES];
	struct slice line;

	if (!text_take(&stanzas, VERSION_LINE) || !text_take(&rest, " ") ||
	    !text_cut(&rest, '\n', &line) || !decode_key(line, stored_mac))
		return refuse_header(err);
	for (size_t i = 0; i < identities->count && status == STATUS_NOT_FOUND;
	     i++) {
		status = unwrap(stanzas, &identities->keys[i], key_bytes);
		out->identity = i;
	}
	if (status == STATUS_NOT_FOUND)
		return error_set(err, STATUS_NOT_FOUND, "no key fits");
	if (status != STATUS_OK)
		return refuse_header(err);
	compute_mac(file_key, text, mac);
	if (CRYPTO_memcmp(mac, stored_mac, sizeof(mac)) != 0)
		return refuse_header(err);
	age_cipher_derive(file_key, rest, "payload", out->payload_key);
	return STATUS_OK;
}

static bool
has_other_version(struct slice bytes)
{
	struct slice version;

	return text_take(&bytes, AGE_MAGIC "v") &&
	    text_cut(&bytes, '\n', &version) && version.size == 1 &&
	    version.data[0] > '1' && version.data[0] <= '9';
}

enum status
age_header_decode(struct slice bytes, const struct age_identities *identities,
    struct age_header *out, struct error *err)
{
	const size_t rest_size = 1 + KEY_LINE_BYTES + NONCE_BYTES;
	size_t size = bytes.size < AGE_HEADER_BYTES_MAX ? bytes.size
							: AGE_HEADER_BYTES_MAX;
	const uint8_t *mark = size == 0
	    ? NULL
	    : memmem(bytes.data, size, "\n" MAC_MARK, strlen("\n" MAC_MARK));
	size_t text_size = mark == NULL
	    ? size
	    : (size_t)(mark - bytes.data) + strlen("\n" MAC_MARK);

	out->size = 0;
	if (has_other_version(bytes))
		return error_set(err, STATUS_VERSION,
		    "the encryption format is newer than age version 1");
	if (text_size + rest_size > size)
		return size < AGE_HEADER_BYTES_MAX ? STATUS_OK
						   : refuse_header(err);
	if (open_header(slice_of(bytes.data, text_size),
		slice_of(bytes.data + text_size, rest_size), identities, out,
		err) != STATUS_OK)
		return err->code;
	out->size = text_size + rest_size;
	return STATUS_OK;
}

#include "kvctl/backup/s3/age/age_key.h"

#include <strings.h>

#include "common/base/text.h"
#include "common/codec/encoding.h"

/* A key in Bech32 (BIP 173): a label, "1", then digits of 5 bits each. */
#define KEY_DIGITS 52
#define CHECKSUM_DIGITS 6
#define ALL_DIGITS (KEY_DIGITS + CHECKSUM_DIGITS)
#define RECIPIENT_LABEL "age"
#define IDENTITY_LABEL "age-secret-key-"

static const char alphabet[] = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";

static uint32_t
checksum_add(uint32_t sum, unsigned digit)
{
	static const uint32_t generator[] = {
	    0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3};
	uint32_t next = (sum & 0x1ffffff) << 5 ^ digit;

	for (unsigned bit = 0; bit < 5; bit++)
		if (sum >> (25 + bit) & 1)
			next ^= generator[bit];
	return next;
}

/* Returns 0 if the last digits are the checksum of the others. */
static uint32_t
checksum(const char *label, const uint8_t digits[ALL_DIGITS])
{
	uint32_t sum = 1;

	for (const char *at = label; *at != '\0'; at++)
		sum = checksum_add(sum, (unsigned)*at >> 5);
	sum = checksum_add(sum, 0);
	for (const char *at = label; *at != '\0'; at++)
		sum = checksum_add(sum, (unsigned)*at & 31);
	for (size_t i = 0; i < ALL_DIGITS; i++)
		sum = checksum_add(sum, digits[i]);
	return sum ^ 1;
}

static bool
decode(struct slice text, const char *label, uint8_t out[AGE_KEY_BYTES])
{
	size_t size = strlen(label);
	uint8_t digits[ALL_DIGITS];

	if (text.size != size + 1 + ALL_DIGITS || text.data[size] != '1' ||
	    strncasecmp((const char *)text.data, label, size) != 0)
		return false;
	for (size_t i = 0; i < ALL_DIGITS; i++) {
		const char *at = memchr(alphabet,
		    tolower(text.data[size + 1 + i]), sizeof(alphabet) - 1);

		if (at == NULL)
			return false;
		digits[i] = (uint8_t)(at - alphabet);
	}
	memset(out, 0, AGE_KEY_BYTES);
	for (size_t bit = 0; bit < (size_t)8 * AGE_KEY_BYTES; bit++)
		if (digits[bit / 5] & 16 >> bit % 5)
			out[bit / 8] |= (uint8_t)(128 >> bit % 8);
	/* The last four bits are padding. */
	return (digits[KEY_DIGITS - 1] & 15) == 0 &&
	    checksum(label, digits) == 0;
}

/* Says what a line is that decode() has refused. */
static const char *
describe_line(struct slice line)
{
	if (text_take(&line, AGE_SECRET_PREFIX "1"))
		return "a secret key that is incomplete or mistyped";
	if (text_take(&line, "age1"))
		return "a public key, where the secret key " AGE_SECRET_PREFIX
		       "1... is needed";
	if (text_take(&line, "AGE-"))
		return "a post-quantum or plugin key; only X25519 keys work";
	if (text_take(&line, "age-encryption.org/") ||
	    text_take(&line, "-----BEGIN AGE"))
		return "the start of an encrypted file; decrypt it with age "
		       "first";
	return "not a key of age-keygen, which begins with " AGE_SECRET_PREFIX
	       "1";
}

static enum status
parse_lines(struct slice text, struct age_identities *out, struct error *err)
{
	for (size_t number = 1; text.size > 0; number++) {
		struct age_identity *key = out->keys + out->count;
		struct slice line;

		(void)text_cut_line(&text, &line);
		/* Files that cat has joined each keep their byte-order mark. */
		line = text_trim(encoding_skip_utf8_mark(line));
		if (line.size == 0 || line.data[0] == '#')
			continue;
		if (out->count == AGE_KEYS_MAX)
			return error_set(err, STATUS_INVALID,
			    "the file has more than %d keys", AGE_KEYS_MAX);
		if (!decode(line, IDENTITY_LABEL, key->secret))
			return error_set(err, STATUS_INVALID, "line %zu is %s",
			    number, describe_line(line));
		age_cipher_public_key(key->secret, key->recipient);
		out->count++;
	}
	return out->count > 0
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID, "the file contains no key");
}

enum status
age_key_parse_file(
    struct slice file, struct age_identities *out, struct error *err)
{
	struct buffer text = {0};
	enum status status;

	out->count = 0;
	status = encoding_decode(file, &text, err);
	if (status == STATUS_OK)
		status = parse_lines(buffer_slice(&text), out, err);
	buffer_forget(&text);
	return status;
}

static enum status
add_recipient(struct slice word, size_t number,
    struct age_recipients *recipients, struct error *err)
{
	static const uint8_t any_secret[AGE_KEY_BYTES] = {1};
	uint8_t key[AGE_KEY_BYTES];
	uint8_t shared[AGE_KEY_BYTES];

	if (!decode(word, RECIPIENT_LABEL, key) ||
	    !age_cipher_agree(any_secret, key, shared))
		return error_set(err, STATUS_INVALID,
		    "entry %zu is %s; age-keygen -y prints the public key, "
		    "age1...",
		    number,
		    text_take(&word, AGE_SECRET_PREFIX)
			? "a secret key"
			: "not a valid X25519 key");
	for (size_t i = 0; i < recipients->count; i++)
		if (memcmp(recipients->keys[i], key, AGE_KEY_BYTES) == 0)
			return STATUS_OK;
	if (recipients->count == AGE_KEYS_MAX)
		return error_set(err, STATUS_INVALID,
		    "there are more than %d recipients", AGE_KEYS_MAX);
	memcpy(recipients->keys[recipients->count++], key, AGE_KEY_BYTES);
	return STATUS_OK;
}

enum status
age_key_add_recipients(
    struct slice text, struct age_recipients *recipients, struct error *err)
{
	size_t number = 0;
	size_t start = 0;

	for (size_t end = 0; end <= text.size; end++) {
		if (end < text.size && text.data[end] != ',' &&
		    !isspace(text.data[end]))
			continue;
		if (end > start &&
		    add_recipient(slice_of(text.data + start, end - start),
			++number, recipients, err) != STATUS_OK)
			return err->code;
		start = end + 1;
	}
	return STATUS_OK;
}

void
age_key_format_recipient(
    const uint8_t key[AGE_KEY_BYTES], char out[AGE_RECIPIENT_TEXT_BYTES])
{
	uint8_t digits[ALL_DIGITS] = {0};
	uint32_t sum;

	for (size_t bit = 0; bit < (size_t)8 * AGE_KEY_BYTES; bit++)
		if (key[bit / 8] & 128 >> bit % 8)
			digits[bit / 5] |= (uint8_t)(16 >> bit % 5);
	sum = checksum(RECIPIENT_LABEL, digits);
	for (size_t i = 0; i < CHECKSUM_DIGITS; i++)
		digits[ALL_DIGITS - 1 - i] = sum >> 5 * i & 31;
	out = stpcpy(out, RECIPIENT_LABEL "1");
	for (size_t i = 0; i < ALL_DIGITS; i++)
		*out++ = alphabet[digits[i]];
	*out = '\0';
}

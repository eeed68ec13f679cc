#include "common/protocols/access/secret.h"

#include <inttypes.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/codec/hex.h"
#include "common/os/random.h"
#include "common/os/sleep.h"

#define MIB (UINT64_C(1) << 20)
#define HASH_BYTES (SECRET_HASH_DIGITS / 2)

/* The highest cost that a stored hash may specify. */
#define SCRYPT_BYTES_MAX (260ull << 20)
#define SCRYPT_P_MAX 16

/* The memory that a process needs beside a hash, mostly for its cache. */
#define PROCESS_BYTES (48 * MIB)

/* How long hashing waits for memory. */
#define MEMORY_TRIES 100
#define MEMORY_TRY_MS 100

/* The cost of scrypt: N is 2 to the power of `ln`. */
struct cost {
	uint32_t ln;
	uint32_t r;
	uint32_t p;
};

/* Two of the settings that OWASP recommends as equally strong. */
static const struct cost cost_standard = {17, 8, 1};
static const struct cost cost_small = {14, 8, 5};
/* Of texts that do not name it. */
static const struct cost cost_unnamed = {14, 8, 1};

/* A text, taken apart. */
struct parts {
	bool is_slow;
	struct cost cost;
	const char *salt;
	const char *hash;
	struct slice end; /* the text after the hash */
};

static void
hash_fast(struct slice given, char out[SECRET_HASH_DIGITS + 1])
{
	uint8_t hash[EVP_MAX_MD_SIZE];
	unsigned size;

	CHECK(EVP_Digest(given.data, given.size, hash, &size, EVP_sha256(),
		  NULL) == 1);
	CHECK(size == HASH_BYTES);
	hex_format(out, hash, HASH_BYTES);
}

static uint64_t
memory_of(const struct cost *cost)
{
	return 128ull * cost->r * ((1ull << cost->ln) + cost->p + 2);
}

static const struct cost *
new_cost(const struct secret_limits *limits)
{
	return limits->is_small ? &cost_small : &cost_standard;
}

struct secret_limits
secret_limits_in_process(struct secret_limits limits)
{
	struct rlimit data;
	uint64_t free_bytes;

	if (getrlimit(RLIMIT_DATA, &data) != 0)
		return limits;
	free_bytes = u64_max(
	    u64_excess(data.rlim_cur, PROCESS_BYTES), memory_of(&cost_small));
	limits.is_small |= free_bytes / 2 < memory_of(&cost_standard);
	limits.bytes_max = u64_min(limits.bytes_max, free_bytes);
	return limits;
}

/* The digits of the salt are what salts it. */
static void
hash_slow(struct slice given, const struct cost *cost, const char *salt,
    char out[SECRET_HASH_DIGITS + 1])
{
	uint8_t hash[HASH_BYTES];

	for (int tries = 1;
	     EVP_PBE_scrypt((const char *)given.data, given.size,
		 (const uint8_t *)salt, SECRET_SALT_DIGITS, 1ull << cost->ln,
		 cost->r, cost->p, SCRYPT_BYTES_MAX, hash, sizeof(hash)) != 1;
	     tries++) {
		CHECK(tries < MEMORY_TRIES);
		sleep_ms(MEMORY_TRY_MS);
	}
	hex_format(out, hash, sizeof(hash));
}

static void
append_end(char *out, uint64_t end_s)
{
	size_t size = strlen(out);

	if (end_s != 0)
		snprintf(out + size, SECRET_TEXT_BYTES_MAX - size, "@%" PRIu64,
		    end_s);
}

void
secret_keep_token(
    struct slice token, uint64_t end_s, char out[SECRET_TEXT_BYTES_MAX])
{
	out[0] = '#';
	hash_fast(token, out + 1);
	append_end(out, end_s);
}

void
secret_keep_password(struct slice password, const struct secret_limits *limits,
    char out[SECRET_TEXT_BYTES_MAX])
{
	const struct cost *cost = new_cost(limits);
	int size = snprintf(out, SECRET_TEXT_BYTES_MAX,
	    "$scrypt$ln=%" PRIu32 ",r=%" PRIu32 ",p=%" PRIu32 "$", cost->ln,
	    cost->r, cost->p);
	char *salt = out + size;
	char *hash = salt + SECRET_SALT_DIGITS + 1;

	secret_random(salt, SECRET_SALT_DIGITS);
	hash[-1] = '$';
	hash_slow(password, cost, salt, hash);
}

static bool
take_digits(struct slice *text, size_t count)
{
	if (text->size < count)
		return false;
	for (size_t i = 0; i < count; i++)
		if (memchr("0123456789abcdef", text->data[i], 16) == NULL)
			return false;
	*text = text_behind(*text, count);
	return true;
}

struct slice
secret_token_user(struct slice token)
{
	while (token.size > 0 && token.data[--token.size] != '.')
		continue;
	return token;
}

bool
secret_is_token(struct slice given)
{
	size_t size = secret_token_user(given).size;
	struct slice digits = text_behind(given, size + (size > 0));

	return size > 0 && take_digits(&digits, TOKEN_DIGITS) &&
	    digits.size == 0;
}

/* Of one or two digits, without a zero in front. */
static bool
take_number(struct slice *text, uint32_t *out)
{
	*out = 0;
	for (int i = 0; i < 2 && text->size > 0 && text->data[0] >= '0' + !i &&
	     text->data[0] <= '9';
	     i++) {
		*out = 10 * *out + (text->data[0] - '0');
		*text = text_behind(*text, 1);
	}
	return *out > 0;
}

/* Parses the scrypt cost of a stored hash, or uses the default if omitted. */
static bool
take_cost(struct slice *text, struct cost *cost)
{
	*cost = cost_unnamed;
	if (!text_take(text, "scrypt$"))
		return true;
	return text_take(text, "ln=") && take_number(text, &cost->ln) &&
	    text_take(text, ",r=") && take_number(text, &cost->r) &&
	    text_take(text, ",p=") && take_number(text, &cost->p) &&
	    text_take(text, "$") && cost->ln < 16 * cost->r && cost->ln < 32 &&
	    cost->p <= SCRYPT_P_MAX && memory_of(cost) <= SCRYPT_BYTES_MAX;
}

/* False where the text is none. */
static bool
take_apart(struct slice text, struct parts *out)
{
	*out = (struct parts){.is_slow = secret_is_slow(text)};
	if (out->is_slow) {
		if (!text_take(&text, "$") || !take_cost(&text, &out->cost))
			return false;
		out->salt = (const char *)text.data;
		if (!take_digits(&text, SECRET_SALT_DIGITS) ||
		    !text_take(&text, "$"))
			return false;
	} else if (!text_take(&text, "#")) {
		return false;
	}
	out->hash = (const char *)text.data;
	if (!take_digits(&text, SECRET_HASH_DIGITS))
		return false;
	out->end = text;
	return true;
}

bool
secret_is_text(struct slice text)
{
	struct parts parts;
	int64_t end_s;

	return take_apart(text, &parts) &&
	    (parts.end.size == 0 ||
		(text_take(&parts.end, "@") &&
		    decimal_parse(parts.end, &end_s) && end_s > 0));
}

bool
secret_is_slow(struct slice text)
{
	return text.size > 0 && text.data[0] == '$';
}

bool
secret_names_cost(struct slice text)
{
	return slice_starts_with(text, slice_of_string("$scrypt$"));
}

bool
secret_is_weak(struct slice text)
{
	struct parts parts;

	return secret_is_slow(text) && take_apart(text, &parts) &&
	    memory_of(&parts.cost) * parts.cost.p <
	    memory_of(&cost_small) * cost_small.p;
}

uint64_t
secret_end_s(struct slice text)
{
	struct parts parts;
	int64_t end_s;

	return take_apart(text, &parts) && text_take(&parts.end, "@") &&
		decimal_parse(parts.end, &end_s)
	    ? (uint64_t)end_s
	    : UINT64_MAX;
}

bool
secret_has_ended(struct slice text, uint64_t now_s)
{
	uint64_t end_s = secret_end_s(text);

	return end_s != UINT64_MAX && end_s <= now_s;
}

bool
secret_matches(struct slice text, struct slice given)
{
	char hash[SECRET_HASH_DIGITS + 1];
	struct parts parts;

	if (!take_apart(text, &parts))
		return false;
	if (parts.is_slow)
		hash_slow(given, &parts.cost, parts.salt, hash);
	else
		hash_fast(given, hash);
	return CRYPTO_memcmp(hash, parts.hash, SECRET_HASH_DIGITS) == 0;
}

static uint64_t
memory_to_verify(struct slice text)
{
	struct parts parts;

	return take_apart(text, &parts) && parts.is_slow
	    ? memory_of(&parts.cost)
	    : 0;
}

static bool
fits(struct slice text, const struct secret_limits *limits)
{
	return memory_to_verify(text) <= limits->bytes_max;
}

struct slice
secret_find(
    struct slice texts, struct slice given, const struct secret_limits *limits)
{
	struct slice text;

	while (sized_take(&texts, &text))
		if (fits(text, limits) && secret_matches(text, given))
			return text;
	return SLICE_EMPTY;
}

enum status
secret_check_memory(
    struct slice texts, const struct secret_limits *limits, struct error *err)
{
	struct slice text;

	while (sized_take(&texts, &text))
		if (!fits(text, limits))
			return error_set(err, STATUS_INVALID,
			    "verifying the user's stored password needs "
			    "%" PRIu64
			    " MiB of memory, but the limit leaves %" PRIu64
			    " MiB; raise memory.limit or ulimit -d, or run "
			    "'kvctl user set USER resetpass --password-file "
			    "FILE' on the node",
			    (memory_to_verify(text) + MIB - 1) / MIB,
			    limits->bytes_max / MIB);
	return STATUS_OK;
}

bool
secret_exceeds_new_hash(struct slice texts, const struct secret_limits *limits)
{
	struct slice text;

	while (sized_take(&texts, &text))
		if (fits(text, limits) &&
		    memory_to_verify(text) > memory_of(new_cost(limits)))
			return true;
	return false;
}

bool
secret_has_strong(struct slice texts, const struct secret_limits *limits)
{
	struct slice text;

	while (sized_take(&texts, &text))
		if (fits(text, limits) && secret_is_slow(text) &&
		    !secret_is_weak(text))
			return true;
	return false;
}

void
secret_name(struct slice text, char out[SECRET_NAME_DIGITS + 1])
{
	char hash[SECRET_HASH_DIGITS + 1];

	hash_fast(text, hash);
	memcpy(out, hash, SECRET_NAME_DIGITS);
	out[SECRET_NAME_DIGITS] = '\0';
}

void
secret_random(char *out, unsigned digits)
{
	uint8_t bytes[512];
	char text[2 * sizeof(bytes) + 1];

	CHECK(digits <= 2 * sizeof(bytes));
	random_fill(bytes, (digits + 1) / 2);
	hex_format(text, bytes, (digits + 1) / 2);
	snprintf(out, digits + 1, "%s", text);
	OPENSSL_cleanse(text, sizeof(text));
	OPENSSL_cleanse(bytes, sizeof(bytes));
}

#include "kvctl/backup/s3/age/age_cipher.h"

#include <string.h>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "common/base/buffer.h"
#include "common/base/check.h"

#define NONCE_BYTES 12

void
age_cipher_hmac(
    struct slice key, struct slice message, uint8_t out[AGE_KEY_BYTES])
{
	/* OpenSSL takes a NULL key for a missing one, not for an empty one. */
	CHECK(
	    HMAC(EVP_sha256(), key.size > 0 ? (const void *)key.data : "",
		(int)key.size, message.data, message.size, out, NULL) != NULL);
}

/* RFC 5869 for an output of one block. */
void
age_cipher_derive(struct slice secret, struct slice salt, const char *info,
    uint8_t out[AGE_KEY_BYTES])
{
	uint8_t extracted[AGE_KEY_BYTES];
	struct buffer block = {0};

	age_cipher_hmac(salt, secret, extracted);
	buffer_printf(&block, "%s\x01", info);
	age_cipher_hmac(
	    slice_of(extracted, AGE_KEY_BYTES), buffer_slice(&block), out);
	explicit_bzero(extracted, sizeof(extracted));
	buffer_deinit(&block);
}

static EVP_PKEY *
load_secret(const uint8_t secret[AGE_KEY_BYTES])
{
	EVP_PKEY *key = EVP_PKEY_new_raw_private_key(
	    EVP_PKEY_X25519, NULL, secret, AGE_KEY_BYTES);

	CHECK(key != NULL);
	return key;
}

void
age_cipher_public_key(
    const uint8_t secret[AGE_KEY_BYTES], uint8_t out[AGE_KEY_BYTES])
{
	EVP_PKEY *key = load_secret(secret);
	size_t size = AGE_KEY_BYTES;

	CHECK(EVP_PKEY_get_raw_public_key(key, out, &size) == 1);
	EVP_PKEY_free(key);
}

bool
age_cipher_agree(const uint8_t secret[AGE_KEY_BYTES],
    const uint8_t peer[AGE_KEY_BYTES], uint8_t out[AGE_KEY_BYTES])
{
	EVP_PKEY *own = load_secret(secret);
	EVP_PKEY *other = EVP_PKEY_new_raw_public_key(
	    EVP_PKEY_X25519, NULL, peer, AGE_KEY_BYTES);
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(own, NULL);
	size_t size = AGE_KEY_BYTES;
	bool is_agreed;

	CHECK(other != NULL && context != NULL);
	/* OpenSSL itself refuses a result of 0. */
	is_agreed = EVP_PKEY_derive_init(context) == 1 &&
	    EVP_PKEY_derive_set_peer(context, other) == 1 &&
	    EVP_PKEY_derive(context, out, &size) == 1;
	/* TLS would take a queued error of this thread for its own. */
	ERR_clear_error();
	EVP_PKEY_CTX_free(context);
	EVP_PKEY_free(other);
	EVP_PKEY_free(own);
	return is_agreed;
}

/* Returns the context, which still has to produce or check the tag. */
static EVP_CIPHER_CTX *
run_cipher(const uint8_t *key, struct age_nonce nonce, bool is_encrypting,
    struct slice bytes, uint8_t *out)
{
	EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
	uint8_t iv[NONCE_BYTES] = {[NONCE_BYTES - 1] = nonce.is_last};
	int size;

	for (size_t i = 0; i < sizeof(nonce.chunk); i++)
		iv[NONCE_BYTES - 2 - i] = (uint8_t)(nonce.chunk >> 8 * i);
	CHECK(context != NULL);
	CHECK(EVP_CipherInit_ex(context, EVP_chacha20_poly1305(), NULL, key, iv,
		  is_encrypting) == 1);
	CHECK(bytes.size == 0 ||
	    EVP_CipherUpdate(
		context, out, &size, bytes.data, (int)bytes.size) == 1);
	return context;
}

void
age_cipher_encrypt(const uint8_t key[AGE_KEY_BYTES], struct age_nonce nonce,
    struct slice plain, uint8_t *out)
{
	EVP_CIPHER_CTX *context = run_cipher(key, nonce, true, plain, out);
	int size;

	CHECK(EVP_CipherFinal_ex(context, out + plain.size, &size) == 1);
	CHECK(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, AGE_TAG_BYTES,
		  out + plain.size) == 1);
	EVP_CIPHER_CTX_free(context);
}

bool
age_cipher_decrypt(const uint8_t key[AGE_KEY_BYTES], struct age_nonce nonce,
    struct slice encrypted, uint8_t *out)
{
	uint8_t tag[AGE_TAG_BYTES];
	EVP_CIPHER_CTX *context;
	bool is_authentic;
	int size;

	if (encrypted.size < AGE_TAG_BYTES)
		return false;
	encrypted.size -= AGE_TAG_BYTES;
	memcpy(tag, encrypted.data + encrypted.size, AGE_TAG_BYTES);
	context = run_cipher(key, nonce, false, encrypted, out);
	CHECK(EVP_CIPHER_CTX_ctrl(
		  context, EVP_CTRL_AEAD_SET_TAG, AGE_TAG_BYTES, tag) == 1);
	is_authentic =
	    EVP_CipherFinal_ex(context, out + encrypted.size, &size) == 1;
	EVP_CIPHER_CTX_free(context);
	return is_authentic;
}

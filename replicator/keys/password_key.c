#include "replicator/keys/password_key.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"

/* PBKDF2 needs no memory beyond the replicator's budget, unlike scrypt. */
#define ITERATIONS 600000

struct password_key {
	struct buffer password;
	uint8_t salt[KEY_SALT_BYTES];
	pthread_t thread;
	atomic_bool is_done;
	uint8_t hash[KEY_FIELD_BYTES]; /* the thread's until then */
};

static void *
compute_hash(void *context)
{
	struct password_key *key = context;
	struct slice password = buffer_slice(&key->password);

	CHECK(PKCS5_PBKDF2_HMAC((const char *)password.data, (int)password.size,
		  key->salt, sizeof(key->salt), ITERATIONS, EVP_sha256(),
		  sizeof(key->hash), key->hash) == 1);
	atomic_store(&key->is_done, true);
	return NULL;
}

static void
free_key(struct password_key *key)
{
	buffer_forget(&key->password);
	explicit_bzero(key->hash, sizeof(key->hash));
	mem_free(key);
}

/* Returns NULL if there is no thread to be had now. */
static struct password_key *
start_hash(struct slice password, const uint8_t salt[KEY_SALT_BYTES])
{
	struct password_key *key = mem_new(sizeof(*key));

	buffer_append_slice(&key->password, password);
	memcpy(key->salt, salt, sizeof(key->salt));
	if (pthread_create(&key->thread, NULL, compute_hash, key) == 0)
		return key;
	free_key(key);
	return NULL;
}

bool
password_key_prove(struct password_key **cache, struct slice password,
    const uint8_t salt[KEY_SALT_BYTES], enum proof_side side,
    const uint8_t binding[KEY_FIELD_BYTES], uint8_t out[KEY_FIELD_BYTES])
{
	struct password_key *key = *cache;
	uint8_t text[1 + KEY_FIELD_BYTES] = {(uint8_t)side};

	if (key != NULL && !atomic_load(&key->is_done))
		return false;
	if (key == NULL || memcmp(key->salt, salt, sizeof(key->salt)) != 0 ||
	    !slice_equal(buffer_slice(&key->password), password)) {
		password_key_close(key);
		*cache = start_hash(password, salt);
		return false;
	}
	memcpy(text + 1, binding, KEY_FIELD_BYTES);
	CHECK(HMAC(EVP_sha256(), key->hash, sizeof(key->hash), text,
		  sizeof(text), out, NULL) != NULL);
	return true;
}

void
password_key_close(struct password_key *key)
{
	if (key == NULL)
		return;
	CHECK(pthread_join(key->thread, NULL) == 0);
	free_key(key);
}

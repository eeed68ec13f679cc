/*
 * cheap_scrypt - lowers the cost of new password hashes, for tests that log in
 * often but are not about hashing (use_cheap_hashes() in users.py).
 *
 * It is preloaded into all processes of such a test, so their hashes agree.
 */
#include <dlfcn.h>
#include <openssl/evp.h>

/* Earlier releases used this N with p = 1; tests compute such hashes too. */
#define OLD_COST (1 << 14)
#define CHEAP_COST (1 << 10)

int
EVP_PBE_scrypt(const char *password, size_t password_size,
    const unsigned char *salt, size_t salt_size, uint64_t n, uint64_t r,
    uint64_t p, uint64_t bytes_max, unsigned char *key, size_t key_size)
{
	__typeof__(EVP_PBE_scrypt) *real =
	    (__typeof__(EVP_PBE_scrypt) *)dlsym(RTLD_NEXT, "EVP_PBE_scrypt");

	if (n * p > OLD_COST) {
		n = CHEAP_COST;
		p = 1;
	}
	return real(password, password_size, salt, salt_size, n, r, p,
	    bytes_max, key, key_size);
}

/* The hash by which nodes prove their password to each other. */
int
PKCS5_PBKDF2_HMAC(const char *password, int password_size,
    const unsigned char *salt, int salt_size, int iterations,
    const EVP_MD *digest, int key_size, unsigned char *key)
{
	__typeof__(PKCS5_PBKDF2_HMAC) *real =
	    (__typeof__(PKCS5_PBKDF2_HMAC) *)dlsym(
		RTLD_NEXT, "PKCS5_PBKDF2_HMAC");

	return real(password, password_size, salt, salt_size,
	    iterations > OLD_COST ? CHEAP_COST : iterations, digest, key_size,
	    key);
}

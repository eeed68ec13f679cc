#include "common/tls/trust.h"

#include <openssl/err.h>

#include "common/base/check.h"
#include "common/base/mem.h"

struct trust {
	unsigned owners;
	uint64_t version;
	X509_STORE *store; /* NULL: no CA */
};

struct trust_check {
	struct trust *trust;
	uint64_t version; /* against which the peer was last verified */
	bool has_failed;
};

struct trust *
trust_create(void)
{
	struct trust *trust = mem_new(sizeof(*trust));

	trust->owners = 1;
	return trust;
}

void
trust_release(struct trust *trust)
{
	if (--trust->owners > 0)
		return;
	X509_STORE_free(trust->store);
	mem_free(trust);
}

void
trust_replace(struct trust *trust, const SSL_CTX *context)
{
	X509_STORE_free(trust->store);
	trust->store = context != NULL ? SSL_CTX_get_cert_store(context) : NULL;
	if (trust->store != NULL)
		CHECK(X509_STORE_up_ref(trust->store) == 1);
	trust->version++;
}

struct trust_check *
trust_check_create(struct trust *trust)
{
	struct trust_check *check = mem_new(sizeof(*check));

	trust->owners++;
	check->trust = trust;
	check->version = trust->version;
	return check;
}

void
trust_check_close(struct trust_check *check)
{
	if (check == NULL)
		return;
	trust_release(check->trust);
	mem_free(check);
}

/* Expiry is ignored, so that adding a CA closes no connection. */
static bool
is_peer_trusted(X509_STORE *store, const SSL *ssl)
{
	X509 *certificate = SSL_get0_peer_certificate(ssl);
	X509_STORE_CTX *path;
	bool is_trusted;

	if (certificate == NULL || store == NULL)
		return certificate == NULL;
	path = X509_STORE_CTX_new();
	CHECK(path != NULL);
	CHECK(X509_STORE_CTX_init(
		  path, store, certificate, SSL_get_peer_cert_chain(ssl)) == 1);
	X509_STORE_CTX_set_flags(
	    path, X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_NO_CHECK_TIME);
	is_trusted = X509_verify_cert(path) == 1;
	X509_STORE_CTX_free(path);
	ERR_clear_error();
	return is_trusted;
}

bool
trust_check_holds(struct trust_check *check, const SSL *ssl)
{
	if (check == NULL)
		return true;
	if (check->version != check->trust->version &&
	    SSL_is_init_finished(ssl) == 1) {
		check->version = check->trust->version;
		check->has_failed |= !is_peer_trusted(check->trust->store, ssl);
	}
	return !check->has_failed;
}

#include "common/tls/tls_psk.h"

#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/tls/tls_private.h"

/* replicator/PROTOCOL.md specifies these. */
#define MEMBER_IDENTITY "kvstore-member"
#define ANONYMOUS_IDENTITY "kvstore-guest"
#define BINDING_LABEL "EXPORTER-kvstore-admission"
#define CIPHER_SUITE "TLS_AES_128_GCM_SHA256"
#define CIPHER_SUITE_ID ((const uint8_t *)"\x13\x01")

struct tls_psk {
	SSL_CTX *context;
};

struct tls_psk *
tls_psk_create(void)
{
	struct tls_psk *psk = mem_new(sizeof(*psk));
	SSL_CTX *context = SSL_CTX_new(TLS_method());

	CHECK(context != NULL);
	CHECK(SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1);
	CHECK(SSL_CTX_set_ciphersuites(context, CIPHER_SUITE) == 1);
	/* No CA is trusted, so a certificate cannot replace the key. */
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
	CHECK(SSL_CTX_set_num_tickets(context, 0) == 1);
	SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
	psk->context = context;
	return psk;
}

void
tls_psk_close(struct tls_psk *psk)
{
	if (psk == NULL)
		return;
	SSL_CTX_free(psk->context);
	mem_free(psk);
}

/* Returns the key in the form that OpenSSL takes. */
static SSL_SESSION *
wrap_key(const struct tls_session *session)
{
	static const uint8_t public_key[TLS_PSK_BYTES];
	SSL_SESSION *wrapped = SSL_SESSION_new();

	CHECK(wrapped != NULL);
	CHECK(SSL_SESSION_set1_master_key(wrapped,
		  session->is_anonymous ? public_key : session->key,
		  TLS_PSK_BYTES) == 1);
	CHECK(SSL_SESSION_set_cipher(wrapped,
		  SSL_CIPHER_find(session->ssl, CIPHER_SUITE_ID)) == 1);
	CHECK(SSL_SESSION_set_protocol_version(wrapped, TLS1_3_VERSION) == 1);
	return wrapped;
}

static int
offer_key(SSL *ssl, const EVP_MD *digest, const uint8_t **identity,
    size_t *identity_size, SSL_SESSION **out)
{
	const struct tls_session *session = SSL_get_app_data(ssl);
	struct slice name = slice_of_string(
	    session->is_anonymous ? ANONYMOUS_IDENTITY : MEMBER_IDENTITY);

	*identity = name.data;
	*identity_size = name.size;
	*out = wrap_key(session);
	return 1;
}

/* If OpenSSL uses a key, it is the last one that this has returned. */
static int
find_key(
    SSL *ssl, const uint8_t *identity, size_t identity_size, SSL_SESSION **out)
{
	struct tls_session *session = SSL_get_app_data(ssl);
	struct slice name = slice_of(identity, identity_size);
	bool is_anonymous =
	    slice_equal(name, slice_of_string(ANONYMOUS_IDENTITY));

	*out = NULL;
	if (is_anonymous ||
	    (session->has_key &&
		slice_equal(name, slice_of_string(MEMBER_IDENTITY)))) {
		session->is_anonymous = is_anonymous;
		*out = wrap_key(session);
	}
	return 1;
}

static void
set_key(struct tls_session *session, const uint8_t *key)
{
	session->has_key = key != NULL;
	if (key != NULL)
		memcpy(session->key, key, TLS_PSK_BYTES);
	CHECK(SSL_set_app_data(session->ssl, session) == 1);
}

struct tls_session *
tls_psk_dial(const struct tls_psk *psk, const uint8_t *key)
{
	struct tls_session *session =
	    tls_session_of_context(psk->context, TLS_NODES);

	set_key(session, key);
	session->is_anonymous = key == NULL;
	SSL_set_psk_use_session_callback(session->ssl, offer_key);
	SSL_set_connect_state(session->ssl);
	return session;
}

struct tls_session *
tls_psk_accept(const struct tls_psk *psk, const uint8_t *key,
    const struct tls *certificates)
{
	struct tls_session *session = certificates != NULL
	    ? tls_session_create(certificates, NULL)
	    : tls_session_of_context(psk->context, TLS_NODES);

	set_key(session, key);
	/* OpenSSL treats a key as a resumed session, which needs a context. */
	CHECK(SSL_set_session_id_context(
		  session->ssl, (const uint8_t *)"kvstore", 7) == 1);
	SSL_set_psk_find_session_callback(session->ssl, find_key);
	SSL_set_accept_state(session->ssl);
	return session;
}

enum tls_proof
tls_session_proof(const struct tls_session *session)
{
	if (!tls_session_is_ready(session))
		return TLS_PROOF_NONE;
	if (SSL_session_reused(session->ssl) != 1)
		return TLS_PROOF_CERTIFICATE;
	return session->is_anonymous ? TLS_PROOF_NONE : TLS_PROOF_KEY;
}

void
tls_session_binding(
    const struct tls_session *session, uint8_t out[TLS_BINDING_BYTES])
{
	CHECK(SSL_export_keying_material(session->ssl, out, TLS_BINDING_BYTES,
		  BINDING_LABEL, strlen(BINDING_LABEL), NULL, 0, 0) == 1);
}

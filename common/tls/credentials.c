#include "common/tls/credentials.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <time.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/worker/file_report.h"

/* Enough for any key, so that growing the buffer leaves no copy of it. */
#define READ_BYTES (16 * 1024)

/* A key that is locked is refused: nobody is there to be asked. */
static int
no_password(char *password, int size, int is_writing, void *context)
{
	return -1;
}

static enum status
fail_read(const char *path, int errnum, struct error *err)
{
	error_set_errno(err, errnum, "%s", path);
	if (errnum == ENOENT)
		err->code = STATUS_NOT_FOUND;
	if (errnum == EACCES)
		error_set(err, err->code,
		    "%s: not readable by uid %u: change its owner or mode",
		    path, (unsigned)getuid());
	return err->code;
}

static enum status
openssl_failed(const char *what, struct error *err)
{
	const char *reason = ERR_reason_error_string(ERR_peek_error());

	return error_set(err, STATUS_INVALID, "%s: %s", what,
	    reason == NULL ? "invalid format" : reason);
}

enum status
credentials_read_file(const char *path, struct buffer *out, struct error *err)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	int errnum = 0;
	ssize_t got;

	if (fd < 0)
		return fail_read(path, errno, err);
	(void)buffer_reserve(out, 2 * READ_BYTES);
	do {
		got = read(fd, buffer_reserve(out, READ_BYTES), READ_BYTES);
		if (got > 0)
			buffer_commit(out, (size_t)got);
		if (got < 0 && errno != EINTR)
			errnum = errno;
		if (buffer_size(out) > FILE_REPORT_CONTENT_BYTES_MAX)
			errnum = EFBIG;
	} while (got != 0 && errnum == 0);
	close(fd);
	return errnum == 0 ? STATUS_OK : fail_read(path, errnum, err);
}

/* Adds the certificates and revocation lists of a CA file. */
static bool
add_authorities(SSL_CTX *context, BIO *pem)
{
	STACK_OF(X509_INFO) *items =
	    PEM_X509_INFO_read_bio(pem, NULL, no_password, NULL);
	X509_STORE *store = SSL_CTX_get_cert_store(context);
	bool is_added = items != NULL;
	bool has_certificate = false;

	for (int i = 0; is_added && i < sk_X509_INFO_num(items); i++) {
		const X509_INFO *item = sk_X509_INFO_value(items, i);

		if (item->crl != NULL)
			is_added = X509_STORE_add_crl(store, item->crl) == 1;
		if (item->x509 == NULL)
			continue;
		has_certificate = true;
		is_added =
		    is_added && X509_STORE_add_cert(store, item->x509) == 1;
	}
	sk_X509_INFO_pop_free(items, X509_INFO_free);
	if (is_added && !has_certificate)
		ERR_raise(ERR_LIB_X509, X509_R_NO_CERTIFICATE_OR_CRL_FOUND);
	return is_added && has_certificate;
}

/* Clients choose their certificate by these names. */
static bool
announce_authorities(SSL_CTX *context, BIO *pem)
{
	bool is_added = true;
	X509 *next;

	while (is_added &&
	    (next = PEM_read_bio_X509(pem, NULL, no_password, NULL)) != NULL) {
		is_added = SSL_CTX_add_client_CA(context, next) == 1;
		X509_free(next);
	}
	ERR_clear_error();
	return is_added;
}

/* The first certificate is ours; any others lead to the authority. */
static bool
use_chain(SSL_CTX *context, BIO *pem)
{
	X509 *next = PEM_read_bio_X509_AUX(pem, NULL, no_password, NULL);
	bool is_used =
	    next != NULL && SSL_CTX_use_certificate(context, next) == 1;

	X509_free(next);
	while (is_used &&
	    (next = PEM_read_bio_X509(pem, NULL, no_password, NULL)) != NULL) {
		is_used = SSL_CTX_add1_chain_cert(context, next) == 1;
		X509_free(next);
	}
	/* This is how OpenSSL reports the end of the text. */
	if (!is_used ||
	    ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
		return false;
	ERR_clear_error();
	return true;
}

static bool
use_key(SSL_CTX *context, BIO *pem)
{
	EVP_PKEY *key = PEM_read_bio_PrivateKey(pem, NULL, no_password, NULL);
	/* OpenSSL would keep a key of another type for another certificate. */
	bool is_used = key != NULL &&
	    X509_check_private_key(SSL_CTX_get0_certificate(context), key) ==
		1 &&
	    SSL_CTX_use_PrivateKey(context, key) == 1;

	EVP_PKEY_free(key);
	return is_used;
}

static bool
load_pem(SSL_CTX *context, struct slice content,
    bool (*use)(SSL_CTX *context, BIO *pem))
{
	BIO *pem =
	    BIO_new_mem_buf(content.size > 0 ? (const void *)content.data : "",
		(int)content.size);
	bool is_loaded;

	CHECK(pem != NULL);
	ERR_clear_error();
	is_loaded = use(context, pem);
	BIO_free(pem);
	return is_loaded;
}

/* Whom the other side's certificate must be of. */
static bool
load_authority(
    SSL_CTX *context, const struct tls_files *files, struct slice content)
{
	if (files->authority == NULL)
		return files->use != TLS_CLIENT ||
		    SSL_CTX_set_default_verify_paths(context) == 1;
	/* Without content the CAs have been removed, and none is trusted. */
	if (content.size > 0 && !load_pem(context, content, add_authorities))
		return false;
	if (files->use != TLS_SERVER)
		return true;
	/* Who shows a certificate shows a good one; others need none. */
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
	return load_pem(context, content, announce_authorities);
}

static enum status
load(SSL_CTX *context, const struct tls_files *files,
    const struct slice contents[TLS_FILE_COUNT], struct error *err)
{
	ERR_clear_error();
	if (!load_authority(context, files, contents[TLS_AUTHORITY]))
		return openssl_failed("the CA certificate", err);
	if (files->certificate != NULL &&
	    (!load_pem(context, contents[TLS_CERTIFICATE], use_chain) ||
		!load_pem(context, contents[TLS_KEY], use_key)))
		return openssl_failed("the certificate and its key", err);
	return STATUS_OK;
}

/*
 * While an authority is replaced there are two, often of the same name: the one
 * whose key has signed is meant.
 */
static int
has_issued(X509_STORE_CTX *context, X509 *certificate, X509 *issuer)
{
	bool is_so;

	/* That it has not is no failure of whoever asks. */
	ERR_set_mark();
	is_so = X509_check_issued(issuer, certificate) == X509_V_OK &&
	    X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
	ERR_pop_to_mark();
	return is_so;
}

/* Each side knows the other by its certificate. */
static void
trust_nodes(SSL_CTX *context)
{
	SSL_CTX_set_verify(
	    context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
	X509_STORE_set_check_issued(
	    SSL_CTX_get_cert_store(context), has_issued);
	/* Each connection shows certificates again. */
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
	CHECK(SSL_CTX_set_num_tickets(context, 0) == 1);
	SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
}

static SSL_CTX *
make_context(enum tls_use use)
{
	SSL_CTX *context = SSL_CTX_new(TLS_method());

	CHECK(context != NULL);
	CHECK(SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1);
	SSL_CTX_set_default_passwd_cb(context, no_password);
	/* The authority may be one that another has signed. */
	CHECK(X509_VERIFY_PARAM_set_flags(
		  SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN) == 1);
	SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
	/* Most connections are idle, and there may be many. */
	SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
	switch (use) {
	case TLS_NODES:
		trust_nodes(context);
		break;
	case TLS_SERVER:
		/* Who comes back has a ticket; nothing is kept here. */
		SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
		CHECK(SSL_CTX_set_num_tickets(context, 1) == 1);
		CHECK(SSL_CTX_set_session_id_context(
			  context, (const uint8_t *)"kvstore", 7) == 1);
		break;
	case TLS_CLIENT:
		SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
		break;
	}
	return context;
}

static uint64_t
end_of(const X509 *certificate)
{
	struct tm tm;
	time_t end;

	if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &tm) != 1)
		return 0;
	end = timegm(&tm);
	return end < 0 ? 0 : (uint64_t)end;
}

/* Goes on to the authority, whatever is wrong on the way. */
static int
pass_over(int is_right, X509_STORE_CTX *context)
{
	return 1;
}

/* Whether its time has begun, and not ended; else why not. */
static int
judge_time(const X509 *certificate)
{
	if (X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0)
		return X509_V_ERR_CERT_NOT_YET_VALID;
	return X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0
	    ? X509_V_ERR_CERT_HAS_EXPIRED
	    : X509_V_OK;
}

/* Goes the way to the authority, which may end before the certificate. */
static int
judge_path(struct credentials *credentials, X509 *certificate)
{
	SSL_CTX *context = credentials->context;
	X509_STORE_CTX *path = X509_STORE_CTX_new();
	STACK_OF(X509) *between = NULL;
	STACK_OF(X509) * chain;
	int verdict;

	CHECK(path != NULL);
	CHECK(SSL_CTX_get0_chain_certs(context, &between) == 1);
	CHECK(X509_STORE_CTX_init(path, SSL_CTX_get_cert_store(context),
		  certificate, between) == 1);
	X509_STORE_CTX_set_flags(path, X509_V_FLAG_PARTIAL_CHAIN);
	X509_STORE_CTX_set_verify_cb(path, pass_over);
	(void)X509_verify_cert(path);
	verdict = X509_STORE_CTX_get_error(path);
	chain = X509_STORE_CTX_get0_chain(path);
	for (int i = 1; i < sk_X509_num(chain); i++) {
		uint64_t end_s = end_of(sk_X509_value(chain, i));

		if (end_s < credentials->end_s)
			credentials->end_s = end_s;
	}
	X509_STORE_CTX_free(path);
	return verdict;
}

static void
judge(struct credentials *credentials, enum tls_use use)
{
	X509 *certificate = SSL_CTX_get0_certificate(credentials->context);
	int verdict;

	if (certificate == NULL)
		return;
	credentials->end_s = end_of(certificate);
	/* Whom clients trust is not known here. */
	verdict = use == TLS_NODES ? judge_path(credentials, certificate)
				   : judge_time(certificate);
	credentials->fault = verdict == X509_V_OK
	    ? NULL
	    : X509_verify_cert_error_string(verdict);
	credentials->is_for_servers =
	    X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) == 1;
}

enum status
credentials_load(const struct tls_files *files,
    const struct slice contents[TLS_FILE_COUNT], struct credentials *out,
    struct error *err)
{
	*out = (struct credentials){.context = make_context(files->use)};
	if (load(out->context, files, contents, err) != STATUS_OK) {
		credentials_free(out);
		return err->code;
	}
	judge(out, files->use);
	return STATUS_OK;
}

void
credentials_free(struct credentials *credentials)
{
	SSL_CTX_free(credentials->context);
	*credentials = (struct credentials){.context = NULL};
}

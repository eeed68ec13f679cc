#include "common/tls/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/tls/credentials.h"
#include "common/tls/tls_private.h"
#include "common/tls/trust.h"

/* What one record of TLS holds. */
#define RECORD_BYTES_MAX (16 * 1024)
/* Its header ends with the size of the body, in two big-endian bytes. */
#define RECORD_HEADER_BYTES 5

/*
 * Files that were refused are tried again after so many looks: their time may
 * come.
 */
#define RETRY_LOOKS 60

/*
 * By which it shows that a file was written, that another took its place, or
 * that it has another owner or mode.
 */
struct file_mark {
	uint64_t device;
	uint64_t inode;
	int64_t size;
	struct timespec written;
	struct timespec changed;
};

struct tls {
	char *paths[TLS_FILE_COUNT]; /* owned; NULL where there is none */
	struct tls_files files; /* the same */
	struct credentials credentials; /* in use */
	struct trust *trust;
	struct buffer contents[TLS_FILE_COUNT]; /* from which those were made */
	struct error
	    refusals[TLS_FILE_COUNT]; /* OK: the file on disk is in use */
	struct file_mark tried[TLS_FILE_COUNT]; /* when they were last read */
	struct file_mark seen[TLS_FILE_COUNT]; /* at the last look */
	unsigned looks; /* since they were refused; 0: they were not */
};

/* Sets of files. */
#define PAIR (1u << TLS_CERTIFICATE | 1u << TLS_KEY)
#define AUTHORITY (1u << TLS_AUTHORITY)

/* The files as they are on disk. */
struct reading {
	struct buffer contents[TLS_FILE_COUNT];
	struct error errors[TLS_FILE_COUNT];
	unsigned changed; /* unreadable, or not what is in use */
};

static void
mark_files(const struct tls *tls, struct file_mark marks[TLS_FILE_COUNT])
{
	struct stat stat_of;

	for (int i = 0; i < TLS_FILE_COUNT; i++) {
		marks[i] = (struct file_mark){.size = -1};
		if (tls->paths[i] != NULL && stat(tls->paths[i], &stat_of) == 0)
			marks[i] = (struct file_mark){
			    .device = stat_of.st_dev,
			    .inode = stat_of.st_ino,
			    .size = stat_of.st_size,
			    .written = stat_of.st_mtim,
			    .changed = stat_of.st_ctim,
			};
	}
}

static bool
marks_equal(const struct file_mark a[TLS_FILE_COUNT],
    const struct file_mark b[TLS_FILE_COUNT])
{
	return memcmp(a, b, TLS_FILE_COUNT * sizeof(a[0])) == 0;
}

const char *
tls_files_path(const struct tls_files *files, enum tls_file file)
{
	const char *paths[] = {
	    files->certificate, files->key, files->authority};

	return paths[file];
}

static enum status
read_file(const struct tls *tls, int file, struct reading *out)
{
	struct error *err = &out->errors[file];

	if (credentials_read_file(
		tls->paths[file], &out->contents[file], err) != STATUS_OK)
		return err->code;
	/* It may be about to be rewritten: see tls_drop_authority(). */
	if (file == TLS_AUTHORITY && buffer_size(&out->contents[file]) == 0)
		return error_set(
		    err, STATUS_INVALID, "%s is empty", tls->paths[file]);
	return STATUS_OK;
}

static void
read_files(const struct tls *tls, struct reading *out)
{
	*out = (struct reading){0};
	for (int i = 0; i < TLS_FILE_COUNT; i++)
		if (tls->paths[i] != NULL &&
		    (read_file(tls, i, out) != STATUS_OK ||
			!slice_equal(buffer_slice(&out->contents[i]),
			    buffer_slice(&tls->contents[i]))))
			out->changed |= 1u << i;
}

/* Uses this set of files from the disk, with the others as they are in use. */
static enum status
use_files(struct tls *tls, const struct reading *disk, unsigned set,
    struct error *err)
{
	struct slice contents[TLS_FILE_COUNT];
	struct credentials next;

	for (int i = 0; i < TLS_FILE_COUNT; i++) {
		bool is_read = (set & 1u << i) != 0;

		if (is_read && disk->errors[i].code != STATUS_OK)
			return error_copy(err, &disk->errors[i]);
		contents[i] = buffer_slice(
		    is_read ? &disk->contents[i] : &tls->contents[i]);
	}
	if (credentials_load(&tls->files, contents, &next, err) != STATUS_OK)
		return err->code;
	if (next.fault != NULL && tls->credentials.context != NULL &&
	    tls->credentials.fault == NULL) {
		error_set(err, STATUS_INVALID, "%s", next.fault);
		credentials_free(&next);
		return err->code;
	}
	credentials_free(&tls->credentials);
	tls->credentials = next;
	if (!slice_equal(contents[TLS_AUTHORITY],
		buffer_slice(&tls->contents[TLS_AUTHORITY])))
		trust_replace(tls->trust, next.context);
	for (int i = 0; i < TLS_FILE_COUNT; i++) {
		if ((set & 1u << i) == 0)
			continue;
		buffer_forget(&tls->contents[i]);
		buffer_append_slice(&tls->contents[i], contents[i]);
	}
	return STATUS_OK;
}

/* Returns true if the set has changed and is now in use; else notes why not. */
static bool
use_part(struct tls *tls, const struct reading *disk, unsigned set)
{
	struct error err;

	if ((disk->changed & set) == 0)
		return false;
	if (use_files(tls, disk, set, &err) == STATUS_OK)
		return true;
	for (int i = 0; i < TLS_FILE_COUNT; i++)
		if ((disk->changed & set & 1u << i) != 0)
			tls->refusals[i] = err;
	return false;
}

/* Uses as much of the files as it can. Fails unless that is all of them. */
static enum status
load_files(struct tls *tls, bool *is_new, struct error *err)
{
	struct reading disk;
	enum status status;

	read_files(tls, &disk);
	memset(tls->refusals, 0, sizeof(tls->refusals));
	status = use_files(tls, &disk, PAIR | AUTHORITY, err);
	*is_new = status == STATUS_OK;
	/* A broken key must not keep a removed CA trusted. */
	if (status != STATUS_OK && tls->credentials.context != NULL) {
		*is_new = use_part(tls, &disk, AUTHORITY);
		*is_new = use_part(tls, &disk, PAIR) || *is_new;
	}
	tls->looks = status != STATUS_OK;
	for (int i = 0; i < TLS_FILE_COUNT; i++)
		buffer_forget(&disk.contents[i]);
	return status;
}

/* Loads the copies. A file without a copy is read from the disk. */
static void
load_copies(struct tls *tls, const struct tls_files *files)
{
	const struct slice *copies = files->copies;
	unsigned missing = 0;
	struct reading disk;
	struct error ignored;

	for (int i = 0; i < TLS_FILE_COUNT; i++) {
		buffer_append_slice(&tls->contents[i], copies[i]);
		if (copies[i].size == 0)
			missing |= 1u << i;
	}
	if (files->has_dropped_authority)
		missing &= ~AUTHORITY;
	if (missing == (PAIR | AUTHORITY))
		return;
	read_files(tls, &disk);
	/* Unchanged files need not be parsed twice. */
	if (disk.changed != 0)
		(void)!use_files(tls, &disk, missing, &ignored);
	for (int i = 0; i < TLS_FILE_COUNT; i++)
		buffer_forget(&disk.contents[i]);
}

enum status
tls_open(const struct tls_files *files, struct tls **out, struct error *err)
{
	struct tls *tls = mem_new(sizeof(*tls));
	bool is_new;

	*out = NULL;
	tls->trust = trust_create();
	for (enum tls_file i = 0; i < TLS_FILE_COUNT; i++)
		if (tls_files_path(files, i) != NULL)
			tls->paths[i] =
			    mem_dup_string(tls_files_path(files, i));
	tls->files = (struct tls_files){.certificate = tls->paths[0],
	    .key = tls->paths[1],
	    .authority = tls->paths[2],
	    .use = files->use};
	mark_files(tls, tls->tried);
	memcpy(tls->seen, tls->tried, sizeof(tls->seen));
	load_copies(tls, files);
	if (load_files(tls, &is_new, err) != STATUS_OK &&
	    tls->credentials.context == NULL) {
		tls_close(tls);
		return err->code;
	}
	*out = tls;
	return STATUS_OK;
}

/* They differ from those in use, and nobody is writing them. */
static bool
are_due(struct tls *tls)
{
	struct file_mark marks[TLS_FILE_COUNT];
	bool is_quiet;

	mark_files(tls, marks);
	is_quiet = marks_equal(marks, tls->seen);
	memcpy(tls->seen, marks, sizeof(marks));
	if (!is_quiet)
		return false;
	if (tls->looks > 0 && ++tls->looks > RETRY_LOOKS)
		return true;
	return !marks_equal(marks, tls->tried);
}

enum status
tls_refresh(struct tls *tls, bool *is_new, struct error *err)
{
	bool is_retry = tls->looks > 0;

	*is_new = false;
	if (!are_due(tls))
		return STATUS_OK;
	is_retry = is_retry && marks_equal(tls->seen, tls->tried);
	memcpy(tls->tried, tls->seen, sizeof(tls->tried));
	return load_files(tls, is_new, err) == STATUS_OK || is_retry
	    ? STATUS_OK
	    : err->code;
}

bool
tls_drop_authority(struct tls *tls)
{
	const struct slice contents[TLS_FILE_COUNT] = {
	    [TLS_CERTIFICATE] = buffer_slice(&tls->contents[TLS_CERTIFICATE]),
	    [TLS_KEY] = buffer_slice(&tls->contents[TLS_KEY])};
	struct credentials next;
	struct error err;

	if (buffer_size(&tls->contents[TLS_AUTHORITY]) == 0)
		return false;
	/* The certificate and its key have been loaded before. */
	CHECK(
	    credentials_load(&tls->files, contents, &next, &err) == STATUS_OK);
	credentials_free(&tls->credentials);
	tls->credentials = next;
	buffer_forget(&tls->contents[TLS_AUTHORITY]);
	trust_replace(tls->trust, NULL);
	return true;
}

void
tls_replace(struct tls *previous, struct tls *next)
{
	struct slice authority = next != NULL
	    ? buffer_slice(&next->contents[TLS_AUTHORITY])
	    : SLICE_EMPTY;
	struct trust *trust;

	if (previous == NULL)
		return;
	trust = previous->trust;
	if (!slice_equal(
		authority, buffer_slice(&previous->contents[TLS_AUTHORITY])))
		trust_replace(trust,
		    authority.size > 0 ? next->credentials.context : NULL);
	if (next != NULL) {
		previous->trust = next->trust;
		next->trust = trust;
	}
	tls_close(previous);
}

struct tls_file_state
tls_file_state(const struct tls *tls, enum tls_file file)
{
	const struct error *refusal = &tls->refusals[file];

	return (struct tls_file_state){.path = tls->paths[file],
	    .content = buffer_slice(&tls->contents[file]),
	    .refusal = refusal->code != STATUS_OK ? refusal->text : NULL};
}

enum tls_use
tls_purpose(const struct tls *tls)
{
	return tls->files.use;
}

uint64_t
tls_end_s(const struct tls *tls)
{
	return tls->credentials.end_s;
}

const char *
tls_doubt(const struct tls *tls)
{
	if (tls->credentials.fault != NULL)
		return tls->credentials.fault;
	if (!tls->credentials.is_for_servers)
		return "it is valid only for client authentication, so peers "
		       "that connect to this node reject it; reissue it for "
		       "server authentication too";
	return NULL;
}

void
tls_close(struct tls *tls)
{
	if (tls == NULL)
		return;
	trust_release(tls->trust);
	credentials_free(&tls->credentials);
	for (int i = 0; i < TLS_FILE_COUNT; i++) {
		mem_free(tls->paths[i]);
		buffer_forget(&tls->contents[i]);
	}
	mem_free(tls);
}

static size_t
size_of_name(const char *name)
{
	size_t size = strlen(name);

	return size > 1 && name[size - 1] == '.' ? size - 1 : size;
}

/* What the other side's certificate must be for: a name, or an address. */
static void
expect(struct tls_session *session, const char *name)
{
	X509_VERIFY_PARAM *param = SSL_get0_param(session->ssl);

	if (session->use == TLS_CLIENT &&
	    X509_VERIFY_PARAM_set1_ip_asc(param, name) == 1)
		return;
	/*
	 * Without the dot that ends a whole name, which no certificate has. Not
	 * SSL_set1_host(), which takes a node's name like 10.0.0.1 for an
	 * address and looks elsewhere in the certificate.
	 */
	CHECK(
	    X509_VERIFY_PARAM_set1_host(param, name, size_of_name(name)) == 1);
	if (session->use == TLS_CLIENT)
		CHECK(SSL_set_tlsext_host_name(session->ssl, name) == 1);
}

struct tls_session *
tls_session_of_context(SSL_CTX *context, enum tls_use use)
{
	struct tls_session *session = mem_new(sizeof(*session));
	BIO *bio = tls_wire_bio(&session->wire);

	session->use = use;
	session->ssl = SSL_new(context);
	CHECK(session->ssl != NULL);
	SSL_set_bio(session->ssl, bio, bio);
	return session;
}

struct tls_session *
tls_session_create(const struct tls *tls, const char *server_name)
{
	struct tls_session *session =
	    tls_session_of_context(tls->credentials.context, tls->files.use);

	session->check = trust_check_create(tls->trust);
	if (server_name != NULL) {
		SSL_set_connect_state(session->ssl);
		expect(session, server_name);
		return session;
	}
	SSL_set_accept_state(session->ssl);
	/* A node's may be for servers alone, as many are made. */
	if (session->use == TLS_NODES)
		CHECK(SSL_set_purpose(session->ssl, X509_PURPOSE_ANY) == 1);
	return session;
}

void
tls_session_close(struct tls_session *session)
{
	if (session == NULL)
		return;
	trust_check_close(session->check);
	SSL_free(session->ssl);
	mem_free(session);
}

bool
tls_session_is_with(const struct tls_session *session, const char *name)
{
	X509 *certificate = SSL_get0_peer_certificate(session->ssl);

	return certificate != NULL &&
	    X509_check_host(certificate, name, size_of_name(name), 0, NULL) ==
	    1;
}

/* Whether `result` of a call says no more than that more must come first. */
static bool
is_waiting(const struct tls_session *session, int result)
{
	int why = SSL_get_error(session->ssl, result);

	return why == SSL_ERROR_WANT_READ || why == SSL_ERROR_ZERO_RETURN;
}

static const char *const advice[] = {
    [TLS_NODES] =
	"no TLS session between the two nodes: if one has a certificate, each "
	"needs one for its own name, signed by a CA that the other trusts "
	"(cluster.tls_...)",
    [TLS_SERVER] = "no TLS session with this client",
    [TLS_CLIENT] =
	"no TLS session with this server: its certificate must match the "
	"endpoint's host name, and be signed by a trusted CA",
};

static enum status
session_failed(struct tls_session *session, struct error *err)
{
	long verified = SSL_get_verify_result(session->ssl);
	const char *reason = verified != X509_V_OK
	    ? X509_verify_cert_error_string(verified)
	    : ERR_reason_error_string(ERR_peek_error());

	session->has_failed = true;
	return error_set(err, STATUS_IO, "%s; %s", advice[session->use],
	    reason == NULL ? "unknown reason" : reason);
}

static enum status
check_peer(struct tls_session *session, struct error *err)
{
	if (trust_check_holds(session->check, session->ssl))
		return STATUS_OK;
	session->has_failed = true;
	return error_set(err, STATUS_IO,
	    "the CA of the other side's certificate is no longer trusted");
}

void
tls_session_name(
    const struct tls_session *session, char out[TLS_NAME_BYTES_MAX])
{
	X509 *certificate = SSL_get0_peer_certificate(session->ssl);

	out[0] = '\0';
	if (certificate == NULL ||
	    SSL_get_verify_result(session->ssl) != X509_V_OK ||
	    !trust_check_holds(session->check, session->ssl))
		return;
	/* A name that does not fit, or has a zero byte, is none. */
	if (X509_NAME_get_text_by_NID(X509_get_subject_name(certificate),
		NID_commonName, out, TLS_NAME_BYTES_MAX) != (int)strlen(out))
		out[0] = '\0';
}

bool
tls_session_is_ready(const struct tls_session *session)
{
	return SSL_is_init_finished(session->ssl) == 1;
}

bool
tls_session_is_in_record(const struct tls_session *session)
{
	return session->header_bytes > 0;
}

/* SSL_has_pending() misses a record of which exactly the header has arrived. */
static void
follow_records(struct tls_session *session, struct slice bytes)
{
	for (size_t i = 0; i < bytes.size;) {
		if (session->header_bytes < RECORD_HEADER_BYTES) {
			session->header_bytes++;
			/* The earlier bytes of the header are shifted out. */
			session->missing_bytes =
			    (uint16_t)(session->missing_bytes << 8 |
				bytes.data[i++]);
		} else {
			size_t size =
			    u64_min(session->missing_bytes, bytes.size - i);

			session->missing_bytes -= (uint16_t)size;
			i += size;
		}
		if (session->header_bytes == RECORD_HEADER_BYTES &&
		    session->missing_bytes == 0)
			session->header_bytes = 0;
	}
}

bool
tls_session_has_failed(const struct tls_session *session)
{
	return session != NULL && session->has_failed;
}

bool
tls_session_has_ended(const struct tls_session *session)
{
	return (SSL_get_shutdown(session->ssl) & SSL_RECEIVED_SHUTDOWN) != 0;
}

void
tls_session_finish(struct tls_session *session, struct buffer *output)
{
	ERR_clear_error();
	session->wire = (struct tls_wire){.output = output};
	(void)SSL_shutdown(session->ssl);
}

enum status
tls_session_decrypt(struct tls_session *session, struct slice bytes,
    struct buffer *plain, struct buffer *output, struct error *err)
{
	size_t plain_bytes = buffer_size(plain);
	int got;

	follow_records(session, bytes);
	session->wire = (struct tls_wire){bytes, output};
	ERR_clear_error();
	/* OpenSSL asks for more only after it has taken all of the input. */
	while ((got = SSL_read(session->ssl,
		    buffer_reserve(plain, RECORD_BYTES_MAX),
		    RECORD_BYTES_MAX)) > 0)
		buffer_commit(plain, (size_t)got);
	if (!is_waiting(session, got))
		return session_failed(session, err);
	/* These bytes may have finished a handshake with the previous CAs. */
	if (check_peer(session, err) == STATUS_OK)
		return STATUS_OK;
	plain->end = plain->start + plain_bytes;
	return err->code;
}

enum status
tls_session_encrypt(struct tls_session *session, struct slice plain,
    bool *is_taken, struct buffer *output, struct error *err)
{
	int done;

	CHECK(plain.size > 0 && plain.size <= INT_MAX);
	*is_taken = false;
	if (check_peer(session, err) != STATUS_OK)
		return err->code;
	ERR_clear_error();
	session->wire = (struct tls_wire){.output = output};
	done = SSL_write(session->ssl, plain.data, (int)plain.size);
	*is_taken = done > 0;
	return *is_taken || is_waiting(session, done)
	    ? STATUS_OK
	    : session_failed(session, err);
}

#include "common/tls/tls_worker.h"

#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/tls/tls.h"
#include "common/worker/accepted_files.h"

/* In the order of enum tls_file. A client has only an authority. */
static const enum config_key keys[][TLS_FILE_COUNT] = {
    [TLS_NODES] = {CONFIG_TLS_CERTIFICATE, CONFIG_TLS_KEY,
	CONFIG_TLS_AUTHORITY},
    [TLS_SERVER] = {CONFIG_PORT_TLS_CERTIFICATE, CONFIG_PORT_TLS_KEY,
	CONFIG_PORT_TLS_AUTHORITY},
    [TLS_CLIENT] = {[TLS_AUTHORITY] = CONFIG_SHARDS_TLS_AUTHORITY},
};

/* The certificate stays in use, but the other side refuses it. */
static bool
has_expired(const struct tls *tls)
{
	return tls_end_s(tls) != 0 &&
	    tls_end_s(tls) < clock_wall_ms(&clock_system) / 1000;
}

static void
report_files(const struct tls *tls)
{
	for (enum tls_file i = 0; i < TLS_FILE_COUNT; i++) {
		struct tls_file_state state = tls_file_state(tls, i);
		const struct accepted_file file = {
		    .key = keys[tls_purpose(tls)][i], .path = state.path};

		if (i == TLS_CERTIFICATE && state.refusal == NULL &&
		    has_expired(tls))
			state.refusal = "it has expired, or its CA has";
		if (file.path != NULL)
			accepted_files_set(
			    &file, &state.content, state.refusal);
	}
	accepted_files_report();
}

enum status
tls_worker_open(
    const struct tls_files *files, struct tls **out, struct error *err)
{
	struct buffer copies[TLS_FILE_COUNT] = {0};
	struct tls_files with_copies = *files;
	enum status status;

	for (enum tls_file i = 0; i < TLS_FILE_COUNT; i++) {
		const struct accepted_file file = {.key = keys[files->use][i],
		    .path = tls_files_path(files, i)};

		if (file.path != NULL &&
		    accepted_files_find(&file, &copies[i]) &&
		    i == TLS_AUTHORITY)
			with_copies.has_dropped_authority =
			    buffer_size(&copies[i]) == 0;
		with_copies.copies[i] = buffer_slice(&copies[i]);
	}
	status = tls_open(&with_copies, out, err);
	for (enum tls_file i = 0; i < TLS_FILE_COUNT; i++)
		buffer_forget(&copies[i]);
	if (status == STATUS_OK)
		report_files(*out);
	return status;
}

enum status
tls_worker_refresh(struct tls *tls, bool *is_new, struct error *err)
{
	const struct accepted_file authority = {
	    .key = keys[tls_purpose(tls)][TLS_AUTHORITY],
	    .path = tls_file_state(tls, TLS_AUTHORITY).path};
	enum status status = tls_refresh(tls, is_new, err);

	if (authority.path != NULL && accepted_files_is_removed(&authority) &&
	    tls_drop_authority(tls))
		log_event(LOG_WARN, "authority_removed",
		    "path=\"%s\" text=\"the CA file is missing or empty, so no "
		    "certificate is trusted\"",
		    authority.path);
	/* An unchanged certificate may have expired meanwhile. */
	report_files(tls);
	return status;
}

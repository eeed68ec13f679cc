#include "replicator/bootstrap/superseded_file.h"

#include "common/codec/sealed.h"
#include "common/os/small_file.h"

#define NAME "superseded"
#define FILE_BYTES_MAX 1024

bool
superseded_file_decode(struct slice bytes, struct server_set *out)
{
	return sealed_check(&bytes) && server_set_take(&bytes, out) &&
	    bytes.size == 0 && out->count <= SUPERSEDED_MAX;
}

enum status
superseded_file_load(struct file_system *fs, const char *directory,
    struct server_set *out, struct error *err)
{
	struct buffer bytes = {0};
	enum status status =
	    small_file_read(fs, directory, NAME, FILE_BYTES_MAX, &bytes, err);

	if (status == STATUS_OK &&
	    !superseded_file_decode(buffer_slice(&bytes), out))
		status = error_set(
		    err, STATUS_CORRUPT, "%s/" NAME " is corrupt", directory);
	buffer_deinit(&bytes);
	if (status != STATUS_OK)
		out->count = 0;
	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status
superseded_file_add(struct file_system *fs, const char *directory,
    struct server_set *list, uint64_t history, struct error *err)
{
	struct buffer bytes = {0};

	server_set_add(list, history);
	if (list->count > SUPERSEDED_MAX)
		server_set_remove(list, list->ids[0]);
	server_set_encode(list, &bytes);
	sealed_end(&bytes, 0);
	return small_file_replace(fs, directory, NAME, &bytes, err);
}

#include "replicator/bootstrap/own_data.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/os/small_file.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"

/* A table ends with checksums of what it holds. */
#define TAIL_BYTES 64

#define DIGEST_OFFSET (CLUSTER_ID_BYTES - 8)

static enum status
add_table(
    const char *folder, uint64_t number, uint64_t *digest, struct error *err)
{
	char path[PATH_BYTES_MAX];
	uint8_t tail[TAIL_BYTES];
	enum status status;
	struct file *file;
	uint64_t size;
	size_t got;

	store_file_path(path, folder, STORE_TABLE, number);
	if (file_open(file_system_real(), path, &file, err) != STATUS_OK)
		return err->code;
	status = file_size(file, &size, err);
	if (status == STATUS_OK)
		status = file_read_at(file,
		    size > TAIL_BYTES ? size - TAIL_BYTES : 0, tail,
		    sizeof(tail), &got, err);
	file_close(file);
	if (status == STATUS_OK)
		*digest += checksum64(slice_of(tail, got),
		    checksum64(slice_of_string(strrchr(path, '/') + 1), size));
	return status;
}

enum status
own_data_read(const char *directory, struct own_data *out, struct error *err)
{
	struct buffer store = {0};
	char path[PATH_BYTES_MAX];
	struct number_list files;
	enum status status;

	*out = (struct own_data){
	    .founds = store_has(directory, STORE_BOOTSTRAP_NAME),
	    .is_rewound = store_has(directory, STORE_REWOUND_NAME)};
	store_path(path, directory, STORE_ONLY_SHARD, STORE_JOURNAL);
	if (store_files_read(path, STORE_SEGMENT, &files, err) != STATUS_OK)
		return err->code;
	out->is_served = files.count > 0;
	number_list_deinit(&files);
	store_path(path, directory, STORE_ONLY_SHARD, STORE_TABLES);
	status = store_files_read(path, STORE_TABLE, &files, err);
	out->exists = out->is_served || files.count > 0;
	for (size_t i = 0; i < files.count && status == STATUS_OK; i++)
		status = add_table(path, files.numbers[i], &out->digest, err);
	number_list_deinit(&files);
	if (status != STATUS_OK || !out->exists)
		return status;
	status = small_file_read(file_system_real(), directory,
	    STORE_IDENTITY_NAME, 4096, &store, err);
	out->digest = checksum64(buffer_slice(&store), out->digest);
	buffer_deinit(&store);
	return status;
}

void
own_data_note(struct own_data *data, const struct store_position *place)
{
	struct buffer bytes = {0};

	data->written_ms = place->clock_ms;
	data->applied_index = place->applied_index;
	data->is_shard = place->is_shard;
	if (!data->exists)
		return;
	/* The copy that founds the cluster takes one index for its jump. */
	u64_append(&bytes, place->applied_index + data->is_rewound);
	u64_append(&bytes, place->clock_ms);
	data->digest = data->is_served
	    ? 0
	    : checksum64(buffer_slice(&bytes), data->digest);
	buffer_deinit(&bytes);
}

bool
own_data_founded(uint64_t digest, const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
	return digest != 0 && u64_load(cluster_id + DIGEST_OFFSET) == digest;
}

void
own_data_mark(const struct own_data *data, uint8_t cluster_id[CLUSTER_ID_BYTES])
{
	if (data->exists && data->digest != 0)
		u64_store(cluster_id + DIGEST_OFFSET, data->digest);
	if (data->is_shard && data->instance_id != 0)
		u64_store(cluster_id, data->instance_id);
}

void
own_data_print_time(uint64_t written_ms, struct buffer *out)
{
	time_t seconds = (time_t)(written_ms / 1000);
	char text[32];
	struct tm tm;

	if (gmtime_r(&seconds, &tm) == NULL ||
	    strftime(text, sizeof(text), "%Y-%m-%d %H:%M UTC", &tm) == 0)
		snprintf(text, sizeof(text), "an unknown time");
	buffer_printf(out, "%s", text);
}

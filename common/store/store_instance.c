#include "common/store/store_instance.h"

#include "common/base/buffer.h"
#include "common/codec/integer.h"
#include "common/os/file.h"
#include "common/os/random.h"
#include "common/store/store_layout.h"

#define FILE_BYTES_MAX 4096

enum status
store_instance_read(const char *directory, uint64_t *id, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct buffer bytes = {0};
	enum status status;

	path_join(path, directory, STORE_INSTANCE_NAME);
	status = file_read_whole(
	    file_system_real(), path, FILE_BYTES_MAX, &bytes, err);
	*id = status == STATUS_OK && buffer_size(&bytes) == sizeof(*id)
	    ? u64_load(buffer_slice(&bytes).data)
	    : 0;
	buffer_deinit(&bytes);
	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status
store_instance_create(const char *directory, uint64_t *id, struct error *err)
{
	uint8_t bytes[sizeof(*id)] = {0};
	char path[PATH_BYTES_MAX];

	path_join(path, directory, STORE_INSTANCE_NAME);
	while (u64_load(bytes) == 0)
		random_fill(bytes, sizeof(bytes));
	if (file_replace(file_system_real(), path,
		slice_of(bytes, sizeof(bytes)), err) != STATUS_OK)
		return err->code;
	*id = u64_load(bytes);
	return STATUS_OK;
}

#include "kvctl/backup/s3/s3_sink.h"

#include <inttypes.h>
#include <string.h>

#include "common/os/file.h"

void
s3_sink_rewind(struct s3_sink *sink)
{
	sink->size = 0;
	sink->object_size = 0;
	sink->version[0] = '\0';
	if (sink->buffer != NULL)
		buffer_clear(sink->buffer, SIZE_MAX);
}

static bool
has_changed(const struct s3_sink *sink, const struct s3_response *response)
{
	return (sink->version[0] != '\0' &&
		   strcmp(sink->version, response->version) != 0) ||
	    (sink->object_size != 0 &&
		sink->object_size != response->object_size);
}

enum status
s3_sink_start(
    struct s3_sink *sink, const struct s3_response *response, struct error *err)
{
	/* A server that ignores Range sends the whole object. */
	if (response->status != HTTP_STATUS_PARTIAL_CONTENT) {
		s3_sink_rewind(sink);
	} else if (!response->has_range ||
	    response->range_first != sink->size) {
		s3_sink_rewind(sink);
		return error_set(err, STATUS_UNAVAILABLE,
		    "the server sent a range that was not requested");
	} else if (has_changed(sink, response)) {
		s3_sink_rewind(sink);
		return error_set(err, STATUS_UNAVAILABLE,
		    "the object was replaced during the download");
	}
	sink->object_size = response->object_size;
	memcpy(sink->version, response->version, sizeof(sink->version));
	return STATUS_OK;
}

static enum status
compare(const struct s3_sink *sink, struct slice bytes, struct error *err)
{
	struct buffer own = {0};
	enum status status =
	    s3_payload_read(sink->expected, sink->size, bytes.size, &own, err);

	if (status == STATUS_OK && !slice_equal(buffer_slice(&own), bytes))
		status = error_set(
		    err, STATUS_CORRUPT, "the object has other content");
	buffer_deinit(&own);
	return status;
}

enum status
s3_sink_write(struct s3_sink *sink, struct slice bytes, struct error *err)
{
	enum status status = STATUS_OK;

	if (bytes.size == 0)
		return STATUS_OK;
	if (sink->filter == NULL && bytes.size > sink->size_max - sink->size)
		return error_set(err, STATUS_CORRUPT,
		    "the object has more than %" PRIu64 " bytes",
		    sink->size_max);
	if (sink->filter != NULL)
		status = sink->filter(sink->context, sink->size, bytes, err);
	else if (sink->buffer != NULL)
		buffer_append_slice(sink->buffer, bytes);
	else if (sink->file != NULL)
		status = file_write_at(
		    sink->file, sink->offset + sink->size, bytes, err);
	else
		status = compare(sink, bytes, err);
	if (status == STATUS_OK)
		sink->size += bytes.size;
	return status;
}

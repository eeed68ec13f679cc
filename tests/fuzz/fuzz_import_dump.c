/* Dumps of etcd and Consul, as kvctl import takes them: the same in pieces. */
#include "common/base/mem.h"
#include "kvctl/migrate/formats/import_dump.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/import_pieces.h"

static void *
create_etcd(void)
{
	struct import_dump *reader = mem_new(sizeof(*reader));

	reader->skips_leased = reader->skips_flags = true;
	return reader;
}

static void *
create_consul(void)
{
	struct import_dump *reader = create_etcd();

	reader->is_consul = reader->skips_sessions = true;
	return reader;
}

static void
close_reader(void *reader)
{
	import_dump_deinit(reader);
	mem_free(reader);
}

static enum import_found
next(void *reader, struct import_text *text, struct frame_request *out,
    struct error *err)
{
	return import_dump_next(reader, text, out, err);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct import_pieces_reader readers[] = {
	    {create_etcd, close_reader, next},
	    {create_consul, close_reader, next}};

	(void)import_dump_detect(slice_of(data, size));
	import_pieces_check(&readers[0], slice_of(data, size));
	import_pieces_check(&readers[1], slice_of(data, size));
	return 0;
}

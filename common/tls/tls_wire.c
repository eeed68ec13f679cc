#include "common/tls/tls_wire.h"

#include <pthread.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/text.h"

static BIO_METHOD *method;

static int
read_input(BIO *bio, char *out, size_t size, size_t *taken)
{
	struct tls_wire *wire = BIO_get_data(bio);

	BIO_clear_retry_flags(bio);
	*taken = u64_min(size, wire->input.size);
	if (*taken == 0) {
		BIO_set_retry_read(bio);
		return 0;
	}
	memcpy(out, wire->input.data, *taken);
	wire->input = text_behind(wire->input, *taken);
	return 1;
}

static int
write_output(BIO *bio, const char *bytes, size_t size, size_t *taken)
{
	struct tls_wire *wire = BIO_get_data(bio);

	buffer_append(wire->output, bytes, size);
	*taken = size;
	return 1;
}

static long
control(BIO *bio, int command, long number, void *pointer)
{
	return command == BIO_CTRL_FLUSH;
}

static void
create_method(void)
{
	method =
	    BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "wire");
	CHECK(method != NULL);
	CHECK(BIO_meth_set_read_ex(method, read_input) == 1);
	CHECK(BIO_meth_set_write_ex(method, write_output) == 1);
	CHECK(BIO_meth_set_ctrl(method, control) == 1);
}

BIO *
tls_wire_bio(struct tls_wire *wire)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	BIO *bio;

	CHECK(pthread_once(&once, create_method) == 0);
	bio = BIO_new(method);
	CHECK(bio != NULL);
	BIO_set_data(bio, wire);
	BIO_set_init(bio, 1);
	return bio;
}

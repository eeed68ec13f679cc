/* A file of secret keys, or a list of recipients: a public key reads back. */
#include <string.h>

#include "kvctl/backup/s3/age/age_key.h"
#include "tests/fuzz/fuzz.h"

static void
check_reads_back(const uint8_t key[AGE_KEY_BYTES])
{
	char text[AGE_RECIPIENT_TEXT_BYTES];
	struct age_recipients again = {0};
	struct error err;

	age_key_format_recipient(key, text);
	CHECK(age_key_add_recipients(slice_of_string(text), &again, &err) ==
	    STATUS_OK);
	CHECK(
	    again.count == 1 && memcmp(again.keys[0], key, AGE_KEY_BYTES) == 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct age_recipients recipients = {0};
	struct age_identities identities;
	struct error err;

	if (age_key_parse_file(slice_of(data, size), &identities, &err) ==
	    STATUS_OK)
		for (size_t i = 0; i < identities.count; i++)
			check_reads_back(identities.keys[i].recipient);
	if (age_key_add_recipients(slice_of(data, size), &recipients, &err) ==
	    STATUS_OK)
		for (size_t i = 0; i < recipients.count; i++)
			check_reads_back(recipients.keys[i]);
	return 0;
}

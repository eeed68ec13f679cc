#include "common/engine/command/key_text.h"

#include <stdio.h>
#include <string.h>

const char *
key_text(struct slice key, char out[KEY_TEXT_BYTES])
{
	size_t used = 0;

	out[used++] = '"';
	for (size_t i = 0; i < key.size; i++) {
		uint8_t byte = key.data[i];

		if (used + 10 > KEY_TEXT_BYTES) {
			memcpy(out + used, "...", 3);
			used += 3;
			break;
		}
		if (byte < ' ' || byte > '~' || byte == '"' || byte == '\\')
			used +=
			    (size_t)snprintf(out + used, 5, "\\x%02x", byte);
		else
			out[used++] = (char)byte;
	}
	out[used++] = '"';
	out[used] = '\0';
	return out;
}

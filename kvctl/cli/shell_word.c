#include "kvctl/cli/shell_word.h"

#include <string.h>

#define SHELL_SAFE                                                       \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789" \
	"%+,-./:=@_"

void
shell_word_append(struct buffer *out, const char *word)
{
	if (word[0] != '\0' && word[strspn(word, SHELL_SAFE)] == '\0') {
		buffer_printf(out, "%s", word);
		return;
	}
	buffer_append_byte(out, '\'');
	for (; *word != '\0'; word++)
		if (*word == '\'')
			buffer_printf(out, "'\\''");
		else
			buffer_append_byte(out,
			    (unsigned char)*word < ' ' ? '?' : (uint8_t)*word);
	buffer_append_byte(out, '\'');
}

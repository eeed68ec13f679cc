/* shell_word - quotes the words of a command that is printed for a shell. */
#ifndef KVCTL_CLI_SHELL_WORD_H
#define KVCTL_CLI_SHELL_WORD_H

#include "common/base/buffer.h"

/* Quotes only where a shell needs it. A control character becomes "?". */
void shell_word_append(struct buffer *out, const char *word);

#endif

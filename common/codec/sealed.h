/*
 * sealed - small files and messages that end with the checksum of the rest.
 */
#ifndef COMMON_CODEC_SEALED_H
#define COMMON_CODEC_SEALED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

#define SEALED_MAGIC_BYTES 8

/* Appends the checksum of the bytes from `start` on. */
void sealed_end(struct buffer *out, size_t start);

/* Takes the checksum off the end; false if it is another one. */
bool sealed_check(struct slice *bytes);

/*
 * The same for a file that begins with eight bytes of magic and its version in
 * 32 bits: they are taken off, too. VERSION: a newer release wrote it.
 */
enum status sealed_open(struct slice *bytes, const void *magic,
    uint32_t version, struct error *err) MUST_CHECK;

#endif

/*
 * document_digest - a digest of a document that is the same on each server.
 *
 * It ignores blanks, the choice of escapes, and the order of members, which
 * Redis changes when it deletes one. Integers of up to 64 bits count exactly.
 * Other numbers are rounded, because Redis may misread the last bits. In arrays
 * they count as floats, because Redis shortens those that floats can hold.
 */
#ifndef KVCTL_MIGRATE_DIGEST_DOCUMENT_DIGEST_H
#define KVCTL_MIGRATE_DIGEST_DOCUMENT_DIGEST_H

#include <stdint.h>

#include "common/base/slice.h"

/* Text that is not a valid document counts byte by byte. */
uint64_t document_digest(struct slice text);

#endif

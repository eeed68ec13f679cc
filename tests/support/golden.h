/*
 * golden - the files of tests/golden, which pin the bytes of a format.
 */
#ifndef TESTS_SUPPORT_GOLDEN_H
#define TESTS_SUPPORT_GOLDEN_H

#include "common/base/slice.h"

#define GOLDEN "tests/golden/"

/*
 * Asserts that the bytes equal the file `name`. With GOLDEN_WRITE=1 the file is
 * rewritten.
 */
void golden_compare(const char *name, struct slice bytes);

#endif

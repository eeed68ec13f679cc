#include "common/protocols/binary/consistency.h"

#include "common/base/word.h"

static const char *const names[] = {
    [CONSISTENCY_DEFAULT] = "default",
    [CONSISTENCY_LOCAL] = "local",
    [CONSISTENCY_LEASE] = "lease",
    [CONSISTENCY_QUORUM] = "quorum",
};

bool
consistency_parse(struct slice word, enum consistency *out)
{
	for (int i = CONSISTENCY_LOCAL; i <= CONSISTENCY_QUORUM; i++) {
		if (slice_is_word(word, names[i])) {
			*out = (enum consistency)i;
			return true;
		}
	}
	return false;
}

const char *
consistency_name(enum consistency consistency)
{
	return names[consistency];
}

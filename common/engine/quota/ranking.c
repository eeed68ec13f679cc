#include "common/engine/quota/ranking.h"

#include "common/base/text.h"
#include "common/engine/quota/size_limit.h"

enum ranking
ranking_of_policy(unsigned policy)
{
	static const char *const suffixes[] = {[RANKING_LRU] = "lru",
	    [RANKING_LFU] = "lfu",
	    [RANKING_LRM] = "lrm",
	    [RANKING_TTL] = "ttl"};
	struct slice name = eviction_policy_name(policy);
	struct slice prefix;

	(void)text_cut(&name, '-', &prefix);
	for (unsigned i = 0; i < sizeof(suffixes) / sizeof(suffixes[0]); i++)
		if (slice_equal(name, slice_of_string(suffixes[i])))
			return (enum ranking)i;
	return RANKING_RANDOM;
}

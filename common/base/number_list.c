#include "common/base/number_list.h"

#include <stdlib.h>

#include "common/base/array.h"

static int
compare(const void *a, const void *b)
{
	const uint64_t *x = a;
	const uint64_t *y = b;

	return (*x > *y) - (*x < *y);
}

void
number_list_add(struct number_list *list, uint64_t number)
{
	list->numbers = array_grow(list->numbers, list->count, sizeof(number));
	list->numbers[list->count++] = number;
}

void
number_list_sort(struct number_list *list)
{
	if (list->count > 0)
		qsort(list->numbers, list->count, sizeof(uint64_t), compare);
}

bool
number_list_has(const struct number_list *list, uint64_t number)
{
	return list->count > 0 &&
	    bsearch(&number, list->numbers, list->count, sizeof(number),
		compare) != NULL;
}

void
number_list_deinit(struct number_list *list)
{
	mem_free(list->numbers);
	*list = (struct number_list){0};
}

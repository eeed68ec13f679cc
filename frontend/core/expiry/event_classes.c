#include "frontend/core/expiry/event_classes.h"

#include <string.h>

#include "common/engine/command/key_space.h"
#include "common/engine/lsm/view/view_reader.h"
#include "frontend/core/worker/front.h"
#include "common/engine/reader/key_reader.h"

/* Of enum event_class, from its lowest bit on. */
static const char letters[] = "KEg$lshzxetmdn";

bool
event_classes_parse(struct slice text, unsigned *out)
{
	*out = 0;
	for (size_t i = 0; i < text.size; i++) {
		const char *letter =
		    text.data[i] == '\0' ? NULL : strchr(letters, text.data[i]);

		if (text.data[i] == 'A')
			*out |= EVENT_CLASS_ALL;
		else if (letter != NULL)
			*out |= 1u << (letter - letters);
		else
			return false;
	}
	return true;
}

void
event_classes_format(unsigned classes, char out[EVENT_CLASSES_BYTES])
{
	static const char order[] = "g$lshzxetdnKEm";
	bool has_all = (classes & EVENT_CLASS_ALL) == EVENT_CLASS_ALL;
	size_t size = 0;

	if (has_all)
		out[size++] = 'A';
	for (const char *letter = order; *letter != '\0'; letter++) {
		unsigned class = 1u << (strchr(letters, *letter) - letters);

		if ((classes & class) != 0 &&
		    !(has_all &&
			(class & (EVENT_CLASS_ALL | EVENT_CLASS_NEW)) != 0))
			out[size++] = *letter;
	}
	out[size] = '\0';
}

enum status
event_classes_ask(struct front *front, unsigned *out, struct error *err)
{
	struct key_reader keys = {.view = front->reader};
	struct entry entry;
	enum status status;
	bool found = false;

	front->is_fresh = false;
	status = front_refresh(front, err);
	if (status == STATUS_OK)
		status = key_reader_ask(&keys, SYSTEM_DATABASE,
		    slice_of_string(EVENT_CLASSES_KEY), &entry, &found, err);
	*out = 0;
	if (found)
		(void)event_classes_parse(entry.value, out);
	key_reader_deinit(&keys);
	return status;
}

bool
event_classes_prefetch(struct front *front)
{
	struct error ignored;
	unsigned classes;

	return event_classes_ask(front, &classes, &ignored) != STATUS_COLD;
}

enum status
event_classes_read(struct front *front, unsigned *out, struct error *err)
{
	struct table_misses *misses = view_reader_defer(front->reader, NULL);
	enum status status = event_classes_ask(front, out, err);

	(void)view_reader_defer(front->reader, misses);
	return status;
}

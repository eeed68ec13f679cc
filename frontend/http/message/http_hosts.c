#include "frontend/http/message/http_hosts.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/worker/settings.h"

struct http_hosts {
	struct buffer names; /* each with a zero behind it, as it is compared */
};

/* "[::1]:8080" is "::1", "kv.example.com.:80" is "kv.example.com". */
static struct slice
name_of(struct slice authority)
{
	char end = text_take(&authority, "[") ? ']' : ':';
	struct slice name;

	(void)text_cut(&authority, end, &name);
	if (name.size > 1 && name.data[name.size - 1] == '.')
		name.size--;
	return name;
}

static void
add(struct http_hosts *hosts, struct slice name)
{
	if (name.size == 0 || name.size > HTTP_HOST_BYTES_MAX)
		return;
	buffer_append_slice(&hosts->names, name);
	buffer_append_byte(&hosts->names, '\0');
}

struct http_hosts *
http_hosts_create(const char *names, const char *own)
{
	struct http_hosts *hosts = mem_new(sizeof(*hosts));
	struct slice full = name_of(slice_of_string(own));

	add(hosts, slice_of_string("localhost"));
	add(hosts, full);
	/* A host that is called kv1.example.com is asked for as kv1, too. */
	add(hosts, slice_of(full.data, strcspn(own, ".")));
	for (;;) {
		size_t size;

		names += strspn(names, ", \t");
		size = strcspn(names, ", \t");
		if (size == 0)
			return hosts;
		add(hosts, name_of(slice_of(names, size)));
		names += size;
	}
}

static void
add_setting(struct http_hosts *hosts, const struct settings *settings,
    enum config_key key)
{
	if (settings_has(settings, key))
		add(hosts,
		    name_of(slice_of_string(settings_string(settings, key))));
}

struct http_hosts *
http_hosts_open(const struct settings *settings)
{
	char own[HTTP_HOST_BYTES_MAX + 1] = "";
	struct http_hosts *hosts;

	if (!settings_has(settings, CONFIG_HTTP_ALLOWED_HOSTS))
		return NULL;
	/* A name that is cut off would be another one. */
	if (gethostname(own, sizeof(own)) != 0)
		own[0] = '\0';
	hosts = http_hosts_create(
	    settings_string(settings, CONFIG_HTTP_ALLOWED_HOSTS), own);
	/* Other shards redirect their clients to one of these. */
	if (settings_is(settings, CONFIG_SHARDS_ENABLED, "yes")) {
		add_setting(hosts, settings, DERIVED_HTTP_ADDR);
		add_setting(hosts, settings, DERIVED_DEFAULT_HOST);
	}
	return hosts;
}

void
http_hosts_close(struct http_hosts *hosts)
{
	if (hosts == NULL)
		return;
	buffer_deinit(&hosts->names);
	mem_free(hosts);
}

/* No page of a site has an address for its name. */
static bool
is_address(const char *name)
{
	struct in6_addr address;

	return inet_pton(AF_INET, name, &address) == 1 ||
	    inet_pton(AF_INET6, name, &address) == 1;
}

bool
http_hosts_has(const struct http_hosts *hosts, struct slice field)
{
	struct slice names = buffer_slice(&hosts->names);
	struct slice name = name_of(field);
	char text[HTTP_HOST_BYTES_MAX + 1];

	/* Browsers always name the site that they ask. */
	if (name.size == 0)
		return true;
	if (name.size > HTTP_HOST_BYTES_MAX ||
	    memchr(name.data, '\0', name.size) != NULL)
		return false;
	text_copy(text, sizeof(text), name);
	if (is_address(text))
		return true;
	for (const char *each = (const char *)names.data,
			*end = each + names.size;
	     each < end; each += strlen(each) + 1)
		if (strcasecmp(each, text) == 0)
			return true;
	return false;
}

/*
 * sim_hello - servers report the state of their disks, as nodes do in HELLOs.
 */
#include <string.h>

#include "common/base/check.h"
#include "tests/simulation/sim.h"

/* A link that was silent for this long counts as down. */
#define SILENT_MS 1000

static void
say(struct sim_server *server, uint64_t to, unsigned echo)
{
	struct sim_hello hello = {
	    .incarnation = server->incarnation,
	    .echo = echo,
	    .held_index = elections_held(&server->elections, server->applied),
	    .known_index = elections_known(
		&server->elections, to, server->contacts[to].held_index_max),
	};

	sim_send(server, to, EVENT_HELLO, slice_of(&hello, sizeof(hello)));
}

void
sim_hello_all(struct sim *sim)
{
	for (size_t i = 1; i <= sim->count; i++) {
		struct sim_server *server = &sim->servers[i];

		if (server->core == NULL || sim_is_stopped(server))
			continue;
		for (size_t to = 1; to <= sim->count; to++) {
			if (to != i)
				say(server, to, 0);
		}
	}
}

void
sim_hello_receive(struct sim_server *server, uint64_t from, struct slice bytes)
{
	struct sim_contact *contact = &server->contacts[from];
	struct sim_hello hello;

	CHECK(bytes.size == sizeof(hello));
	memcpy(&hello, bytes.data, sizeof(hello));
	contact->hello_ms = sim_clock_ms(server);
	contact->held_index = hello.held_index;
	if (hello.held_index > contact->held_index_max)
		contact->held_index_max = hello.held_index;
	if (hello.echo == 0) {
		say(server, from, hello.incarnation);
		return;
	}
	if (hello.echo != server->incarnation)
		return;
	contact->has_answered = true;
	if (server->sim->is_unguarded ||
	    !elections_has_lost(&server->elections, hello.known_index))
		return;
	server->has_lost = true;
	server->sim->done.lost++;
	sim_server_crash(server);
}

void
sim_hello_survey(void *context, struct vote_guard *out)
{
	const struct sim_server *server = context;
	const struct configuration *members = core_configuration(server->core);

	*out = (struct vote_guard){
	    .now_ms = sim_clock_ms(server), .started_ms = server->started_ms};
	if (server->sim->is_unguarded)
		return;
	for (size_t i = 0; i < members->count; i++) {
		const struct server *member = &members->servers[i];
		const struct sim_contact *contact =
		    &server->contacts[member->id];

		if (member->role != SERVER_VOTER || member->id == server->id)
			continue;
		out->peers[out->count++] = (struct vote_guard_peer){
		    .has_answered = contact->has_answered,
		    .is_up = contact->hello_ms != 0 &&
			contact->hello_ms + SILENT_MS > out->now_ms,
		    .held_index = contact->held_index,
		};
	}
}

#include "tests/support/cluster/replica_processes.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/worker/settings.h"
#include "tests/support/suite.h"

void
replica_launch_storaged(struct replica_processes *node)
{
	struct buffer settings = {0};

	worker_settings_storaged(
	    &settings, &node->folders, node->storaged_path, true);
	settings_add(&settings, CONFIG_DISK_SOFT_LIMIT, "%llu",
	    1 + (unsigned long long)node->disk_wanted_bytes);
	worker_process_start(&node->storaged, "storaged", &settings);
	buffer_deinit(&settings);
}

void
replica_start_storaged(struct replica_processes *node)
{
	replica_launch_storaged(node);
	worker_process_await_ready(&node->storaged);
}

void
replica_launch_replicator(
    struct replica_processes *node, const struct replica_settings *settings)
{
	struct buffer text = {0};

	settings_add(&text, DERIVED_SINK, "%s", node->sink);
	settings_add(&text, DERIVED_STORAGED_SOCKET, "%s", node->storaged_path);
	settings_add(&text, CONFIG_DATA_DIR, "%s", node->folders.data);
	settings_add(&text, CONFIG_RUNTIME_DIR, "%s", node->folders.runtime);
	settings_add(&text, CONFIG_NODE_ID, "%s", node->name);
	settings_add(&text, CONFIG_REPLICATION_ADDR, "%s", node->address);
	settings_add(&text, CONFIG_PEERS, "%s", node->peers);
	settings_add(&text, CONFIG_QUORUM_SIZE, "%u", settings->quorum_size);
	settings_add(&text, CONFIG_ELECTION_TIMEOUT, "1000");
	settings_add(&text, CONFIG_HEARTBEAT, "50");
	settings_add(&text, CONFIG_JOURNAL_SEGMENT_SIZE, "%u",
	    settings->log_bytes == 0 ? 1048576 : 16384);
	if (settings->log_bytes != 0) {
		settings_add(
		    &text, DERIVED_LOG_BYTES_MIN, "%u", settings->log_bytes);
		settings_add(
		    &text, DERIVED_LOG_BYTES_MAX, "%u", settings->log_bytes);
	}
	if (settings->shipping_bytes_per_s != 0)
		settings_add(&text, DERIVED_SHIPPING_BYTES_PER_S, "%u",
		    settings->shipping_bytes_per_s);
	settings_add(
	    &text, CONFIG_WRITE_TIMEOUT, "%u", settings->write_timeout_ms);
	settings_add(&text, CONFIG_AUDIT_RATE, "%u", 8 << 20);
	settings_add(&text, CONFIG_AUDIT_INTERVAL, "%u", 200);
	settings_add(&text, CONFIG_TLS_REQUIRED, "yes");
	settings_add(&text, DERIVED_SEGMENTS, "0");
	worker_process_start(&node->replicator, "replicator", &text);
	buffer_deinit(&text);
}

void
replica_start_replicator(
    struct replica_processes *node, const struct replica_settings *settings)
{
	replica_launch_replicator(node, settings);
	worker_process_await_ready(&node->replicator);
}

void
replica_start_frontend(
    struct replica_processes *node, const char *consistency, unsigned wait_ms)
{
	struct buffer text = {0};

	settings_add(&text, DERIVED_ROLE, "tcp");
	settings_add(&text, DERIVED_SINK, "%s", node->sink);
	settings_add(&text, CONFIG_DATA_DIR, "%s", node->folders.data);
	settings_add(&text, CONFIG_RUNTIME_DIR, "%s", node->folders.runtime);
	settings_add(&text, CONFIG_NODE_ID, "%s", node->name);
	settings_add(
	    &text, DERIVED_STORE_ID, "07000000000000000000000000000000");
	settings_add(&text, DERIVED_LISTEN_FD, "%d", WORKER_LISTENER_FD);
	settings_add(&text, CONFIG_ACCESS, "local");
	settings_add(&text, CONFIG_CONNECTIONS_MAX, "100");
	settings_add(&text, CONFIG_TCP_IDLE_TIMEOUT, "0");
	settings_add(&text, CONFIG_REQUEST_TIMEOUT, "30000");
	settings_add(&text, CONFIG_CACHE_SIZE, "1000000");
	settings_add(&text, CONFIG_KEY_SIZE_MAX, "1000");
	settings_add(&text, CONFIG_VALUE_SIZE_MAX, "1000000");
	settings_add(&text, CONFIG_BATCH_SIZE_MAX, "1000000");
	settings_add(&text, CONFIG_PARK_SIZE_MAX, "1000000");
	settings_add(&text, CONFIG_PARK_TIMEOUT, "%u", wait_ms);
	settings_add(&text, DERIVED_REPLICATED, "1");
	settings_add(&text, CONFIG_JOURNAL_SYNC, "always");
	settings_add(&text, CONFIG_READ_CONSISTENCY, "%s", consistency);
	settings_add(&text, CONFIG_DATABASES, "1");
	settings_add(&text, DERIVED_SEGMENTS, "0");
	settings_add(&text, CONFIG_SCRIPT_WORKERS, "0");
	settings_add(&text, DERIVED_SCRIPT_PROCESSES, "0");
	settings_add(&text, CONFIG_CROSS_SLOT, "allow");
	settings_add(&text, CONFIG_TCP_NUMBER_FORMAT, "shortest");
	settings_add(&text, CONFIG_CLIENT_MEMORY, "1000000");
	settings_add(&text, DERIVED_PASSWORD_HASHES, "1");
	settings_add(&text, DERIVED_PASSWORD_BYTES_MAX, "67108864");
	settings_add(&text, DERIVED_PASSWORD_COST, "standard");
	node->frontend.listener = node->listener;
	worker_process_start(&node->frontend, "frontend", &text);
	worker_process_await_ready(&node->frontend);
	buffer_deinit(&text);
}

/* A socket at a port of a host that is of this process and node alone. */
static int
take_address(unsigned number, char text[32])
{
	struct sockaddr_in address = {.sin_family = AF_INET};
	socklen_t size = sizeof(address);
	uint32_t host = 0x7f000000 | ((uint32_t)getpid() & 0xffff) << 8;
	char name[INET_ADDRSTRLEN];
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	CU_ASSERT_TRUE_FATAL(fd >= 0);
	address.sin_addr.s_addr = htonl(host | (number + 1));
	CU_ASSERT_EQUAL_FATAL(
	    bind(fd, (struct sockaddr *)&address, sizeof(address)), 0);
	CU_ASSERT_EQUAL_FATAL(
	    getsockname(fd, (struct sockaddr *)&address, &size), 0);
	inet_ntop(AF_INET, &address.sin_addr, name, sizeof(name));
	snprintf(text, 32, "%s:%u", name, ntohs(address.sin_port));
	return fd;
}

void
replica_processes_init(struct replica_processes *node, unsigned number)
{
	*node = (struct replica_processes){.name = {(char)('a' + number)}};
	store_folders_init(&node->folders);
	node->listener = take_address(number, node->door);
	CU_ASSERT_EQUAL_FATAL(listen(node->listener, 100), 0);
	/* Free again for the replicator, which opens it itself. */
	close(take_address(number, node->address));
	path_join(
	    node->storaged_path, node->folders.runtime, "storaged-0.sock");
	path_join(node->sink, node->folders.runtime, "sink-0.sock");
	replica_start_storaged(node);
}

void
replica_introduce(struct replica_processes *node,
    const struct replica_processes *one, const struct replica_processes *two)
{
	snprintf(node->peers, sizeof(node->peers), "%s=%s,%s=%s", one->name,
	    one->address, two->name, two->address);
}

void
replica_processes_deinit(struct replica_processes *node)
{
	worker_process_stop(&node->frontend);
	worker_process_stop(&node->replicator);
	worker_process_stop(&node->storaged);
	close(node->listener);
	store_folders_deinit(&node->folders);
}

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
	settings_add(&settings, "disk_soft_bytes", "%llu",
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

	settings_add(&text, "sink", "%s", node->sink);
	settings_add(&text, "storaged", "%s", node->storaged_path);
	settings_add(&text, "data_dir", "%s", node->folders.data);
	settings_add(&text, "runtime_dir", "%s", node->folders.runtime);
	settings_add(&text, "node_id", "%s", node->name);
	settings_add(&text, "replication_addr", "%s", node->address);
	settings_add(&text, "peers", "%s", node->peers);
	settings_add(&text, "quorum_size", "%u", settings->quorum_size);
	settings_add(&text, "election_timeout_ms", "1000");
	settings_add(&text, "leader_heartbeat_ms", "50");
	settings_add(&text, "journal_segment_bytes", "%u",
	    settings->log_bytes == 0 ? 1048576 : 16384);
	if (settings->log_bytes != 0) {
		settings_add(&text, "log_bytes_min", "%u", settings->log_bytes);
		settings_add(&text, "log_bytes_max", "%u", settings->log_bytes);
	}
	if (settings->shipping_bytes_per_s != 0)
		settings_add(&text, "shipping_bytes_per_s", "%u",
		    settings->shipping_bytes_per_s);
	settings_add(
	    &text, "write_timeout_ms", "%u", settings->write_timeout_ms);
	settings_add(&text, "audit_bytes_per_s", "%u", 8 << 20);
	settings_add(&text, "audit_interval_ms", "%u", 200);
	settings_add(&text, "tls_certificate", "%s", "");
	settings_add(&text, "tls_key", "%s", "");
	settings_add(&text, "tls_authority", "%s", "");
	settings_add(&text, "tls_required", "yes");
	settings_add(&text, "segments", "0");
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

	settings_add(&text, "role", "tcp");
	settings_add(&text, "sink", "%s", node->sink);
	settings_add(&text, "data_dir", "%s", node->folders.data);
	settings_add(&text, "runtime_dir", "%s", node->folders.runtime);
	settings_add(&text, "node_id", "%s", node->name);
	settings_add(&text, "store_id", "07000000000000000000000000000000");
	settings_add(&text, "listen_fd", "%d", WORKER_LISTENER_FD);
	settings_add(&text, "access", "local");
	settings_add(&text, "connections_max", "100");
	settings_add(&text, "idle_timeout_ms", "0");
	settings_add(&text, "request_timeout_ms", "30000");
	settings_add(&text, "cache_bytes", "1000000");
	settings_add(&text, "key_bytes_max", "1000");
	settings_add(&text, "value_bytes_max", "1000000");
	settings_add(&text, "batch_bytes_max", "1000000");
	settings_add(&text, "park_bytes_max", "1000000");
	settings_add(&text, "park_timeout_ms", "%u", wait_ms);
	settings_add(&text, "read_consistency", "%s", consistency);
	settings_add(&text, "databases", "1");
	settings_add(&text, "segments", "0");
	settings_add(&text, "scripts", "0");
	settings_add(&text, "script_workers", "0");
	settings_add(&text, "cross_slot", "allow");
	settings_add(&text, "number_format", "shortest");
	settings_add(&text, "client_memory_bytes", "1000000");
	settings_add(&text, "password_hashes", "1");
	settings_add(&text, "password_bytes_max", "67108864");
	settings_add(&text, "password_cost", "standard");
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

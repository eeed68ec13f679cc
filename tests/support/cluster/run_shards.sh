#!/bin/sh
# make run-shards: three shards of one node each on this host, in ./data-shards.
# Ctrl-C stops them, and the data stays.
set -eu
directory=data-shards
servers=

start() {
	# In its own session, so that Ctrl-C does not reach it twice.
	KVSTORE_SHARDS_ENABLED=yes setsid ./bin/server \
	    -data-dir "$directory/shard$1" -node-id "node$1" \
	    -http-addr "127.0.0.1:$((8079 + $1))" \
	    -tcp-addr "127.0.0.1:$((9089 + $1))" \
	    -tcp-cluster-addr "127.0.0.1:$((6999 + $1))" \
	    -metrics-addr "127.0.0.1:$((2111 + $1))" \
	    >>"$directory/shard$1.log" 2>&1 &
	servers="$servers $!"
}

stop_all() {
	trap - EXIT
	for server in $servers; do
		kill "$server" 2>/dev/null || true
	done
	wait
	exit "${1:-0}"
}

# Asks by data directory, because another store may be listening at the ports.
# The exit code of status is 2 until the shards are initialized.
wait_until_ready() {
	until ./bin/kvctl status --data-dir "$directory/shard$1" 2>/dev/null |
		grep -q '^node .*, ready for '; do
		if ! kill -0 "$2" 2>/dev/null; then
			echo "Shard $1 has exited; the end of $directory/shard$1.log:" >&2
			tail -n 5 "$directory/shard$1.log" >&2
			stop_all 69
		fi
		sleep 0.1
	done
}

mkdir -p "$directory"
trap 'stop_all 1' EXIT
trap stop_all HUP INT TERM
for shard in 1 2 3; do
	start "$shard"
	wait_until_ready "$shard" "$!"
done
./bin/kvctl --endpoint 127.0.0.1:9090 shard init 127.0.0.1:9091 127.0.0.1:9092
cat <<END

           Redis Cluster   HTTP   kvctl   status   log
  shard 1  7000            8080   9090    2112     $directory/shard1.log
  shard 2  7001            8081   9091    2113     $directory/shard2.log
  shard 3  7002            8082   9092    2114     $directory/shard3.log

Any shard redirects a client to the one that has its key:
  redis-cli -c -p 7000 set greeting hello
  curl -sL localhost:8081/greeting
  ./bin/kvctl get greeting
  ./bin/kvctl shard status
The status page is http://localhost:2112.
The guide is docs/shards/shards.md.
Ctrl-C stops all three. The data stays in $directory.
END
wait

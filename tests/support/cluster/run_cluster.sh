#!/bin/sh
# make run-cluster: three nodes on this host, in ./data-cluster, for playing;
# shows first what a leader's death does. Ctrl-C ends them; the data stays.
# From a port of the first node the others' follow: 8080, 8081, 8082.
set -eu
folder=data-cluster

peers_of() {
	list=
	for other in 1 2 3; do
		[ "$other" = "$1" ] ||
			list=$list,node$other=127.0.0.1:$((10000 + other))
	done
	echo "${list#,}"
}

start() {
	# Of its own, so that Ctrl-C does not reach it twice.
	setsid ./bin/server -data-dir "$folder/node$1" -node-id "node$1" \
	    -replication-addr "127.0.0.1:$((10000 + $1))" \
	    -peers "$(peers_of "$1")" -http-addr ":$((8079 + $1))" \
	    -tcp-addr ":$((9089 + $1))" -metrics-addr ":$((2111 + $1))" \
	    >>"$folder/node$1.log" 2>&1 &
	eval "server$1=$!"
}

stop_all() {
	trap - EXIT
	for node in 1 2 3; do
		eval "kill \$server$node" 2>/dev/null || true
	done
	wait
	exit "${1:-0}"
}

leader() {
	for node in 1 2 3; do
		if curl -s "localhost:$((2111 + node))/metrics" |
		    grep -q '^kvstore_replication_role{role="leader"} 1'; then
			echo "$node"
			return
		fi
	done
}

# $1: node, $2: what is wrong
fail() {
	echo "$2; the end of $folder/node$1.log:" >&2
	tail -n 5 "$folder/node$1.log" >&2
	stop_all 69
}

# Waits for a leader, other than a node that was one and was killed.
await_leader() {
	for _ in $(seq 300); do
		for node in 1 2 3; do
			eval "pid=\$server$node"
			[ "$node" = "${1:-}" ] || kill -0 "$pid" 2>/dev/null ||
				fail "$node" "node$node has ended"
		done
		led=$(leader)
		if [ -n "$led" ] && [ "$led" != "${1:-}" ]; then
			return
		fi
		sleep 0.1
	done
	fail 1 "No leader after 30 s"
}

put() {
	curl -s -X PUT "localhost:$((8079 + $1))/$2" -d "{\"value\":\"$3\"}" \
	    -o /dev/null -w 'answered %{http_code} after %{time_total} s\n'
}

mkdir -p "$folder"
trap 'stop_all 1' EXIT
trap stop_all HUP INT TERM
for node in 1 2 3; do
	start "$node"
done
await_leader
first=$led
other=$((first % 3 + 1))
echo "Three nodes run; node$first leads. A write through node$other:"
put "$other" demo before
echo "Now node$first is killed. The next write, through node$other:"
eval "kill -9 \$server$first"
put "$other" demo after
await_leader "$first"
echo "node$led leads now. node$first is started again, and has missed nothing:"
start "$first"
for _ in $(seq 100); do
	value=$(curl -s "localhost:$((8079 + first))/demo" || true)
	case $value in *after*) break ;; esac
	sleep 0.1
done
echo "node$first says: $value"
cat <<END

         HTTP   Redis, kvctl   metrics   log
  node1  8080   9090           2112      $folder/node1.log
  node2  8081   9091           2113      $folder/node2.log
  node3  8082   9092           2114      $folder/node3.log

Write to one, read from another, kill any:
  curl -X PUT localhost:8080/user123 -d '{"value": "hello"}'
  curl localhost:8082/user123
  redis-cli -p 9091 get user123
  ./bin/kvctl cluster status --data-dir $folder/node1
  kill -9 $server1     # node1's server; its workers end with it
Ctrl-C ends all three.
END
wait

#!/bin/sh
# Runs the container's command. Options or a configuration file alone are for
# the server.
set -euf
case ${1:--} in
-* | *.conf) set -- redis-server "$@" ;;
esac
case ${1##*/} in
redis-server | valkey-server)
	# shellcheck disable=SC2086 # each variable holds several arguments
	exec "$@" ${REDIS_ARGS:-} ${VALKEY_EXTRA_FLAGS:-}
	;;
esac
exec "$@"

#!/bin/sh
# Runs the container's command. Options or a configuration file alone are for
# the server, and so are the arguments of Bitnami's script.
set -euf
case ${1:--} in
-* | *.conf) set -- redis-server "$@" ;;
/opt/bitnami/scripts/*/run.sh | /run.sh)
	shift
	set -- redis-server "$@"
	;;
esac
case ${1##*/} in
redis-server | valkey-server)
	# shellcheck disable=SC2086 # the variable holds several arguments
	exec "$@" ${REDIS_ARGS:-}
	;;
esac
exec "$@"

#!/bin/sh
# Prints, on one line, the C tests that start threads themselves or through the
# in-memory server. The soak test covers the threads of whole nodes.
grep -rlE --include='test_*.c' 'pthread_create|executor_start|memory_server' \
    tests/unit tests/model tests/component | paste -sd ' '

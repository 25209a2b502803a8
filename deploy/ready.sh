#!/usr/bin/env bash
# Container health check: exits with 0 if /health/ready returns 200 (working or on standby). Requires only bash.
set -eu
exec 3<>"/dev/tcp/127.0.0.1/${1:-9464}"
printf 'GET /health/ready HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' >&3
read -r -t 3 _ status _ <&3
[ "$status" = 200 ]

# Installs and runs a private podman, until the calling script exits. Its programs and images stay in `cache`.
# Its containers run in a network namespace without a way out, so the machine's ports and firewall are not touched.
#
# shellcheck shell=bash

cache=${XDG_CACHE_HOME:-$HOME/.cache}/tailrace-containers
# Debian 12's Compose is too old for the Compose file, so both come from conda-forge.
podman_packages=(podman=5 docker-compose=5)
# Runs a command in the network namespace of the containers, or in an empty one while there is none.
in_network=(unshare --net)

start_private_podman() {
    if ! can_run_private_podman; then
        cannot_run 'the containers' 'found no Docker or podman with Compose and a registry, and a private podman needs Linux, root and micromamba'
    fi
    [ -x /usr/lib/podman/aardvark-dns ] || cannot_run 'the containers' "podman's helpers are missing; .ci/run containers installs them"
    mkdir -p "$cache"/{bin,networks,tmp}
    exec 9>"$cache/lock"
    flock --nonblock 9 || { echo "Waiting for another run that uses $cache." && flock 9; }
    install_podman
    configure_podman
    trap stop_podman EXIT
    trap 'exit 143' INT TERM
    remove_leftovers
    start_service
    configure_testcontainers
}

install_podman() {
    if [ "$(cat "$cache/tools/installed" 2>/dev/null)" != "${podman_packages[*]}" ]; then
        rm -rf "$cache/tools"
        micromamba create -y -q -p "$cache/tools" -c conda-forge "${podman_packages[@]}"
        echo "${podman_packages[*]}" >"$cache/tools/installed"
    fi
    # Podman keeps a build's cache mounts in TMPDIR. Other programs must not get that directory or conda's PATH.
    # shellcheck disable=SC2016  # the written script expands these
    printf '#!/bin/bash\nTMPDIR=%q PATH=%q:$PATH exec podman "$@"\n' "$cache/tmp" "$cache/tools/bin" >"$cache/bin/podman"
    chmod +x "$cache/bin/podman"
    PATH=$cache/bin:$PATH
}

# These settings need neither systemd nor the right to raise a limit.
configure_podman() {
    export CONTAINERS_CONF=$cache/containers.conf CONTAINERS_STORAGE_CONF=$cache/storage.conf
    export CONTAINERS_REGISTRIES_CONF=$cache/registries.conf PODMAN_IGNORE_CGROUPSV1_WARNING=1
    # State that must not survive a reboot.
    state=/run/tailrace-containers-$(cksum <<<"$cache" | cut -d ' ' -f 1)
    cat >"$CONTAINERS_CONF" <<END
[containers]
default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=$(process_limit):$(process_limit)"]
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
compose_providers = ["$cache/tools/bin/docker-compose"]
compose_warning_logs = false
events_logger = "file"
# By default, each exec leaves a process behind for five minutes.
exit_command_delay = 20
helper_binaries_dir = ["$cache/tools/lib/podman", "/usr/lib/podman"]
lock_type = "file"
runtime = "$cache/tools/bin/runc"
tmp_dir = "$state/engine"
[network]
network_backend = "netavark"
network_config_dir = "$cache/networks"
END
    cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "overlay"
graphroot = "$cache/storage"
runroot = "$state/storage"
END
    echo 'unqualified-search-registries = ["docker.io"]' >"$CONTAINERS_REGISTRIES_CONF"
}

process_limit() { ulimit -Hu | sed s/unlimited/-1/; }

# Serves Docker's API, for Compose and Testcontainers.
start_service() {
    local socket=$state/podman.sock deadline=$((SECONDS + 300))
    export DOCKER_HOST=unix://$socket
    rm -f "$socket"
    # In a session of its own, the service outlasts a Ctrl-C until its containers are removed. It never outlasts this script.
    setsid unshare --net setpriv --pdeathsig TERM \
        podman system service --time 0 "$DOCKER_HOST" </dev/null >"$cache/service.log" 2>&1 9>&- &
    service=$!
    until [ -S "$socket" ]; do
        if ! kill -0 $service 2>/dev/null || [ $SECONDS -gt $deadline ]; then
            echo "Podman did not start: $(tail "$cache/service.log")" >&2
            exit 1
        fi
        sleep 0.1
    done
    # Opened now, because podman's main thread can later remain in a namespace that it creates for a container.
    exec 8<"/proc/$service/ns/net"
    in_network=(nsenter "--net=/proc/$$/fd/8")
    "${in_network[@]}" ip link set lo up
}

# Podman leaves health checks to systemd's timers, which a build machine may lack.
start_health_checks() {
    while sleep 5 && kill -0 $$; do
        podman ps --quiet --filter health=starting --filter health=unhealthy | xargs -r -n 1 podman healthcheck run || true
    done >/dev/null 2>&1 9>&- &
    health_checks=$!
}

# Published ports exist only in the namespace. CONTAINER_JAVA starts a test's JVM there, while Maven can still download.
configure_testcontainers() {
    export CONTAINER_JAVA=$cache/jvm/bin/java
    mkdir -p "${CONTAINER_JAVA%/*}"
    printf '#!/bin/bash\nexec %s %q "$@"\n' "${in_network[*]}" "${JAVA_HOME:+$JAVA_HOME/bin/}java" >"$CONTAINER_JAVA"
    chmod +x "$CONTAINER_JAVA"
    # Ryuk and the checks would pull images. stop_podman does Ryuk's work.
    export TESTCONTAINERS_RYUK_DISABLED=true TESTCONTAINERS_CHECKS_DISABLE=true TESTCONTAINERS_HOST_OVERRIDE=127.0.0.1
}

# Keeps the layers of recent builds, so that a repeated check does not compile again.
remove_leftovers() {
    "${in_network[@]}" podman rm --all --force --time 0
    "${in_network[@]}" podman network prune --force
    podman volume prune --force
    podman image prune --force --filter until=2h
} >/dev/null

stop_podman() {
    set +e
    remove_leftovers
    kill ${health_checks:+"$health_checks"} ${service:+"$service"} 2>/dev/null
    wait
}

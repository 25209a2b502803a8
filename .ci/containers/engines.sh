# Finds the machine's container engine, and gets the published base images. The argument of a function is an engine.
#
# shellcheck shell=bash

# Prints docker or podman, if it runs, has Compose, and has or can pull the base images.
machine_engine() {
    local engine
    # Stand-ins have the published names, so they must never get into the machine's storage.
    [ "${BASE_IMAGES:-}" != stand-ins ] || return 1
    for engine in docker podman; do
        { $engine compose version && $engine info; } >/dev/null 2>&1 || continue
        if has_base_images $engine || should_pull $engine; then
            echo $engine && return
        fi
    done
    return 1
}

can_run_private_podman() { [ "$(uname)" = Linux ] && [ "$(id -u)" -eq 0 ] && command -v micromamba >/dev/null; }

# Prints the full names of the images that the Dockerfile and the Compose file need.
base_images() {
    sed -nE 's/^(FROM( --[^ ]+)?| *image:) ([^ ]+).*/\3/p' Dockerfile docker-compose.yml |
        sed -E '/^tailrace:/d; s|^[^/]+$|library/&|; s|^|docker.io/|'
}

has_base_images() { base_images | xargs "$1" image inspect >/dev/null 2>&1; }

# Tries an unrelated image, so that a misspelt base image fails the check and does not get a stand-in.
should_pull() {
    local limit=()
    ! command -v timeout >/dev/null || limit=(timeout 30)
    case ${BASE_IMAGES:-} in
        published) true ;;
        stand-ins) false ;;
        *) "${limit[@]}" "$1" pull docker.io/library/hello-world >/dev/null 2>&1 ;;
    esac
}

pull_base_images() { has_base_images "$1" || base_images | xargs -n 1 "$1" pull --quiet; }

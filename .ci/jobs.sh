# Selects the steps of .ci/run, and runs their commands in the foreground or the background. The caller sets:
#
#   steps   one line for each step: its name, and what it does
#
# shellcheck shell=bash disable=SC2154  # the caller sets this variable

declare -A selected=() running=()

# Takes the arguments of .ci/run. Exits after --list, --help or an unknown name.
select_steps() {
    local name usage='Usage: .ci/run [--list | STEP...]   Runs the named steps, by default all.'
    case ${1:-} in
        --list) echo "$steps" && exit 0 ;;
        -h | --help) printf '%s\n\n%s\n' "$usage" "$steps" && exit 0 ;;
    esac
    while read -r name _; do
        if [ $# -eq 0 ]; then selected[$name]=true; else selected[$name]=false; fi
    done <<<"$steps"
    for name in "$@"; do
        require_step "$name"
        selected[$name]=true
    done
}

require_step() {
    if [ -z "$1" ] || [ -z "${selected[$1]:-}" ]; then
        printf "There is no step '%s'. Choose from:\n%s\n" "$1" "$steps" >&2
        exit 2
    fi
}

# Succeeds if one of the named steps is selected. A misspelt name ends the run, so that it cannot skip a check.
wanted() {
    local name
    for name in "$@"; do
        require_step "$name"
        if [ "${selected[$name]}" = true ]; then return 0; fi
    done
    return 1
}

# Runs a command if its step is selected. Arguments: the step and the command.
step() {
    wanted "$1" || return 0
    echo "== $1: ${*:2} (at $SECONDS s)"
    "${@:2}"
}

# As `step`, but in the background, in a process group of its own. A step has at most one such command.
start() {
    wanted "$1" || return 0
    echo "== $1: ${*:2}, in the background (at $SECONDS s)"
    set -m
    "${@:2}" </dev/null >"$work/$1.log" 2>&1 &
    running[$1]=$!
    set +m
}

# Waits for the background command of a step, prints its output, and fails if the command failed.
finish() {
    wanted "$1" || return 0
    local code=0
    wait "${running[$1]}" || code=$?
    unset "running[$1]"
    echo "== $1, in the background: exit code $code (at $SECONDS s)"
    cat "$work/$1.log"
    return $code
}

stop_background() {
    local name
    for name in "${!running[@]}"; do
        kill -- "-${running[$name]}" 2>/dev/null || true
        wait "${running[$name]}" || true
        echo "== $name, stopped early"
        tail -n 5 "$work/$name.log"
    done
}

# Prints the tests that failed in this run. Maven names them before its summary, far from the end of the output.
report_failed_tests() {
    local report
    find . -name node_modules -prune -o -path '*/surefire-reports/*.txt' ! -name '*-output.txt' -newer "$work/started" -print |
        while read -r report; do
            grep -A 8 -E '<<< (FAILURE|ERROR)!$' "$report" || continue
            # A server that ends itself gives its reason only in the log.
            grep -s -m 3 -A 1 ' ERROR ' "${report%.txt}-output.txt" | cut -c 1-400 || true
        done || true
}

# Sets `work` to a temporary directory. On exit, the background commands are stopped, failed tests are named, and the
# directory is deleted.
create_work_directory() {
    work=$(mktemp -d)
    touch "$work/started"
    trap 'stop_background; report_failed_tests; rm -rf "$work"' EXIT
}

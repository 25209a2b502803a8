# Runs the commands of the steps of .ci/run, and decides each step's result. The first failure ends the run.
# The caller sets:
#
#   reports   for each step that runs tests, the directories below which it writes their TEST-*.xml
#
# A step has these files in the directory `work`: NAME.started, .seconds, .log, .notes and .tests.
#
# shellcheck shell=bash disable=SC2154  # the caller sets this variable

ci=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=.ci/outcome.sh
. "$ci/outcome.sh"
# shellcheck source=.ci/selection.sh
. "$ci/selection.sh"
# shellcheck source=.ci/summary.sh
. "$ci/summary.sh"

declare -A running=()

# Takes the arguments of .ci/run. From here on, every exit prints the summary.
begin_run() {
    local name
    select_steps "$@"
    work=$(mktemp -d)
    touch "$work/started"
    for name in "${step_names[@]}"; do touch "$work/$name".{notes,tests}; done
    trap 'end_run $?' EXIT
    trap 'exit 130' INT
    trap 'exit 143' TERM
}

end_run() {
    local code=$1
    set +e
    stop_background
    print_failed_tests
    print_summary "$code" || [ "$code" -ne 0 ] || code=1
    rm -rf "$work"
    exit "$code"
}

# Runs a step's check, if the step is selected. Arguments: the step and the command.
step() {
    is_due "$1" || return 0
    echo "== $1: ${*:2} (at $SECONDS s)"
    result[$1]=stopped
    execute "$@"
    conclude "$1" "$exit_code"
}

# As `step`, but in the background until `finish`.
start() {
    is_due "$1" || return 0
    prepare "$@"
    result[$1]=stopped
}

# As `start`, for a command that a step needs first. It can fail or skip the step, but not pass it.
# A step has one background command at a time, in a process group of its own.
prepare() {
    is_due "$1" || return 0
    echo "== $1: ${*:2}, in the background (at $SECONDS s)"
    set -m
    (
        # Waits for the command to clean up after a stop.
        trap : TERM
        execute "$@"
        exit "$exit_code"
    ) </dev/null >"$work/$1.log" 2>&1 &
    running[$1]=$!
    set +m
}

# Waits for the background command of a step, and prints its output.
finish() {
    wanted "$1" && [ -n "${running[$1]:-}" ] || return 0
    local code=0
    wait "${running[$1]}" || code=$?
    unset "running[$1]"
    echo "== $1, in the background: exit code $code (at $SECONDS s)"
    cat "$work/$1.log"
    if [ "${result[$1]}" = stopped ] || [ $code -ne 0 ]; then conclude "$1" $code; fi
}

is_due() { wanted "$1" && [ "${result[$1]}" != skipped ]; }

# Sets exit_code. `command || exit_code=$?` would let a function go on after an error.
execute() {
    local began=$SECONDS
    touch "$work/$1.started"
    set +e
    (
        set -e
        trap 'exit 143' TERM
        STEP_NOTES=$work/$1.notes "${@:2}"
    )
    exit_code=$?
    set -e
    echo $((SECONDS - began)) >"$work/$1.seconds"
}

# Arguments: the step and its command's exit code.
conclude() {
    collect_tests "$1"
    if [ "$2" -ne 0 ] && [ "$2" -ne "$skipped_code" ]; then
        fail_step "$1" "Exit code $2."
    elif [ "$(count_tests "$1" failed)" -gt 0 ]; then
        fail_step "$1" 'A test failed.'
    elif [ "$2" -eq "$skipped_code" ]; then
        [ "${CI:-}" != true ] || fail_step "$1" "With CI=true, a step must run. To leave it out: --without $1"
        result[$1]=skipped
    elif [ "${CI:-}" = true ] && [ "$(count_tests "$1" skipped)" -gt 0 ]; then
        fail_step "$1" 'With CI=true, a test must run. To let it be skipped: --without SomeTest#method'
    elif [ -n "${reports[$1]:-}" ] && [ "$(count_tests "$1" passed)" -eq 0 ]; then
        fail_step "$1" 'No test ran.'
    else
        result[$1]=passed
    fi
}

fail_step() {
    result[$1]=failed
    echo "$2" >>"$work/$1.notes"
    exit 1
}

# Reads the reports as soon as their step ends, because a later step may overwrite them.
collect_tests() {
    local directories outcome test reason
    read -ra directories <<<"${reports[$1]:-}"
    [ ${#directories[@]} -gt 0 ] || return 0
    find "${directories[@]}" -name node_modules -prune -o -name 'TEST-*.xml' -newer "$work/$1.started" -print | sort |
        java -XX:TieredStopAtLevel=1 "$ci/ListTests.java" >"$work/listed" || fail_step "$1" 'A test report is unreadable.'
    while IFS=$'\t' read -r outcome test reason; do
        if [ "$outcome" = skipped ] && test_is_left_out "$test"; then outcome='left out'; fi
        printf '%s\t%s\t%s\n' "$outcome" "$test" "$reason"
    done <"$work/listed" >"$work/$1.tests"
}

stop_background() {
    local name
    for name in "${!running[@]}"; do
        kill -- "-${running[$name]}" 2>/dev/null
        wait "${running[$name]}"
        echo "== $name, stopped early"
        tail -n 5 "$work/$name.log"
    done
}

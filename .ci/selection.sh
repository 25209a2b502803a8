# Reads the arguments of .ci/run: which steps run, and which tests may be skipped. The caller sets:
#
#   steps            one line for each step: its name, and what it does
#   left_out_tests   the tests that may always be skipped, each as Class or Class#method
#
# shellcheck shell=bash disable=SC2154  # the caller sets these variables

usage="\
Usage: .ci/run [--list] [STEP...] [--without NAME]...
Runs the named steps, by default all. With CI=true, a skipped step or test fails the run.
--without leaves out a step, or lets a test be skipped. Name a test as SomeTest or SomeTest#method."

step_names=()
# For each step: left out, not reached, stopped, skipped, failed or passed.
declare -A result=()

# Exits after --list, --help or an unknown name.
select_steps() {
    local name named=() without=()
    while read -r name _; do
        step_names+=("$name")
        result[$name]='left out'
    done <<<"$steps"
    while [ $# -gt 0 ]; do
        case $1 in
            --list) echo "$steps" && exit 0 ;;
            -h | --help) printf '%s\n\n%s\n' "$usage" "$steps" && exit 0 ;;
            --without)
                shift
                case ${1:-} in
                    *Test | *'#'*) left_out_tests+=("$1") ;;
                    *) require_step "${1:-}" && without+=("$1") ;;
                esac
                ;;
            *) require_step "$1" && named+=("$1") ;;
        esac
        shift
    done
    [ ${#named[@]} -gt 0 ] || named=("${step_names[@]}")
    for name in "${named[@]}"; do result[$name]='not reached'; done
    for name in "${without[@]}"; do result[$name]='left out'; done
}

require_step() {
    if [ -z "$1" ] || [ -z "${result[$1]:-}" ]; then
        printf "There is no step '%s'. Choose from:\n%s\n" "$1" "$steps" >&2
        exit 2
    fi
}

# Succeeds if one of the named steps is selected. A misspelt name ends the run, so that it cannot skip a check.
wanted() {
    local name
    for name in "$@"; do
        require_step "$name"
        if [ "${result[$name]}" != 'left out' ]; then return 0; fi
    done
    return 1
}

# Takes a test as Class#method.
test_is_left_out() {
    local name
    for name in "${left_out_tests[@]}"; do
        if [[ $1 == "$name" || $1 == "$name"[\#\$\(]* ]]; then return 0; fi
    done
    return 1
}

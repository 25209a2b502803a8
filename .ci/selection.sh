# Reads the arguments of .ci/run: which steps run, and which tests may be skipped. The caller sets:
#
#   merge_steps      one line for each step that runs by default: its name, and what it does
#   release_steps    the same for the steps that `release` adds
#   left_out_tests   the tests that may always be skipped, each as Class or Class#method
#
# For --module, the caller also defines the functions steps_of_module and tests_of_module.
#
# shellcheck shell=bash disable=SC2154  # the caller sets these variables

usage="\
Usage: .ci/run [release] [STEP...] [--module FOLDER] [--without NAME]... [--list]
Runs the checks for a merge. With CI=true, a skipped step or test fails the run.

  release          Runs all steps, which takes hours.
  STEP...          Runs only these steps.
  --module FOLDER  Runs the checks of all tiers that concern one module, such as cdc-engine.
  --without NAME   Leaves out a step, or lets a test be skipped. Name a test as SomeTest or SomeTest#method.
  --list           Lists the steps, or the checks of the module, and runs none."

step_names=()
# For each step: next tier, left out, not reached, stopped, skipped, failed or passed.
declare -A result=()
# The folder after --module.
module=
# The options that let tests be skipped, which a continued run needs again.
test_options=

# Exits after --list, --help or an unknown name.
select_steps() {
    local name named=() without=() tier=$merge_steps lists=false
    for name in $(names_of "$merge_steps"); do add_step "$name" 'left out'; done
    for name in $(names_of "$release_steps"); do add_step "$name" 'next tier'; done
    while [ $# -gt 0 ]; do
        case $1 in
            release) tier+=$'\n'$release_steps ;;
            --list) lists=true ;;
            -h | --help) printf '%s\n\n' "$usage" && list_steps && exit 0 ;;
            --module)
                shift
                select_module "${1:-}"
                for name in module $(steps_of_module "$module"); do require_step "$name" && named+=("$name"); done
                ;;
            --without)
                shift
                case ${1:-} in
                    *Test | *'#'*) left_out_tests+=("$1") && test_options+=" --without $1" ;;
                    *) require_step "${1:-}" && without+=("$1") ;;
                esac
                ;;
            *) require_step "$1" && named+=("$1") ;;
        esac
        shift
    done
    if $lists && [ -n "$module" ]; then
        printf 'Steps: %s\n\nThe step module runs all linters, and these tests:\n' "${named[*]}"
        tests_of_module "$module"
        exit 0
    fi
    if $lists; then list_steps && exit 0; fi
    [ ${#named[@]} -gt 0 ] || mapfile -t named < <(names_of "$tier")
    for name in "${named[@]}"; do result[$name]='not reached'; done
    for name in "${without[@]}"; do result[$name]='left out'; done
}

names_of() { cut -d ' ' -f 1 <<<"$1"; }

add_step() {
    step_names+=("$1")
    result[$1]=$2
}

list_steps() { printf '.ci/run runs:\n%s\n\n.ci/run release also runs:\n%s\n' "$merge_steps" "$release_steps"; }

list_modules() { sed -n 's|.*<module>\(.*\)</module>.*|\1|p' pom.xml; }

# Adds the step `module`, which belongs to no tier.
select_module() {
    [ -z "$module" ] || { echo 'Name one module at a time.' >&2 && exit 2; }
    module=${1%/}
    module=${module#./}
    if ! grep -qxF -- "$module" <<<"$(list_modules)"; then
        printf "There is no module '%s'. Choose from:\n%s\n" "$1" "$(list_modules)" >&2
        exit 2
    fi
    add_step module 'left out'
}

require_step() {
    if [ -z "$1" ] || [ -z "${result[$1]:-}" ]; then
        printf "There is no step '%s'.\n\n%s\n" "$1" "$(list_steps)" >&2
        exit 2
    fi
}

# Succeeds if one of the named steps is selected. A misspelt name ends the run, so that it cannot skip a check.
wanted() {
    local name
    for name in "$@"; do
        require_step "$name"
        if [[ ${result[$name]} != 'left out' && ${result[$name]} != 'next tier' ]]; then return 0; fi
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

# Lets a check say what it could not run. Such a check exits with 77, as in Automake, and never with 0.
#
# shellcheck shell=sh

skipped_code=77
has_skipped=false

# Prints a line, which the summary of .ci/run repeats beside the step.
note() {
    echo "$*" >&2
    echo "$*" >>"${STEP_NOTES:-/dev/null}"
}

# Notes a part that cannot run, and goes on. The script must end with exit_if_skipped. Arguments: the part and the reason.
skip() {
    note "Skipped $1: $2."
    has_skipped=true
}

exit_if_skipped() {
    [ "$has_skipped" = false ] || exit "$skipped_code"
}

# As `skip`, but ends the script.
cannot_run() {
    skip "$@"
    exit_if_skipped
}

# Completes eos commands and options, and falls back to local file names.
_eos() { mapfile -t COMPREPLY < <("$1" --complete "${COMP_LINE:0:COMP_POINT}" 2>/dev/null | grep .); }
complete -o default -F _eos eos

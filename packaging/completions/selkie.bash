# Completes commands and flags of selkie for bash, as `selkie help` lists them.
_selkie() {
    local word=${COMP_WORDS[COMP_CWORD]} command=${COMP_WORDS[1]} choices
    if [ "$COMP_CWORD" -eq 1 ]; then
        choices=$(selkie help | sed -n '/^Topics/q; s/^  \([a-z-]*\) .*/\1/p')
    elif [ "$COMP_CWORD" -eq 2 ] && [ "$command" = help ]; then
        choices=$(selkie help | sed -n 's/^  \([a-z-]*\) .*/\1/p')
    elif [ "${word#-}" != "$word" ]; then
        choices=$(selkie help "$command" 2>/dev/null | sed -n 's/^  \(--[a-z-]*\).*/\1/p')
    elif [ "$COMP_CWORD" -eq 2 ] && [[ $command =~ ^(tags|keys|kv|authority|credential)$ ]]; then
        choices=$(selkie help "$command" | sed -n 's/^  \([a-z]*\) .*/\1/p')
    fi
    # shellcheck disable=SC2207 # no choice has spaces
    COMPREPLY=($(compgen -W "$choices" -- "$word"))
}
complete -o default -F _selkie selkie

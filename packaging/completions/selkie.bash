# Completes the arguments of selkie for bash. `selkie --complete WORD...` prints the choices.
#
# Other members choose the names, so a choice is never expanded: no `compgen -W`, and no `eval`.

# Splits a command line into `words`, without their quotes. Sets `quote` to the quote that is open at the end, and
# `redirects` if the line has < or >. COMP_WORDS would keep the quotes, and split "--name=web" and "web:80".
# Sets `kept` to the part of the last word that readline does not replace: up to an open quote, up to the last `=` or
# `:`, or up to just before the last `@`. $2 cannot tell that, because after `sudo` it is the whole word.
_selkie_split() {
    local line=$1 word='' in_word='' before_quote character i
    words=() quote='' redirects='' kept=''
    for ((i = 0; i < ${#line}; i++)); do
        character=${line:i:1}
        case $quote$character in
        [[:space:]])
            [[ $in_word ]] && words+=("$word")
            word='' in_word='' kept=''
            continue
            ;;
        \< | \>) redirects=yes ;;
        \' | \") quote=$character before_quote=$word ;;
        [=:@])
            [[ $COMP_WORDBREAKS == *"$character"* ]] && kept=$word${character#@}
            word+=$character
            ;;
        \'\' | \"\") quote='' ;;
        \\) word+=${line:(++i):1} ;;
        \"\\)
            [[ ${line:i+1:1} == [\"\\\$\`] ]] && character=${line:(++i):1}
            word+=$character
            ;;
        *) word+=$character ;;
        esac
        in_word=yes
    done
    [[ $quote ]] && kept=$before_quote
    words+=("$word")
}

_selkie() {
    local line=${COMP_LINE:0:COMP_POINT} words quote redirects choices choice kept
    COMPREPLY=()
    _selkie_split "$line"
    if [[ $redirects ]] || ! choices=$(command selkie --complete "${words[@]:1}" 2>/dev/null); then
        compopt -o default
        return
    fi

    while IFS=$'\t' read -r choice _; do
        [[ $choice ]] || continue
        [[ $choice == */ ]] && compopt -o nospace
        choice=${choice:${#kept}}
        # Readline adds and removes quotes at the ends of a choice, so inside quotes nothing can be escaped safely.
        case $quote in
        \') [[ $choice == *\'* ]] && continue ;;
        \") [[ $choice == *[\"\\\$\`!]* ]] && continue ;;
        *) [[ $choice ]] && printf -v choice %q "$choice" ;;
        esac
        [[ $choice == \$\'* ]] && continue # the common start of two such choices would leave a quote open
        COMPREPLY+=("$choice")
    done <<<"$choices"
}

complete -F _selkie selkie

# Completes commands and flags of selkie for fish, as `selkie help` lists them.
function __selkie_commands
    selkie help | sed -nE '/^Topics/q; s/^  ([a-z-]+)( \[[A-Z]*\])? +(.*)/\1\t\3/p'
end

function __selkie_topics
    selkie help | sed -nE 's/^  ([a-z-]+) +(.*)/\1\t\2/p'
end

function __selkie_actions
    set -l words (commandline -opc)
    selkie help $words[2] | sed -nE 's/^  ([a-z]+)( [][A-Z=.]+)*  +(.*)/\1\t\3/p'
end

function __selkie_flags
    set -l words (commandline -opc)
    selkie help $words[2] 2>/dev/null | sed -nE 's/^  (--[a-z-]+)( [[A-Z@a-z][^ ]*)?( +(.*))?$/\1\t\4/p'
end

complete -c selkie -n __fish_is_first_arg -f -a '(__selkie_commands)'
complete -c selkie -n '__fish_seen_subcommand_from help' -f -a '(__selkie_topics)'
complete -c selkie -n '__fish_seen_subcommand_from tags keys kv authority credential' -f -a '(__selkie_actions)'
complete -c selkie -n 'not __fish_is_first_arg; and string match -q -- "-*" (commandline -ct)' -f -a '(__selkie_flags)'

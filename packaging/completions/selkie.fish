# Completes the arguments of selkie for fish. `selkie --complete WORD...` prints the choices, and fish quotes them.
function __selkie_complete
    set -l words (commandline -opc)
    set -l token (commandline -ct)
    set -l typed (string unescape -- "$token")
    command selkie --complete $words[2..] "$typed" 2>/dev/null
    # A command without completions of its own gets file names.
    or complete -C "__selkie_files $token"
end

complete -c selkie -f -a '(__selkie_complete)'

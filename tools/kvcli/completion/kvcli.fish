# fish completion of kvcli, which says itself what a line can go on with.
function __kvcli_complete
    set -l words (commandline -opc)
    set -l begun (commandline -ct)
    set -l program kvcli
    string match -q '*/*' -- $words[1]; and set program $words[1]
    set -l found ($program complete -- $words[2..] "$begun" 2>/dev/null)
    if test "$found" = files
        __fish_complete_path "$begun"
    else if set -q found[1]
        printf '%s\n' $found
    end
end
complete -c kvcli -f -a '(__kvcli_complete)'

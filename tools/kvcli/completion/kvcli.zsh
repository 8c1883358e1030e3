#compdef kvcli
# zsh completion of kvcli, which says itself what a line can go on with.
_kvcli() {
  local program=kvcli line
  local -a found known
  [[ $words[1] == */* ]] && program=${~words[1]}
  found=("${(@f)$("$program" complete -- "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)}")
  if [[ $found[1] == files ]]; then
    _files
    return
  fi
  for line in $found; do known+=("${${line%%$'\t'*}//:/\\:}:${line#*$'\t'}"); done
  _describe -t words 'kvcli' known
}
if [[ $funcstack[1] == _kvcli ]]; then _kvcli "$@"; else compdef _kvcli kvcli; fi

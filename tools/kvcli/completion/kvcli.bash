# bash completion of kvcli, which says itself what a line can go on with.
_kvcli() {
  local program=kvcli line=${COMP_LINE:0:COMP_POINT} words=() plain=() found=() word rest kept
  # bash ends words at ':' and '=' too, which keys and addresses have: what follows without a blank is the same word.
  for word in "${COMP_WORDS[@]:0:COMP_CWORD+1}"; do
    rest=${line#"${line%%[![:space:]]*}"}
    if ((${#words[@]})) && [[ $rest == "$line" ]]; then
      words[${#words[@]} - 1]+=${rest:0:${#word}}
    else
      words+=("${rest:0:${#word}}")
    fi
    line=${rest:${#word}}
  done
  for word in "${words[@]:1}"; do
    case $word in
      [\"\']*) word=${word:1} plain+=("${word%[\"\']}") ;;
      *) plain+=("${word//\\/}") ;;
    esac
  done

  [[ ${words[0]} == */* ]] && program=${words[0]/#\~/$HOME}
  mapfile -t found < <("$program" complete -- "${plain[@]}" 2>/dev/null)
  if [[ ${found[0]-} == files ]]; then
    compopt -o default
    return
  fi
  # What bash leaves of the word, it does not want again.
  word=${words[${#words[@]} - 1]}
  kept=${word%"$2"}
  COMPREPLY=()
  for rest in "${found[@]%%$'\t'*}"; do
    [[ $word == [\"\']* ]] || printf -v rest %q "$rest"
    COMPREPLY+=("${rest#"$kept"}")
  done
}
complete -F _kvcli kvcli

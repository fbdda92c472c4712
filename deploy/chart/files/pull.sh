# Keeps a clone of one ref in the current folder: pull.sh URL REF SECONDS HISTORY_MB CHECK_SECONDS
# It pulls every SECONDS, and as soon as a check finds that the ref has moved. A CHECK_SECONDS of 0 turns the checks off.
# This container is the sandbox of git: it has the repository's token and that folder, and nothing else of the pod.
# A symbolic link that could leave the folder is left out, so that a page cannot point at a file of the chat's container.
url=$1 ref=$2 seconds=$3 history_mb=$4 check_seconds=${5:-0}
export GIT_DIR="$PWD/.git" GIT_WORK_TREE="$PWD" GIT_TERMINAL_PROMPT=0 GIT_ALLOW_PROTOCOL=https
trap 'exit 0' TERM

prepare_clone() {
  git config --global safe.directory '*'
  git config --global pack.threads 1
  git config --global pack.windowMemory 64m
  git config --global gc.autoDetach false
  if [ -e /token/token ]; then
    git config --global --replace-all credential.helper '!f() { echo username=x-token-auth; echo "password=`cat /token/token`"; }; f'
  fi
  if [ -d .git ]; then find .git -name '*.lock' -delete; else git init --quiet --initial-branch=pulled; fi
  git config core.symlinks false
  git config remote.origin.url "$url"
}

list_remote_ref() {
  timeout 600 git ls-remote --symref origin "$ref"
}

# Prints the full name of the ref, or nothing for a commit. Git itself would prefer a tag that is named like the branch.
find_full_ref() {
  case $ref in
    HEAD) echo "$listing" | sed -n 's/^ref: \(.*\)\tHEAD$/\1/p' ;;
    refs/*) echo "$ref" ;;
    *) echo "$listing" | cut -f2 | grep -Fx -m1 -e "refs/heads/$ref" -e "refs/tags/$ref" || true ;;
  esac
}

# The refs get the names that they have in any clone, which `network.refs` of a workspace lists.
choose_refs() {
  listing=$(list_remote_ref) || return 1
  full_ref=$(find_full_ref)
  case $full_ref in
    refs/heads/*) branch=${full_ref#refs/heads/} local_ref=refs/remotes/origin/${full_ref#refs/heads/} ;;
    refs/tags/*) branch=pulled local_ref=$full_ref ;;
    *) branch=pulled local_ref=refs/pulled ;;
  esac
  refspec=+${full_ref:-$ref}:$local_ref
}

fetch_newest_commit() {
  if $has_history; then depth=; else depth='--depth=1 --no-tags'; fi
  # shellcheck disable=SC2086
  timeout 600 git fetch --quiet $depth origin "$refspec"
}

# A full volume or container would end the chat's pod, so this fetch is limited in size and memory.
fetch_history() {
  if (ulimit -f $((history_mb * 2048)) && ulimit -d 400000 &&
    exec timeout 1800 git -c fetch.unpackLimit=1 fetch --quiet --depth=2147483647 origin "$refspec"); then
    has_history=true
  else
    rm -f .git/objects/pack/tmp_* .git/shallow.lock
    history_attempts=$((history_attempts - 1))
    echo "cannot fetch the history of $url: if it is larger than $history_mb MB, raise historyMb" >&2
  fi
}

# Accepts `..` only out of a real folder below the top, and never after a link. A chain of such links stays inside too.
is_link_inside() {
  folder=$(dirname "./$1") rest=$2/ is_real_folder=true
  case $rest in /*) return 1 ;; esac
  while [ -n "$rest" ]; do
    step=${rest%%/*} rest=${rest#*/}
    case $step in
      '' | .) ;;
      .git) return 1 ;;
      ..)
        if ! $is_real_folder || [ "$folder" = . ]; then return 1; fi
        folder=${folder%/*}
        ;;
      *)
        folder=$folder/$step
        if [ -L "$folder" ] || [ ! -d "$folder" ]; then is_real_folder=false; fi
        ;;
    esac
  done
}

# Git writes each link as a file that holds its target. No such file may stay, because it would be read as content.
restore_links() {
  git -c core.quotePath=false ls-files --stage | sed -n 's/^120000 [^\t]*\t\([^"]\)/\1/p' | while IFS= read -r link; do
    if [ -f "./$link" ] && [ ! -L "./$link" ] && target=$(cat "./$link") && is_link_inside "$link" "$target"; then
      ln -sfT -- "$target" "./$link"
    fi
  done
  # shellcheck disable=SC2016
  git ls-files --stage -z | tr '\n\0' '\0\n' | sed -n 's/^120000 [^\t]*\t/.\//p' | tr '\n\0' '\0\n' |
    xargs -0 sh -c 'for link; do [ -L "$link" ] || rm -f "$link"; done' sh
  git update-index -q --refresh > /dev/null
}

# A folder that a link passes through can be a link in the next commit, so such links are judged again.
remove_links_through_folders() {
  find . -path ./.git -prune -o -type l -exec sh -c '
    for link; do
      if readlink "$link" | grep -Eq "([^./]|\.\.\.)\.*/(.*/)?\.\.(/|$)"; then rm -f "$link"; fi
    done' sh {} +
}

check_out_commit() {
  commit=$(git rev-parse --verify "$local_ref^{commit}") || return 1
  [ "$commit $branch" != "$checked_out" ] || return 0
  remove_links_through_folders
  git checkout --quiet --force -B "$branch" "$commit" || return 1
  restore_links
  checked_out="$commit $branch"
  echo "$ref is at $commit"
}

# The tools name this time when the clone lacks a commit.
record_fetch_time() {
  touch .git/interlock-fetched
}

# Returns when a pull is due, the ref has moved, or the check fails.
wait_for_next_pull() {
  if [ "$check_seconds" = 0 ]; then
    sleep "$seconds" & wait
    return
  fi
  due_at=$(($(date +%s) + seconds))
  while true; do
    sleep "$check_seconds" & wait
    [ "$(date +%s)" -lt "$due_at" ] || return 0
    newest_listing=$(list_remote_ref) || return 0
    [ "$newest_listing" = "$listing" ] || return 0
    record_fetch_time
  done
}

prepare_clone
has_history=false history_attempts=3 checked_out=
while true; do
  if choose_refs && fetch_newest_commit && check_out_commit; then
    record_fetch_time
    if ! $has_history && [ "$history_mb" -gt 0 ] && [ $history_attempts -gt 0 ]; then fetch_history; fi
    git reflog expire --expire=now --all
    if $has_history; then git -c gc.pruneExpire=1.hour.ago gc --quiet --auto; else git gc --quiet --prune=now; fi
    wait_for_next_pull
  else
    echo "cannot pull $ref of $url: the pages stay as they were" >&2
    sleep 60 & wait
  fi
done

# Add to .gitlab-ci.yml, and copy update_comment.py to ci/.
# REVIEW_TOKEN is a masked project access token with the scope `api`. The job's own token cannot comment.
interlock-review:
  image:
    name: registry.example.com/interlock:0.8.0
    entrypoint: [""]
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  interruptible: true
  variables:
    GIT_DEPTH: "0"
  cache:
    key: interlock-advice-$CI_MERGE_REQUEST_IID
    paths: [.interlock-advice]
    when: always
  script:
    # The runner clones as another user than the image's.
    - git config --global --add safe.directory "$CI_PROJECT_DIR"
    - BASE="origin/$CI_MERGE_REQUEST_TARGET_BRANCH_NAME"
    - git fetch --quiet origin "+refs/heads/$CI_MERGE_REQUEST_TARGET_BRANCH_NAME:refs/remotes/$BASE"
    - FOLDER=$(mktemp -d)
    - STATUS=0
    - interlock review "$BASE..HEAD" --code-only --markdown --fail-on danger --advice --advice-cache .interlock-advice > "$FOLDER/comment.md" || STATUS=$?
    - SCRIPT=$FOLDER/update_comment.py
    - git show "$BASE:ci/update_comment.py" > "$SCRIPT"
    - python3 "$SCRIPT" gitlab "$CI_API_V4_URL" "$CI_MERGE_REQUEST_PROJECT_ID" "$CI_MERGE_REQUEST_IID" "$FOLDER/comment.md"
    # The gate on the team's plan posts nothing. Set PLANNED_FOLDERS, such as "terraform modules", once
    # interlock.yaml names your plans, and start this job after they are made.
    - |
      if [ -n "$PLANNED_FOLDERS" ]; then
        if ! git ls-files --error-unmatch --with-tree="$BASE" -- $PLANNED_FOLDERS > /dev/null; then
          echo "PLANNED_FOLDERS must name folders of this repository, separated by spaces." >&2
          exit 2
        fi
        if ! git diff --quiet "$BASE...HEAD" -- $PLANNED_FOLDERS; then
          interlock review "$BASE..HEAD" --fail-on review
        fi
      fi
    - exit "$STATUS"

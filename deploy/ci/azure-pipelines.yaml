# Copy to ci/interlock-review.yaml, and update_comment.py to ci/. Add the pipeline as a build validation of the target branch.
# The project's build service needs the permission "Contribute to pull requests".
trigger: none
pool:
  vmImage: ubuntu-latest # it has Helm and Kustomize
steps:
  - checkout: self
    fetchDepth: 0
  - task: UsePythonVersion@0
    inputs:
      versionSpec: "3.14"
  - displayName: Install Interlock and OpenTofu
    bash: |
      set -eo pipefail
      curl -fsSL https://github.com/opentofu/opentofu/releases/download/v1.11.5/tofu_1.11.5_linux_amd64.tar.gz | sudo tar -xz -C /usr/local/bin tofu
      git clone --depth 1 --branch v0.8.0 https://git.example.com/ops/interlock.git "$AGENT_TEMPDIRECTORY/interlock-source"
      cd "$AGENT_TEMPDIRECTORY/interlock-source"
      pipx install --python python3.14 --pip-args="--constraint=$PWD/constraints.txt" .
  - displayName: Review
    # The file is outside the checkout, where a pull request could supply its own.
    bash: interlock review "origin/${SYSTEM_PULLREQUEST_TARGETBRANCH#refs/heads/}..HEAD" --code-only --markdown --fail-on danger > "$AGENT_TEMPDIRECTORY/comment.md"
  - displayName: Comment
    condition: succeededOrFailed()
    env:
      REVIEW_TOKEN: $(System.AccessToken)
    bash: |
      set -e
      git show "origin/${SYSTEM_PULLREQUEST_TARGETBRANCH#refs/heads/}:ci/update_comment.py" > "$AGENT_TEMPDIRECTORY/update_comment.py"
      python3 "$AGENT_TEMPDIRECTORY/update_comment.py" azure "$SYSTEM_COLLECTIONURI" "$SYSTEM_TEAMPROJECTID/$BUILD_REPOSITORY_ID" "$SYSTEM_PULLREQUEST_PULLREQUESTID" "$AGENT_TEMPDIRECTORY/comment.md"
  # It posts nothing. Set the variable PLANNED_FOLDERS, such as "terraform modules", once interlock.yaml names
  # your plans, and make them in an earlier step.
  - displayName: Gate on the team's plan
    bash: |
      set -e
      BASE="origin/${SYSTEM_PULLREQUEST_TARGETBRANCH#refs/heads/}"
      if [ -n "$PLANNED_FOLDERS" ]; then
        if ! git ls-files --error-unmatch --with-tree="$BASE" -- $PLANNED_FOLDERS > /dev/null; then
          echo "PLANNED_FOLDERS must name folders of this repository, separated by spaces." >&2
          exit 2
        fi
        if ! git diff --quiet "$BASE...HEAD" -- $PLANNED_FOLDERS; then
          interlock review "$BASE..HEAD" --fail-on review
        fi
      fi

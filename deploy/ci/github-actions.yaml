# Copy to .github/workflows/interlock.yaml, and update_comment.py to ci/.
name: Interlock review
on: pull_request
permissions:
  contents: read
  pull-requests: write
concurrency:
  group: interlock-${{ github.event.number }}
  cancel-in-progress: true
jobs:
  review:
    runs-on: ubuntu-latest # it has Helm and Kustomize
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: opentofu/setup-opentofu@v1
        with:
          tofu_wrapper: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.14"
      - name: Install Interlock
        run: |
          git clone --depth 1 --branch v0.8.0 https://git.example.com/ops/interlock.git "$RUNNER_TEMP/interlock-source"
          cd "$RUNNER_TEMP/interlock-source"
          pipx install --python python3.14 --pip-args="--constraint=$PWD/constraints.txt" ".[anthropic]"
      - uses: actions/cache/restore@v4
        with:
          path: ${{ runner.temp }}/advice
          key: interlock-advice-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: interlock-advice-
      - name: Review
        env:
          ANTHROPIC_API_KEY: ${{ secrets.ANTHROPIC_API_KEY }} # or your agent.model's key and extra
        # The file is outside the checkout, where a pull request could supply its own.
        run: interlock review "origin/$GITHUB_BASE_REF..HEAD" --code-only --markdown --fail-on danger --advice --advice-cache "$RUNNER_TEMP/advice" > "$RUNNER_TEMP/comment.md"
      - uses: actions/cache/save@v4
        if: ${{ !cancelled() }}
        with:
          path: ${{ runner.temp }}/advice
          key: interlock-advice-${{ github.run_id }}-${{ github.run_attempt }}
      - name: Keep the summary
        if: ${{ !cancelled() }}
        run: cat "$RUNNER_TEMP/comment.md" >> "$GITHUB_STEP_SUMMARY"
      - name: Comment
        # The token of a pull request from a fork cannot write.
        if: ${{ !cancelled() && github.event.pull_request.head.repo.full_name == github.repository }}
        env:
          REVIEW_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.number }}
        run: |
          git show "origin/$GITHUB_BASE_REF:ci/update_comment.py" > "$RUNNER_TEMP/update_comment.py"
          python3 "$RUNNER_TEMP/update_comment.py" github "$GITHUB_API_URL" "$GITHUB_REPOSITORY" "$NUMBER" "$RUNNER_TEMP/comment.md" --author 'github-actions[bot]'
      - name: Gate on the team's plan
        # It posts nothing. Set the variable once interlock.yaml names your plans, and start this job after they are made.
        env:
          PLANNED_FOLDERS: ${{ vars.PLANNED_FOLDERS }} # such as: terraform modules
        run: |
          if [ -n "$PLANNED_FOLDERS" ]; then
            if ! git ls-files --error-unmatch --with-tree="origin/$GITHUB_BASE_REF" -- $PLANNED_FOLDERS > /dev/null; then
              echo "PLANNED_FOLDERS must name folders of this repository, separated by spaces." >&2
              exit 2
            fi
            if ! git diff --quiet "origin/$GITHUB_BASE_REF...HEAD" -- $PLANNED_FOLDERS; then
              interlock review "origin/$GITHUB_BASE_REF..HEAD" --fail-on review
            fi
          fi

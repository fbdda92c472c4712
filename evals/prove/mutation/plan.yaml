# What is broken, which tests have to notice, and why a mutant that none notices is no gap.
# `explained` is by `function: code: change`, as the run prints it; an entry that no longer survives is reported.
# An option of pytest applies to all tests of its module, so it stands on a line of its own.
# `*lean` leaves out the fixtures of the tests' folder, which each mutant outside a function would import anew.
targets:
  - module: interlock.core.policy.changes
    tests: &changes
      - tests/core/policy/test_changes_open_namespaces.py
      - tests/core/policy/test_changes_quorum.py
      - tests/core/policy/test_changes_freezes.py
      - tests/core/policy/test_changes_caps_and_owners.py
      - tests/core/policy/test_changes_settings.py
      - tests/core/policy/test_changes_edges.py
      - tests/core/policy/test_changes_properties.py
      - tests/core/policy/test_changes_small_teams.py
      - tests/core/policy/test_changes_patterns.py
      - tests/core/policy/test_typing_mistakes.py
      - tests/core/policy/test_unmatched_restrictions.py
      - tests/core/policy/test_changes_terms.py
      - tests/core/policy/test_own_signatures.py
  - module: interlock.core.policy.change_rules
    tests: *changes
  - module: interlock.core.policy.windows
    tests:
      - tests/core/policy/test_changes_freezes.py
      - tests/core/policy/test_changes_settings.py
      - tests/core/policy/test_changes_edges.py
      - tests/core/policy/test_changes_properties.py
  - module: interlock.core.policy.loosening
    tests:
      - tests/core/policy/test_own_signatures.py
      - tests/core/policy/test_changes_settings.py
      - tests/core/policy/test_changes_edges.py
      - tests/core/policy/test_changes_properties.py
      - tests/core/policy/test_changes_small_teams.py
      - tests/core/policy/test_changes_patterns.py
  - module: interlock.approvals.clusters.edits.grants
    tests: &edits
      - tests/approvals/clusters/edits/test_rule_edges.py
      - tests/approvals/clusters/edits/test_rules.py
      - tests/approvals/clusters/edits/test_variable_values.py
      - tests/approvals/clusters/edits/test_open_grants.py
      - tests/approvals/clusters/edits/test_open_privileges.py
      - tests/approvals/clusters/edits/test_open_namespaces.py
  - module: interlock.approvals.clusters.edits.privileges
    tests: *edits
  - module: interlock.approvals.clusters.edits.field_rules
    tests: *edits
  - module: interlock.approvals.clusters.field_ownership
    tests:
      - tests/approvals/clusters/edits/test_ownership.py
  - module: interlock.approvals.gate.reversal
    tests: [tests/approvals/gate/test_reversal.py]
  - module: interlock.approvals.gate.returned_fields
    tests: [tests/approvals/gate/test_reversal.py]
  - module: interlock.approvals.gate.rules.end_order
    tests: [tests/approvals/gate/rules/test_end_order.py]
  - module: interlock.approvals.gate.rules.ends
    tests: [tests/approvals/gate/rules/test_end_plans.py]
  - module: interlock.approvals.gate.rules.signed_return
    tests: [tests/approvals/gate/rules/test_return_records.py]
  - module: interlock.approvals.gate.review.returns
    tests: [tests/approvals/gate/review/test_returns.py]
  - module: interlock.approvals.gate.review.keeping
    tests: [tests/approvals/gate/review/test_returns.py]
  - module: interlock.approvals.clusters.actions.gitops_pause
    tests: [tests/approvals/clusters/actions/test_gitops_pause.py]
  - module: interlock.approvals.gate.execution.end_claims
    tests: [tests/approvals/gate/execution/test_end_claims.py]
  - module: interlock.approvals.clusters.actions.restore_fields
    tests: [tests/approvals/clusters/actions/test_restore_fields.py]
  - module: interlock.approvals.gate.review.end_schedule
    tests: [tests/approvals/gate/review/test_end_schedule.py]
  - module: interlock.approvals.gate.review.remaining_undo
    tests:
      - tests/approvals/gate/review/test_remaining_undo.py
      - tests/approvals/test_overtaken_undo.py::test_an_undo_has_a_field_again_once_the_change_that_set_it_for_good_is_undone
  - module: interlock.approvals.clusters.reach
    tests: [tests/approvals/clusters/test_reach.py]
  - module: interlock.approvals.contract.lost_writes
    tests: [tests/approvals/contract/test_lost_writes.py]
  - module: interlock.approvals.gate.execution.outdated
    tests: [tests/approvals/gate/execution/test_outdated.py]
  - module: interlock.approvals.gate.effect_fields
    tests: [tests/approvals/contract/test_bound_fields.py]
  - module: interlock.approvals.clusters.actions.end_change
    tests: [tests/approvals/clusters/actions/test_end_change.py]
  - module: interlock.approvals.clusters.actions.rerun_job
    tests: [tests/approvals/clusters/actions/test_job_copies.py]
  - module: interlock.approvals.clusters.job_starts
    tests: [tests/approvals/clusters/test_started_jobs.py]
  - module: interlock.approvals.clusters.job_endings
    tests: [tests/approvals/clusters/test_started_jobs.py]
  - module: interlock.approvals.client.expected_approvals
    tests: [tests/approvals/client/test_expected_approvals.py]
  - module: interlock.approvals.gate.endings
    tests: [tests/approvals/gate/test_endings.py]
  - module: interlock.approvals.gate.states
    tests:
      - tests/approvals/gate/test_states.py
  - module: interlock.approvals.gate.rules.checks
    tests:
      - tests/approvals/gate/rules/test_signer_checks.py
      - tests/approvals/gate/rules/test_proposal_checks.py
      - tests/approvals/gate/rules/test_approver_checks.py
      - tests/approvals/gate/rules/test_policy_terms.py
      - tests/approvals/gate/rules/test_authors.py
      - tests/approvals/gate/rules/test_request_by_press.py
      - tests/approvals/gate/rules/test_urgent_fixes.py
      - -k "not postgres"
  - module: interlock.approvals.gate.proposal
    tests:
      - tests/approvals/gate/test_signatures.py
  - module: interlock.approvals.gate.decisions
    tests:
      - tests/approvals/gate/execution/test_signed_writes.py::test_a_stored_write_digest_tests_no_guesses_without_the_key
      - tests/approvals/gate/test_signatures.py
  - module: interlock.approvals.record.outcome
    tests:
      - tests/approvals/gate/test_signatures.py
  - module: interlock.approvals.record.changes
    tests:
      - tests/approvals/gate/test_signatures.py
  - module: interlock.approvals.gate.rules.effective_policy
    tests:
      - tests/approvals/gate/rules/test_signer_checks.py
      - tests/approvals/clusters/test_access_review.py
      - tests/approvals/gate/rules/test_proposal_checks.py
      - tests/approvals/gate/rules/test_approver_checks.py
      - tests/approvals/gate/rules/test_policy_loading.py
      - tests/approvals/gate/rules/test_live_rules.py
      - -k "not postgres"
      - tests/approvals/gate/rules/test_source_readers.py
      - tests/approvals/gate/rules/test_request_by_press.py
      - tests/approvals/gate/rules/test_policy_terms.py
      - tests/approvals/gate/rules/test_target_record.py
  - module: interlock.approvals.clusters.access_review
    tests:
      - tests/approvals/clusters/test_access_review.py
  - module: interlock.approvals.gate.execution.preflight
    tests:
      - tests/approvals/sequences/test_apply_runs.py
      - tests/approvals/gate/execution/test_command_run.py
      - tests/approvals/record/test_earlier_rows.py
      - tests/approvals/gate/execution/test_preflight.py
      - tests/approvals/gate/execution/test_reassessment.py
      - tests/approvals/gate/rules/test_night_rule.py::test_a_return_rests_on_the_night_rule_and_needs_no_firing_alert
      - tests/approvals/gate/execution/test_checked_calls.py
      - tests/approvals/gate/rules/test_urgent_fixes.py::test_one_approval_does_not_cover_a_workload_that_has_become_large
      - tests/approvals/gate/execution/test_signed_writes.py::test_a_proposal_that_signed_no_writes_is_stale_and_names_the_next_step
      - tests/approvals/test_signed_returns.py::test_a_return_needs_the_genuine_signatures_of_its_change
      - tests/approvals/test_signed_returns.py::test_the_executor_checks_a_return_against_the_log_and_the_mode
      - tests/approvals/test_ends.py::test_a_late_approval_cannot_put_an_inner_end_behind_the_outer
      - tests/approvals/test_ends.py::test_a_change_during_our_pause_needs_an_end_within_it[1h]
      - tests/approvals/gate/rules/test_own_signatures.py::test_an_objection_to_the_kept_object_ends_a_keep_that_was_signed_alone
      - tests/approvals/gate/rules/test_own_signatures.py::test_a_denial_ends_signing_alone_on_that_target_for_a_day
      - tests/approvals/gate/rules/test_own_signatures.py::test_a_change_that_has_outgrown_its_signatures_ends_and_takes_no_new_request[True]
      - tests/approvals/gate/execution/test_signed_writes.py::test_a_run_that_an_earlier_version_began_sends_nothing_more
      - tests/approvals/gate/execution/test_signed_writes.py::test_another_write_with_the_same_diff_makes_the_proposal_stale
      - tests/approvals/clusters/test_same_on_every_route.py::test_a_harm_that_appears_after_the_approval_makes_the_change_stale
      - tests/approvals/clusters/test_same_on_every_route.py::test_a_live_figure_that_moves_after_the_approval_voids_nothing
      - tests/approvals/clusters/test_same_on_every_route.py::test_a_change_waits_while_it_would_hit_far_more_pods_than_its_approvers_saw
      - tests/approvals/clusters/test_same_on_every_route.py::test_a_signed_harm_does_not_make_its_own_change_stale
      - tests/approvals/pull_requests/actions/test_pull_request_moving_base.py::test_a_proposal_that_signed_its_commit_holds_only_while_the_base_stands_still[never-SUCCEEDED]
      - tests/approvals/gate/rules/test_night_rule.py::test_the_executor_checks_the_night_rule_again
      - tests/approvals/gate/rules/test_night_rule.py::test_a_change_that_waits_for_a_cap_asks_alertmanager_only_when_it_can_start
      - tests/approvals/gate/execution/test_waiting.py::test_waiting_for_a_cap_sends_nothing_to_the_cluster_and_is_told_once
      - tests/approvals/tasks/test_request_readers.py::test_the_readers_are_checked_again_before_the_call
      - tests/approvals/gate/rules/test_night_rule.py::test_an_alert_that_ends_during_the_dry_run_stops_the_change
      - tests/approvals/gate/rules/test_night_rule.py::test_after_its_alert_a_change_may_resume_but_gets_no_dry_run_to_start
  - module: interlock.approvals.gate.store
    tests:
      - tests/approvals/gate/test_store.py
  - module: interlock.approvals.gate.execution.audit_lookup
    tests:
      - tests/approvals/gate/test_store.py
  - module: interlock.approvals.gate.execution.journal
    tests:
      - tests/approvals/record/test_sent_writes.py
      - tests/approvals/gate/execution/test_journal.py
  - module: interlock.approvals.gate.execution.sender
    tests:
      - tests/approvals/contract/test_command_writes.py
      - tests/approvals/gate/execution/test_sender.py
      - tests/approvals/gate/execution/test_signed_writes.py
  - module: interlock.approvals.gate.review.proposal_builder
    tests:
      - tests/approvals/sequences/test_apply_runs.py
      - tests/approvals/sequences/test_apply.py::test_steps_of_ones_own_choice_are_refused
      - tests/approvals/gate/review/test_proposal_builder.py
      - tests/approvals/clusters/actions/test_silence_readers.py::test_a_bundle_hides_only_the_silence_of_a_forbidden_namespace
      - tests/approvals/test_ends.py::test_keeping_needs_as_many_people_as_the_change
      - tests/approvals/test_ends.py::test_a_duration_counts_from_the_run
      - tests/approvals/test_ends.py::test_a_change_during_our_pause_needs_an_end_within_it[1h]
      - tests/approvals/test_signed_returns.py::test_a_proposal_expires_at_its_end_and_the_builder_refuses_what_cannot_end
      - tests/approvals/pull_requests/actions/test_card_restrictions.py
      - tests/approvals/pull_requests/actions/test_signed_assessments.py
      - tests/approvals/clusters/test_related_fields.py::test_a_resized_workload_shows_its_settings_without_their_secrets
      - tests/approvals/gate/rules/test_night_rule.py::test_an_unlisted_id_of_the_requester_is_not_another_person
      - tests/approvals/gate/rules/test_night_rule.py::test_without_the_rule_a_requester_is_refused_and_the_proposal_has_no_new_field
      - tests/approvals/clusters/edits/test_routine_changes.py::test_a_volume_grows_with_one_approver_and_offers_no_undo
      - tests/approvals/clusters/edits/test_routine_changes.py::test_without_the_switch_a_proposal_is_as_before
      - tests/approvals/tasks/test_request_cards.py
      - tests/approvals/clusters/edits/test_routine_changes.py::test_the_card_of_a_routine_change_names_the_quorum_of_medium_risk
      - tests/approvals/gate/rules/test_request_by_press.py
      - tests/approvals/gate/rules/test_urgent_fixes.py
      - tests/approvals/gate/review/test_joining.py
      - tests/approvals/gate/rules/test_target_record.py::test_taking_back_growth_of_the_last_day_is_routine
      - tests/approvals/gate/rules/test_target_record.py::test_small_changes_add_up_until_a_full_quorum_approves
      - tests/approvals/tasks/test_helm_rollback.py::test_a_rollback_signs_the_workloads_of_its_release_for_locking
      - -k "not postgres"
  - module: interlock.approvals.gate.execution.recorder
    tests:
      - tests/approvals/gate/execution/test_recorder.py
  - module: interlock.approvals.tasks.template
    tests: [tests/approvals/tasks/test_template.py]
  - module: interlock.approvals.gate.execution.sequence
    tests:
      - tests/approvals/sequences/test_apply_runs.py
      - tests/approvals/record/test_earlier_rows.py
      - tests/approvals/sequences/test_steps.py
      - tests/approvals/sequences/test_stuck_pod.py
      - tests/approvals/test_signed_returns.py::test_a_return_reads_each_step_back_and_reports_one_that_did_not_hold
      - tests/approvals/test_signed_returns.py::test_a_step_stops_if_what_it_is_bound_to_changed_during_an_earlier_step
      - tests/approvals/test_ends.py::test_a_return_goes_on_past_a_rollout_that_fails
      - tests/approvals/test_ends.py::test_a_lost_write_that_another_change_has_set_back_is_not_called_unmade[later_steps1]
      - tests/approvals/test_ends.py::test_pods_restart_after_their_configuration_is_back
      - tests/approvals/test_signed_returns.py::test_a_return_stops_at_a_step_that_never_arrived
      - tests/approvals/gate/execution/test_checked_calls.py::test_each_later_step_waits_for_its_turn_on_the_targets_that_are_left
      - tests/approvals/gate/execution/test_locks.py::test_a_step_stops_at_a_harm_that_arose_during_an_earlier_step
      - tests/approvals/gate/execution/test_waiting.py::test_a_running_change_names_its_step_and_its_deadline
  - module: interlock.approvals.clusters.autoscaling
    tests: [tests/approvals/clusters/test_autoscaled_fields.py]
  - module: interlock.approvals.contract.undo_binding
    tests: [tests/approvals/contract/test_bound_objects.py]
  - module: interlock.approvals.clusters.assessment
    tests:
      - tests/approvals/clusters/test_write_findings.py
      - tests/approvals/gate/execution/test_locks.py::test_a_policy_that_is_being_deleted_covers_no_other
  - module: interlock.core.assessment.rights
    tests:
      - tests/core/assessment/test_gained_rights.py
      - tests/tools/iac/drafts/test_gitops_changes.py::test_an_unknown_value_is_not_called_privileged
  - module: interlock.core.policy.night_rule
    tests:
      - tests/core/policy/test_night_rule.py
  - module: interlock.approvals.gate.rules.night_gate
    tests:
      - tests/approvals/gate/rules/test_night_rule.py
      - tests/approvals/gate/rules/test_night_gate.py
      - tests/approvals/gate/rules/test_signer_checks.py
      - tests/approvals/gate/rules/test_target_record.py::test_a_colleagues_denial_is_on_the_card_and_ends_self_approval_for_a_day
      - tests/approvals/gate/rules/test_target_record.py::test_a_requesters_own_denial_keeps_the_night_rule
      - -m "not system"
  - module: interlock.approvals.gate.rules.places
    tests:
      - tests/approvals/gate/rules/test_harmless_places.py
      - tests/approvals/gate/rules/test_places.py
      - &lean --noconftest -p tests.conftest
  - module: interlock.approvals.gate.rules.quorum_terms
    tests:
      - tests/approvals/gate/rules/test_places.py
      - tests/approvals/gate/rules/test_urgent_fixes.py
      - tests/approvals/clusters/edits/test_routine_changes.py
      - tests/approvals/gate/rules/test_target_record.py::test_taking_back_growth_of_the_last_day_is_routine
      - tests/approvals/gate/rules/test_target_record.py::test_small_changes_add_up_until_a_full_quorum_approves
  - module: interlock.approvals.gate.rules.source_readers
    tests:
      - tests/approvals/gate/rules/test_source_readers.py
  - module: interlock.approvals.client.change_readers
    tests:
      - tests/approvals/gate/rules/test_unreadable_changes.py
  - module: interlock.approvals.tasks.requests.placeholders
    tests:
      - tests/approvals/tasks/test_placeholders.py
  - module: interlock.approvals.edit_settings
    tests:
      - tests/approvals/test_edit_settings.py
      - *lean
  - module: interlock.approvals.gate.permits
    tests:
      - tests/approvals/gate/test_open_permits.py
      - *lean
  - module: interlock.approvals.gate.command_permits
    tests:
      - tests/approvals/gate/test_open_permits.py
      - *lean
  - module: interlock.approvals.gate.preview_cache
    tests:
      - tests/approvals/gate/test_preview_cache.py
      - *lean
  - module: interlock.approvals.gate.targets
    tests:
      - tests/approvals/gate/test_operations.py
      - *lean
  - module: interlock.approvals.gate.execution.command_run
    tests:
      - tests/approvals/gate/execution/test_command_run.py
      - *lean
  - module: interlock.approvals.gate.execution.command_stream
    tests:
      - tests/approvals/gate/execution/test_command_frames.py
      - *lean
  - module: interlock.approvals.client.command_outputs
    tests:
      - tests/approvals/client/test_command_outputs.py
      - *lean
  - module: interlock.approvals.contract.command_writes
    tests:
      - tests/approvals/gate/test_operations.py
      - tests/approvals/contract/test_command_writes.py
      - tests/approvals/gate/execution/test_command_frames.py
      - *lean
  - module: interlock.approvals.contract.writes
    tests:
      - tests/approvals/contract/test_command_writes.py
      - *lean
  - module: interlock.approvals.record.command_output
    tests:
      - tests/approvals/record/test_output_text.py
      - *lean
  - module: interlock.approvals.gate.http_writer
    tests:
      - tests/approvals/gate/test_open_writer.py
      - *lean
  - module: interlock.approvals.gate.execution.mutator
    tests:
      - tests/approvals/gate/test_open_writer.py
      - *lean
  - module: interlock.approvals.gate.rules.manifest_resolution
    tests:
      - tests/approvals/sequences/test_manifest_steps.py::test_the_arguments_of_another_action_are_not_resolved
      - tests/approvals/sequences/test_apply.py::test_steps_of_ones_own_choice_are_refused
      - tests/approvals/sequences/test_apply.py::test_the_undo_of_many_objects_needs_no_setting
      - tests/approvals/sequences/test_apply.py::test_an_unchanged_object_is_written_if_that_makes_a_temporary_value_last
      - tests/approvals/sequences/test_apply_runs.py
  - module: interlock.approvals.gate.execution.executor
    tests:
      - tests/approvals/sequences/test_apply_runs.py
      - tests/approvals/gate/execution/test_command_run.py
      - *lean
  - module: interlock.approvals.gate.review.earlier_requests
    tests:
      - tests/approvals/sequences/test_apply.py::test_somebody_whose_edit_was_denied_cannot_approve_it_within_a_manifest
  - module: interlock.approvals.clusters.edits.named_checks
    tests:
      - tests/approvals/clusters/edits/test_named_checks.py
      - *lean
  - module: interlock.approvals.clusters.edits.removals
    tests:
      - tests/approvals/clusters/edits/test_removals.py
      - *lean
  - module: interlock.approvals.clusters.edits.inventory
    tests:
      - tests/approvals/clusters/edits/test_removals.py
      - *lean
  - module: interlock.approvals.clusters.edits.open_role
    tests:
      - tests/approvals/clusters/edits/test_open_role.py
      - *lean
  - module: interlock.approvals.clusters.edits.manifests
    tests:
      - tests/approvals/clusters/edits/test_open_role.py
      - *lean
  - module: interlock.approvals.clusters.edits.namespace_rules
    tests:
      - tests/approvals/clusters/edits/test_open_grants.py
      - *lean
  - module: interlock.approvals.clusters.edits.arguments
    tests:
      - tests/approvals/clusters/edits/test_open_grants.py
      - *lean
  - module: interlock.approvals.clusters.edits.readiness
    tests:
      - tests/approvals/clusters/edits/test_reported_states.py
      - *lean
  - module: interlock.approvals.clusters.edits.alternatives
    tests:
      - tests/approvals/clusters/edits/test_alternatives.py
      - *lean
  - module: interlock.approvals.clusters.edits.action
    tests:
      - tests/approvals/clusters/edits/test_open_actions.py
      - tests/approvals/clusters/edits/test_open_namespaces.py
      - tests/approvals/clusters/edits/test_readiness.py
      - *lean
  - module: interlock.approvals.clusters.actions.create_object
    tests:
      - tests/approvals/clusters/edits/test_open_actions.py
      - tests/approvals/clusters/edits/test_open_namespaces.py
      - tests/approvals/clusters/edits/test_readiness.py
      - *lean
  - module: interlock.approvals.clusters.actions.patch_object
    tests:
      - tests/approvals/clusters/edits/test_open_actions.py
      - tests/approvals/clusters/edits/test_open_namespaces.py
      - tests/approvals/clusters/edits/test_readiness.py
      - *lean
  - module: interlock.approvals.clusters.actions.delete_object
    tests:
      - tests/approvals/clusters/edits/test_open_actions.py
      - tests/approvals/clusters/edits/test_open_namespaces.py
      - tests/approvals/clusters/edits/test_readiness.py
      - *lean
  - module: interlock.approvals.clusters.actions.set_image
    tests:
      - tests/approvals/clusters/edits/test_open_actions.py
      - tests/approvals/clusters/edits/test_open_namespaces.py
      - tests/approvals/clusters/edits/test_readiness.py
      - *lean
  - module: interlock.approvals.clusters.deletion
    tests:
      - tests/approvals/clusters/edits/test_open_actions.py
      - tests/approvals/clusters/edits/test_open_namespaces.py
      - tests/approvals/clusters/edits/test_readiness.py
      - *lean
  - module: interlock.approvals.clusters.command_reach
    tests:
      - tests/approvals/clusters/test_command_reach.py
      - *lean
  - module: interlock.approvals.clusters.debug_container
    tests:
      - tests/approvals/clusters/test_command_reach.py
      - *lean
  - module: interlock.approvals.clusters.field_checks
    tests:
      - tests/approvals/clusters/test_selector_labels.py
      - tests/approvals/clusters/edits/test_named_checks.py
      - *lean
  - module: interlock.approvals.clusters.field_merge
    tests:
      - tests/approvals/sequences/test_manifest_merge.py
      - *lean
  - module: interlock.approvals.clusters.actions.exec
    tests:
      - tests/approvals/clusters/actions/test_exec_preview.py
      - *lean
  - module: interlock.approvals.sequences.manifests
    tests:
      - tests/approvals/sequences/test_manifest_limits.py
      - tests/approvals/sequences/test_manifests.py
      - tests/approvals/sequences/test_manifest_steps.py
      - *lean
  - module: interlock.approvals.sequences.manifest_steps
    tests:
      - tests/approvals/sequences/test_manifest_steps.py
      - *lean
  - module: interlock.approvals.sequences.arguments
    tests:
      - tests/approvals/sequences/test_manifest_steps.py
      - *lean
  - module: interlock.approvals.sequences.actions.apply
    tests:
      - tests/approvals/sequences/test_manifest_steps.py
      - tests/approvals/sequences/test_manifests.py
      - *lean
  - module: interlock.approvals.sequences.manifest_merge
    tests:
      - tests/approvals/sequences/test_manifest_merge.py
      - *lean
  - module: interlock.approvals.sequences.preview
    tests:
      - tests/approvals/sequences/test_apply.py
      - tests/approvals/sequences/test_apply_runs.py
explained:
  "is_medium_risk: return False  # A key of a ConfigMap may be a variable, through envFrom.: return -> return None": the caller only tests whether it is true
  ": _MAX_ADJOINING_WINDOWS = 400: 400 -> 401": a bound on a search that otherwise need not end; any number near a year of days does
  "Weekly._compute_window_on_day: if end < start:: end < start -> end <= start": start and end are never the same, the validator of the model refuses it
  ": SealKind = Literal[\"card\", \"plan\"]: SealKind = None": &type a type, which annotations alone name
  ": SealKind = Literal[\"card\", \"plan\"]: 'card' -> 'XXcard'": *type
  ": SealKind = Literal[\"card\", \"plan\"]: 'plan' -> 'XXplan'": *type
  ": BundleFingerprint = tuple[tuple[str, int, int, int, int], ...]: BundleFingerprint = None": *type
  ": FieldPath = tuple[str, ...]: FieldPath = None": *type
  "compute_terms_digest: night_rule = None: night_rule = None": the mutant is the same code
  "PolicyReloader.__call__: self._cached = None: self._cached = None": the mutant is the same code
  "_fingerprint_folder_files: return (): return -> return None": fingerprints are only compared with each other, and an empty folder gives no policy to keep
  "ChangeTransaction._insert_outbox_event: event=event.model_dump(mode=\"json\"),: without mode='json'": &text all of it is text, numbers and mappings already, which are the same in either mode
  "ChangeTransaction._insert_outbox_event: event=event.model_dump(mode=\"json\"),: 'json' -> 'XXjson'": *text
  "serialize_write_intent: document: JsonValue = _INTENT_ADAPTER.dump_python(intent, mode=\"json\"): without mode='json'": *text
  "serialize_write_intent: document: JsonValue = _INTENT_ADAPTER.dump_python(intent, mode=\"json\"): 'json' -> 'XXjson'": *text
  "SqlStepJournal.store_progress: document = _PROGRESS_ADAPTER.dump_python(records, mode=\"json\"): without mode='json'": *text
  "SqlStepJournal.store_progress: document = _PROGRESS_ADAPTER.dump_python(records, mode=\"json\"): 'json' -> 'XXjson'": *text
  ": _PAGE_SIZE = 1_000: 1000 -> 1001": how much is read at once, which any number near a thousand is
  "ChangeStore.list_changes_in_states: limit: int | None = 1_000,: 1000 -> 1001": a bound on what is read at once, which any number near a thousand is; that a limit holds is tested
  "ProposalBuilder.build_proposal: args=args.model_dump(mode=\"json\", exclude_unset=True),: without mode='json'": *text
  "ProposalBuilder.build_proposal: args=args.model_dump(mode=\"json\", exclude_unset=True),: 'json' -> 'XXjson'": *text
  "TaskParameter._validate_type: _matches_pattern(self.pattern, \"\"): '' -> 'XX'": the call only compiles the pattern, so any value does
  "SequenceRun.build_result: if intent.inverse.action and intent.inverse.reason:: intent.inverse.action and intent.inverse.reason -> intent.inverse.reason": only the wording of a report after the steps have ended
  "SequenceRun.build_result: report += f\"\\n{intent.inverse.reason}\": '\\n' -> 'XX\\n'": only the wording of a report after the steps have ended
  "SequenceRun._build_intent: version=\"\",: '' -> 'XX'": a sequence sends no write of its own; each step has its version
  "_list_autoscalers: if subject.kind == \"ReplicaSet\" and subject.controller:: subject.kind == 'ReplicaSet' and subject.controller -> subject.kind == 'ReplicaSet'": a missing controller equals no pair of kind and name
  "_list_autoscalers: return []: return -> return None": the caller returns at once if it is not true
  "assess_written_objects: if any(finding.is_harm and finding.rule in _RESTORABLE_RULES for finding in findings):: if -> if True": &shortcut the condition only saves work, because no other finding can change its level
  "assess_written_objects: if any(finding.is_harm and finding.rule in _RESTORABLE_RULES for finding in findings):: finding.is_harm and finding.rule in _RESTORABLE_RULES -> finding.is_harm or finding.rule in _RESTORABLE_RULES": *shortcut
  "assess_written_objects: if any(finding.is_harm and finding.rule in _RESTORABLE_RULES for finding in findings):: finding.is_harm and finding.rule in _RESTORABLE_RULES -> finding.rule in _RESTORABLE_RULES": *shortcut
  "assess_written_objects: if any(finding.is_harm and finding.rule in _RESTORABLE_RULES for finding in findings):: finding.is_harm and finding.rule in _RESTORABLE_RULES -> finding.is_harm": *shortcut
  ": RightKind = Literal[\"account\", \"secret\", \"host\", \"other\"]: RightKind = None": *type
  ": RightKind = Literal[\"account\", \"secret\", \"host\", \"other\"]: 'account' -> 'XXaccount'": *type
  ": RightKind = Literal[\"account\", \"secret\", \"host\", \"other\"]: 'secret' -> 'XXsecret'": *type
  ": RightKind = Literal[\"account\", \"secret\", \"host\", \"other\"]: 'host' -> 'XXhost'": *type
  ": RightKind = Literal[\"account\", \"secret\", \"host\", \"other\"]: 'other' -> 'XXother'": *type
  "_describe_host_access: return \"\": return -> return None": the caller only tests whether it is true
  "ProposalBuilder.build_proposal: if preview.versions:: if -> if True": without versions there are no related lines, which the card says already
  "list_reverted_fields: manifest = parse_json_view(subject.annotations.get(LAST_APPLIED_ANNOTATION, \"\")).get_value(): '' -> 'XX'": neither text is JSON
  "Change.is_undo_outdated: return False: return -> return None": the callers only test whether it is true
  ": Values = Mapping[str, str | None]: Values = None": *type
  "fill_address.encode_segment: return quote(value, safe=\"\"): '' -> 'XX'": a letter is never encoded, so calling it safe changes nothing
  "EffectivePolicy.require_readable_sources: if not stored_rules:: if -> if False": the condition only saves a query, because without sources nothing can refuse
  "PreflightValidator.validate_for_execution: if any(decision.night_alert for decision in decisions):: if -> if True": without a night decision, the call repeats a check that has just passed
  "SequenceRun._replace_pods: return step: return -> return None": the step has failed, so the caller stops at the same step when it tries to finish it
  "_describe_host_access: return f\"an unknown value for {key}, and so perhaps {text}\": 'an unknown value for ' -> 'XXan unknown value for '": only the wording of a right that is reported either way
  "_describe_host_access: if text == template and is_filled_in_later(value):: text == template and is_filled_in_later(value) -> is_filled_in_later(value)": only the wording of a right that is reported either way
  "PolicyReloader._load_effective_policy: if self._settings.get_section(: if -> if True": the condition only saves the import of Cedar
  "PolicyReloader._load_effective_policy: if isinstance(policy, CedarPolicy):: if -> if True": the condition only narrows the type, because a bundle gives a Cedar policy or an error
  "ChangeRow.load_proposal: return replace(proposal, joiners=tuple(joiners)) if joiners else proposal: replace(proposal, joiners=tuple(joiners)) if joiners else proposal -> replace(proposal, joiners=tuple(joiners))": the condition only saves a copy
  "ProposalBuilder.build_proposal: canonical_args = encode_canonical_json(args.model_dump(mode=\"json\", exclude_unset=True)): without mode='json'": *text
  "ProposalBuilder.build_proposal: canonical_args = encode_canonical_json(args.model_dump(mode=\"json\", exclude_unset=True)): 'json' -> 'XXjson'": *text
  "ProposalBuilder.build_proposal: quorum_reason = \"\": quorum_reason = None": it is only tested for whether it is true
  "ProposalBuilder.build_proposal: card, quorum=f\"{card.quorum}; {_explain_quorum(requirements.quorum, quorum_reason)}\": '; ' -> 'XX; '": only the punctuation between two phrases of a card
  "SignedSender._fetch_locked_object: live_object = self._context.cluster.get(write.kind, write.name, write.namespace or None): write.namespace or None -> write.namespace": the reader of a cluster takes an empty namespace for none
  "SequenceRun.list_unwritten_targets: pairs = zip(self._validated.operations, self._records, strict=True): without strict=True": a planned run has one record for each step
  "SequenceRun.list_unwritten_targets: pairs = zip(self._validated.operations, self._records, strict=True): True -> False": a planned run has one record for each step
  "_find_denied_change: return \"\": return -> return None": the night rule only tests whether it is true
  "_sets_literal_value: return False: return -> return None": the filter only tests whether it is true
  "_collect_expanded_names: unread_texts.append(value_by_name.pop(name, \"\")): '' -> 'XX'": neither text refers to a variable
  "_find_reverting_parent: kind, name = deployer.controller or (\"\", \"\"): '' -> 'XX'": the kind is only compared with ApplicationSet, and the name is then not read
  "_find_reverting_parent: return \"\": return -> return None": the caller only tests whether it is true
  "_is_left_alone_by_parent: return False: return -> return None": the caller only tests whether it is true
  ": _Entry = dict[str, JsonValue]: _Entry = None": *type
  "ReturnedField._digest_value: return \"\": return -> return None": the result is only compared with digests, and equals none
  "ReturnedField._digest_value: return \"\": '' -> 'XX'": the result is only compared with digests, and equals none
  "_iter_fields: name = path[-1] if path and isinstance(path[-1], str) else \"\": '' -> 'XX'": any name that is in neither table does
  "_iter_fields: previous_entry = None: previous_entry = None": the mutant is the same code
  ": _Path = tuple[str | int, ...]: _Path = None": *type
  ": _Operation = tuple[Op, _Path, JsonValue]: _Operation = None": *type
  ": Fields = set[tuple[Target, str]]: Fields = None": *type
  "preview_among_ends: if not deployers or _find_endless_step(_list_steps(action, args)):: not deployers or _find_endless_step(_list_steps(action, args)) -> _find_endless_step(_list_steps(action, args))": without a paused deployer, the second preview raises the same error
  "require_possible_end: if JsonView(args.model_dump(mode=\"json\")).get_text(\"arguments\", \"until\"):: without mode='json'": *text
  "require_possible_end: if JsonView(args.model_dump(mode=\"json\")).get_text(\"arguments\", \"until\"):: 'json' -> 'XXjson'": *text
  "plan_end: for step, write, versions, uid in zip(: without strict=True": a preview has one write, version and uid for each step
  "plan_end: _list_steps(action, args), preview.writes, preview.versions, uids, strict=True: True -> False": a preview has one write, version and uid for each step
  "plan_end: order = {RESTART_ACTION: 1, PAUSE_ACTION: 2}: 2 -> 3": only the order of the numbers counts
  "_plan_step_return: stopped_pods=(subject.get_int(\"spec\", \"replicas\") or 0) if is_stopped else 0,: subject.get_int('spec', 'replicas') or 0 -> subject.get_int('spec', 'replicas')": the API server gives every workload that can be scaled a count
  "_plan_step_return: stopped_pods=(subject.get_int(\"spec\", \"replicas\") or 0) if is_stopped else 0,: 0 -> 1": the API server gives every workload that can be scaled a count
  "_require_storable_values: build_reversal(0, write, uid=\"\", earlier=read_object(earlier), written=read_object(written)): 0 -> 1": the number and the uid of these reversals are not compared
  "_require_storable_values: build_reversal(0, write, uid=\"\", earlier=read_object(earlier), written=read_object(written)): '' -> 'XX'": the number and the uid of these reversals are not compared
  "add_place_terms: if not effective_policy.changes.not_production or _has_objection(proposal, record, effective_policy):: not effective_policy.changes.not_production or _has_objection(proposal, record, effective_policy) -> _has_objection(proposal, record, effective_policy)": without this shortcut a later test gives the same answer
  "add_place_terms: if has_task or not allows_one_signature(list_confined_namespaces(preview)):: has_task or not allows_one_signature(list_confined_namespaces(preview)) -> has_task": without this shortcut a later test gives the same answer
  "inherit_place_terms: if not kept.confined_to or _has_objection(proposal, record, effective_policy):: not kept.confined_to or _has_objection(proposal, record, effective_policy) -> _has_objection(proposal, record, effective_policy)": without this shortcut a later test gives the same answer
  "list_confined_namespaces: _can_reach_further(KubeObject(version)) for pair in preview.versions for version in pair if version: without if version": an empty object has no label and exposes nothing
  "list_confined_namespaces: kind = \"pods\" if isinstance(write, Evict) else write.kind: 'pods' -> 'XXpods'": any kind of the core group does
  "_may_gain_access: return False: return -> return None": the caller only tests whether it is true
  "list_sent_numbers: audit: AuditLog, original: Proposal, *, except_digest: str = \"\", is_read_back: bool = False: '' -> 'XX'": any text that is no digest does
  "read_step_stages: return {record.get_int(\"step\") or 0: record.get_text(\"state\") for record in records}: record.get_int('step') or 0 -> record.get_int('step')": a record without a step is looked up under neither key
  "plan_keeping: end = None: end = None": the mutant is the same code
  "plan_keeping: card = parse_stored_card(signed_end.row.card or {}): signed_end.row.card or {} -> signed_end.row.card": the seal of the card was verified, so there is one
  "_describe_keeping: effect = \"stays longer\" if end.at > present_time else \"goes back earlier\": end.at > present_time -> end.at >= present_time": equal times were refused before
  "ReturnBuilder._build_proposal: id=\"\",: '' -> 'XX'": the caller replaces the id
  "survey_return: predict_object_after_write(reversal.build_write(document), document) or {}: predict_object_after_write(reversal.build_write(document), document) or {} -> predict_object_after_write(reversal.build_write(document), document)": a patch always leaves an object
  "describe_held_rollouts: return \"; \".join(dict.fromkeys(filter(None, causes))): '; ' -> 'XX; '": only the wording between two causes
  "_fetch_document: return context.cluster.get(write.kind, write.name, write.namespace or None).raw: write.namespace or None -> write.namespace": a reader takes an empty namespace for none
  "_fetch_document: return {}: return -> return None": the caller only tests whether it is true
  "plan_keeping: assessment = Assessment(: without min_quorum=original.min_quorum": only a draft has a floor, and a draft cannot end
  ": CountedChanges = Literal[\"all\", \"confined\", \"others\"]: CountedChanges = None": *type
  ": CountedChanges = Literal[\"all\", \"confined\", \"others\"]: 'all' -> 'XXall'": *type
  ": CountedChanges = Literal[\"all\", \"confined\", \"others\"]: 'confined' -> 'XXconfined'": *type
  ": CountedChanges = Literal[\"all\", \"confined\", \"others\"]: 'others' -> 'XXothers'": *type
  "compute_terms_digest: **({\"others\": requirements.others} if requirements.requester_seats else {}),: 'others' -> 'XXothers'": &key the name of a key in a digest, which is only compared with one made the same way
  "compute_terms_digest: **({\"alone_groups\": [*requirements.alone_groups]} if requirements.alone_groups else {}),: 'alone_groups' -> 'XXalone_groups'": *key
  "has_same_terms: switches = dict(zip(REQUESTER_SWITCHES, values, strict=True)): without strict=True": the values are made from these very names
  "has_same_terms: switches = dict(zip(REQUESTER_SWITCHES, values, strict=True)): True -> False": the values are made from these very names
  "describe_missing_approvals: for signer in _list_signers(decisions if proposal.confined_to else (), effective_policy): decisions if proposal.confined_to else () -> decisions": without this shortcut a later test gives the same answer
  "can_sign_alone: if not proposal.confined_to or person.id in effective_policy.collect_linked_ids(: not proposal.confined_to or person.id in effective_policy.collect_linked_ids(*proposal.earlier_authors) -> person.id in effective_policy.collect_linked_ids(*proposal.earlier_authors)": without this shortcut a later test gives the same answer
  "EffectivePolicy.can_sign_alone: if not alone_groups:: if -> if False": without this shortcut a later test gives the same answer
  "PreflightValidator._resolve_action_and_connection: write_digests=proposal.writes or (),: proposal.writes or () -> proposal.writes": a proposal that signed no writes was refused before
  "_EndAction.resolve_target: return Target(args.cluster, \"changes\", \"\".join(args.namespaces[:1]), args.change): '' -> 'XX'": at most one text is joined
  "KeepChange.preview_offline: def preview_offline(self, args: EndArgs, context: ActionContext, *, allow_owned: bool = False) -> Preview:: False -> True": the argument is not used
  "KeepChange.preview_with_dry_run: self, args: EndArgs, context: ActionContext, previewer: Previewer, *, allow_owned: bool = False: False -> True": the argument is not used
  "RestoreArgs: restarted_at: str = \"\": '' -> 'XX'": the arguments of a return always name it, and the executor refuses any others
  "RestoreFields.compute_blast_radius: predict_object_after_write(self.write(args, observed), observed.object.raw) or {}: predict_object_after_write(self.write(args, observed), observed.object.raw) or {} -> predict_object_after_write(self.write(args, observed), observed.object.raw)": a patch of an object always gives an object; the default is for the type checker
  "describe_held_rollout: return \"; \".join(build_unreplaced_pod_warnings(subject)): '; ' -> 'XX; '": there is at most one warning to join
  "_LastCheck: state_digest: str = \"\": '' -> 'XX'": neither text is a digest
  "SequenceRun._run_return: return self.build_result(self._get_record(failed_steps[0]).evidence.partition(\"\\n\")[0]): '\\n' -> 'XX\\n'": only how many lines of the evidence the note of a failed return quotes
  "read_effect_fields: after = KubeObject(predict_object_after_write(write, subject.raw) or {}): predict_object_after_write(write, subject.raw) or {} -> predict_object_after_write(write, subject.raw)": a patch of an object always gives an object; the default is for the type checker
  "_read_replacement_template: kind, name = pod.controller or (\"\", \"\"): '' -> 'XX'": neither text is a kind that replaces pods, so the name is not used
  "has_other_stamp: subject = cluster.get(target.kind, target.name, target.namespace or None): target.namespace or None -> target.namespace": the reader takes an empty namespace as none
  "concerns_node_access: subjects = [KubeObject(version) for pair in preview.versions for version in pair if version]: without if version": an empty object has no access to a node and steers nothing
  "collect_addressed_namespaces: if not after:: if -> if False": an empty object has no hosts
  "collect_addressed_namespaces: old_hosts = Counter(_iter_hosts(\"\", read_content(before)) if before else ()): _iter_hosts('', read_content(before)) if before else () -> _iter_hosts('', read_content(before))": an empty object has no hosts
  "collect_addressed_namespaces: old_hosts = Counter(_iter_hosts(\"\", read_content(before)) if before else ()): '' -> 'XX'": an empty object has no hosts
  "collect_addressed_namespaces: new_hosts = Counter(_iter_hosts(\"\", read_content(after))) - old_hosts: '' -> 'XX'": a document is a mapping, whose entries bring their own keys
  "_steers_workload: return False: return -> return None": the caller only tests whether it is true
  "_iter_hosts: yield from ((key, host) for host, _ in iter_setting_hosts(Setting(key, value.lower(), \"\"))): '' -> 'XX'": the place of a setting is not read here
  "_iter_host_namespaces: if (target := alias.get_text(\"spec\", \"externalName\").rstrip(\".\")) and host not in aliases:: '.' -> 'XX.'": the API server accepts only lower-case host names, so none ends with X
  "EndSchedule._skip_return: undo_columns = {}: undo_columns = None": the columns are only written if they are true
  "EndSchedule._store_step: if ending and step.is_news:: ending and step.is_news -> step.is_news": a step that is news always has an ending; the test is for the type checker
  "EndSchedule._store_step: if ending and step.starts_return:: ending and step.starts_return -> step.starts_return": a step that starts a return always has an ending; the test is for the type checker
  "build_undo_columns: replace(record, stage=\"not made\") if number in back_numbers else record: 'not made' -> 'XXnot made'": the undo only asks whether a step is applied, and these records are not stored
  "GitOpsPause.read_current_state: paused_deployer = predict_object_after_write(self.write(args, observed), deployer.raw) or {}: predict_object_after_write(self.write(args, observed), deployer.raw) or {} -> predict_object_after_write(self.write(args, observed), deployer.raw)": a patch of an object always gives an object; the default is for the type checker
  "OutdatedProposals.close_outdated: reason = \"\": reason = None": the reason is only tested for being true
  "OutdatedProposals._find_reason: return \"\": return -> return None": the caller only tests whether it is true
  ": OPEN_GRANT = OpenGrant.model_construct(verbs=[\"patch\", \"create\", \"delete\"], fields=[]): without fields=[]": the field has this default
  "EditSettings.is_open: return False: return -> return None": the callers only test whether it is true
  "is_forbidden_group: return any(f\".{group}\".endswith(f\".{forbidden_group}\") for forbidden_group in FORBIDDEN_GROUPS): '.' -> 'XX.'": only the end of the text is compared
  "CommandOutputs.can_read_output: return False: return -> return None": the callers only test whether it is true
  "CommandOutputs.can_read_shared_output: and self.has_log_access(principal, pod, str(proposal.args.get(\"container\", \"\"))): '' -> 'XX'": the proposal of a command always names its container
  ": Write = (: Write = None": *type
  "cache_connection: reader = cast(\"ClusterReads\", _CachedClient(connection.context.cluster, answers)): 'ClusterReads' -> 'XXClusterReads'": *type
  "cache_connection: previewer = connection.previewer and cast(\"Previewer\", _CachedClient(connection.previewer, answers)): 'Previewer' -> 'XXPreviewer'": *type
  "_allows_template_edit_alone: return False: return -> return None": the callers only test whether it is true
  "_is_open_and_harmless: return False: return -> return None": the callers only test whether it is true
  "_read_reached_namespaces: return (): return -> return None": no namespace and None both allow nobody to sign alone, and equal no signed list
  "_is_open_and_harmless: return bool(namespaces) and all(map(context.edits.is_open, namespaces)): bool(namespaces) and all(map(context.edits.is_open, namespaces)) -> all(map(context.edits.is_open, namespaces))": a change without confined namespaces is never signed alone
  "_names_cluster_object.collect_names: } - {\"\"}: '' -> 'XX'": every document gives the empty name, so it is never new
  "_LimitedSocket.gettimeout: if remaining_seconds <= 0:: remaining_seconds <= 0 -> remaining_seconds < 0": only the instant at which the time limit begins
  ": CommandEnd = Literal[\"exit\", \"time limit\", \"output limit\"]: CommandEnd = None": *type
  ": CommandEnd = Literal[\"exit\", \"time limit\", \"output limit\"]: 'exit' -> 'XXexit'": *type
  ": CommandEnd = Literal[\"exit\", \"time limit\", \"output limit\"]: 'time limit' -> 'XXtime limit'": *type
  ": CommandEnd = Literal[\"exit\", \"time limit\", \"output limit\"]: 'output limit' -> 'XXoutput limit'": *type
  "SignedSender._fetch_object: return self._context.cluster.get(kind, name, namespace or None): namespace or None -> namespace": a reader takes an empty namespace for none
  "_ResultWithOutput.to_outcome_json: return {**super().to_outcome_json(evidence), COMMAND_OUTPUT_KEY: self.output.model_dump(mode=\"json\")}: without mode='json'": *text
  "_ResultWithOutput.to_outcome_json: return {**super().to_outcome_json(evidence), COMMAND_OUTPUT_KEY: self.output.model_dump(mode=\"json\")}: 'json' -> 'XXjson'": *text
  "SequenceRun.run_all_writes_first: for step, record in zip(self._steps, self._records, strict=True): without strict=True": a planned run has one record for each step
  "SequenceRun.run_all_writes_first: for step, record in zip(self._steps, self._records, strict=True): True -> False": a planned run has one record for each step
  "SequenceRun.run_all_writes_first: if record.stage == \"made\" and record.intent: record.stage == 'made' and record.intent -> record.stage == 'made'": a step that was made has an intent; the test is for the type checker
  "assess_removal: entry_target = replace(target, kind=entry.resource, namespace=entry.namespace, name=entry.name): without name=entry.name": the rating of a deletion reads only the kind and the namespace
  ": _PARALLEL_LISTS = 8: 8 -> 9": only how many lists are read at once
  "Inventory._objects_by_resource: zip(resources, map_in_threads(self._list_metadata, resources, _PARALLEL_LISTS), strict=True): without strict=True": there is one result for each resource
  "Inventory._objects_by_resource: zip(resources, map_in_threads(self._list_metadata, resources, _PARALLEL_LISTS), strict=True): True -> False": there is one result for each resource
  ": _PARALLEL_LISTS = 8: _PARALLEL_LISTS = None": only how many lists are read at once
  "_iter_checks: if resource == \"pods\" and before.uid and before.labels != after.labels:: resource == 'pods' and before.uid and (before.labels != after.labels) -> resource == 'pods' and before.uid": with equal labels the check gets no key, and refuses nothing

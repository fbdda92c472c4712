"""Builds the edit for a workload that Terraform describes: a `kubernetes_*` resource, a
`kubernetes_manifest`, or `set` of a `helm_release`.

The value is traced to one literal and evaluated again after the edit. It counts as shared if it comes from a
variable or local that is also read elsewhere, a module with several calls, or a file that several
environments load.
"""

from __future__ import annotations

import posixpath
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from pydantic import JsonValue

from interlock.approvals.pull_requests.repositories import Snapshot, Splice, apply_splices
from interlock.approvals.settings import TerraformFolder
from interlock.core.clusters.object_diff import FieldChange
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.file_tree import Files, FileTree
from interlock.core.formats.mappings import merge_mappings
from interlock.core.hcl.blocks import Block, parse_hcl_file
from interlock.core.hcl.expressions import Unknown, Value, get_nested_value
from interlock.core.hcl.module_scope import Expression, ModuleScope, RootVariables
from interlock.core.hcl.parser import read_node_text
from interlock.core.text.linear_regex import compile_linear
from interlock.index.code.owner_terraform import parse_kubernetes_kind_from_address
from interlock.tools.iac.edits.chart_values import NOT_RENDERED_NOTE, map_change_to_helm_value
from interlock.tools.iac.edits.fields import (
    EditRefused,
    build_shared_value_error,
    compute_literal_replacement,
    is_same_field_value,
    require_scalar_replacements,
)
from interlock.tools.iac.edits.hcl_values import (
    iter_module_tree,
    iter_source_literals,
    resolve_local_module_folder,
    select_value_at_steps,
)
from interlock.tools.iac.edits.literals import decode_text_file
from interlock.tools.iac.edits.model import CheckedEdit, FileEdit
from interlock.tools.iac.edits.sharing import require_no_symlink_to_file
from interlock.tools.iac.rendering.kubernetes.helm_values import expand_dotted_key

_CHECKED_NOTE = "the value was evaluated before and after, and nothing else in the code reads it"
_EXTERNAL_VARIABLES_NOTE = "variables that are set outside the repository were not seen"
_UPPERCASE_PATTERN = compile_linear("[A-Z]")
_NUMBER_PATTERN = compile_linear(r"[0-9]+(?:\.[0-9]+)?")
_SAFE_VALUE_PATTERN = compile_linear(r"[A-Za-z0-9_./@+:=, -]+")
_CONDITIONAL_COUNT_PATTERN = compile_linear(r"(?s).*\?\s*(?:1\s*:\s*0|0\s*:\s*1)\s*")
_BLOCK_NAME_BY_FIELD = {"containers": "container", "initContainers": "init_container"}


@dataclass(frozen=True)
class _Resource:
    module: ModuleScope
    path: str
    block: Block

    def __str__(self) -> str:
        return f"{self.block.name} in {self.path}"

    def get_attribute_expression(self, block: Block, name: str) -> Expression | None:
        attribute = block.attributes.get(name)
        return Expression(self.module, self.path, attribute.expression) if attribute else None

    def evaluate_attribute(self, block: Block, name: str) -> Value:
        expression = self.get_attribute_expression(block, name)
        return expression.value if expression else None


@dataclass(frozen=True)
class _Setting:
    """The place where a resource sets a field. `steps` is the key path into the value of `expression`."""

    expression: Expression
    steps: tuple[str, ...]
    change: FieldChange

    def has_value(self, expected: JsonValue) -> bool:
        value = select_value_at_steps(self.expression.value, self.steps)
        return isinstance(value, str | int | float) and (
            str(value) == str(expected) or is_same_field_value(self.change, value, expected)
        )


def build_terraform_edit(
    snapshot: Snapshot, *, root: TerraformFolder, subject: KubeObject, changes: Sequence[FieldChange]
) -> CheckedEdit:
    """Build the edit of the Terraform code that makes `changes` to the live object `subject`.

    Raises EditRefused, with the name of the file, if there is no such edit.
    """
    resource = _find_resource_for_object(snapshot.files, root, subject)
    require_scalar_replacements(changes, str(resource))
    if _is_helm_release(resource):
        changes = [_map_change_to_release_value(resource, subject, change) for change in changes]
    edits = [
        _build_setting_edit(snapshot, resource, _locate_field_setting(resource, change)) for change in changes
    ]
    paths = sorted({path for path, _ in edits})
    if len(paths) > 1:
        raise EditRefused(
            f"the values are in two files, {paths[0]} and {paths[1]}", hint="request each by itself"
        )
    edit = FileEdit(paths[0], tuple(splice for _, splice in edits))
    edited_resource = _find_resource_for_object(
        {**snapshot.files, edit.path: apply_splices(snapshot.files[edit.path], edit.splices)}, root, subject
    )
    for change in changes:
        if not _locate_field_setting(edited_resource, change).has_value(change.after):
            raise EditRefused(f"{change.dotted_path} is computed in {resource}: no one literal gives it")
    notes = [_EXTERNAL_VARIABLES_NOTE]
    if _is_helm_release(resource):
        notes.append(NOT_RENDERED_NOTE)
    return CheckedEdit(edit, (_CHECKED_NOTE,), tuple(notes))


def _find_resource_for_object(files: Files, root: TerraformFolder, subject: KubeObject) -> _Resource:
    matching_resources = [
        resource
        for module in iter_module_tree(
            ModuleScope(FileTree(files), root.folder, RootVariables(root.var_files))
        )
        for path, block in module.blocks
        if block.kind == "resource"
        and _is_resource_for_object(resource := _Resource(module, path, block), subject)
    ]
    if len(matching_resources) != 1:
        locations = ", ".join(map(str, matching_resources[:3])) or f"{root.folder or '.'}/"
        raise EditRefused(
            f"{len(matching_resources) or 'no'} resources with a name that the files tell describe {subject}: {locations}"
        )
    (resource,) = matching_resources
    for path, block in resource.module.blocks:
        if (block.kind, block.name) == ("resource", resource.block.name) and block is not resource.block:
            raise EditRefused(f"{path} overrides {resource}")
    return resource


def _is_helm_release(resource: _Resource) -> bool:
    return resource.block.name.startswith("helm_release.")


def _is_resource_for_object(resource: _Resource, subject: KubeObject) -> bool:
    block, name = resource.block, subject.name
    if _is_helm_release(resource):
        name = subject.annotations.get("meta.helm.sh/release-name", "")
        kind, identity = (
            subject.kind,
            [resource.evaluate_attribute(block, key) for key in ("name", "namespace")],
        )
    elif block.name.startswith("kubernetes_manifest."):
        manifest = resource.evaluate_attribute(block, "manifest")
        kind = str(get_nested_value(manifest, ["kind"]))
        identity = [get_nested_value(manifest, ["metadata", key]) for key in ("name", "namespace")]
    elif block.name.startswith("kubernetes_") and block.find_nested_blocks("metadata"):
        kind = parse_kubernetes_kind_from_address(block.name)
        identity = [
            resource.evaluate_attribute(block.find_nested_blocks("metadata")[0], key)
            for key in ("name", "namespace")
        ]
    else:
        return False
    # A namespace often refers to another resource, whose name only the state knows.
    matches_namespace = isinstance(identity[1], Unknown) or (identity[1] or "default") == subject.namespace
    return kind.lower() == subject.kind.lower() and identity[0] == name and matches_namespace


def _map_change_to_release_value(
    resource: _Resource, subject: KubeObject, change: FieldChange
) -> FieldChange:
    """Convert a change of the workload into a change of one `set` value of the Helm release."""
    values: dict[str, JsonValue] = {}
    for name, (expression, steps) in _iter_helm_set_values(resource):
        value = select_value_at_steps(expression.value, steps)
        values = merge_mappings(
            values, expand_dotted_key(name, value if isinstance(value, str | int | float) else None)
        )
    names = [
        str(resource.evaluate_attribute(resource.block, key)).rpartition("/")[2] for key in ("name", "chart")
    ]
    return map_change_to_helm_value(values, subject, change, names, f"`set` of {resource}")


def _locate_field_setting(resource: _Resource, change: FieldChange) -> _Setting:
    if _is_helm_release(resource):
        return _Setting(*dict(_iter_helm_set_values(resource))[".".join(change.path)], change)
    if manifest := resource.get_attribute_expression(resource.block, "manifest"):
        return _Setting(manifest, change.path, change)
    block, steps = resource.block, list(change.path)
    while steps:
        step = steps.pop(0)
        name = _BLOCK_NAME_BY_FIELD.get(step) or _UPPERCASE_PATTERN.sub(
            lambda match: f"_{match[0].lower()}", step
        )
        if expression := resource.get_attribute_expression(block, name):
            return _Setting(expression, tuple(steps), change)
        blocks = block.find_nested_blocks(name)
        if steps and steps[0].startswith("["):
            block_name = steps.pop(0)[1:-1]
            blocks = tuple(
                nested_block
                for nested_block in blocks
                if resource.evaluate_attribute(nested_block, "name") == block_name
            )
        if len(blocks) != 1:
            break
        block = blocks[0]
    raise EditRefused(f"{resource} does not set {change.dotted_path}, or computes it in a dynamic block")


def _iter_helm_set_values(resource: _Resource) -> Iterator[tuple[str, tuple[Expression, tuple[str, ...]]]]:
    """Yield the name and location of each `set` value of a Helm release.

    `set` is a block up to version 2 of the provider, and a list from version 3 on.
    """
    for block in resource.block.find_nested_blocks("set"):
        if expression := resource.get_attribute_expression(block, "value"):
            yield str(resource.evaluate_attribute(block, "name")), (expression, ())
    set_list = resource.get_attribute_expression(resource.block, "set")
    set_entries = set_list.value if set_list else None
    for set_entry in set_entries if isinstance(set_entries, list) else ():
        name = str(get_nested_value(set_entry, ["name"]))
        if set_list:
            yield name, (set_list, (f"[{name}]", "value"))


def _build_setting_edit(snapshot: Snapshot, resource: _Resource, setting: _Setting) -> tuple[str, Splice]:
    change = setting.change
    value = select_value_at_steps(setting.expression.value, setting.steps)
    if isinstance(value, Unknown):
        raise EditRefused(
            f"{change.dotted_path} is computed at {setting.expression}: no one literal gives it"
        )
    if not setting.has_value(change.before):
        code_only = replace(setting.expression, module=setting.expression.module.without_variables)
        if (
            not isinstance(value, int | float)
            and select_value_at_steps(code_only.value, setting.steps) != value
        ):
            value = "another value"  # a variable may hold a secret
        raise EditRefused(
            f"{setting.expression} gives {change.dotted_path} as {value}, and the cluster has {change.before}",
            hint="apply what is in the repository first, or name the var_files of this cluster in the settings",
        )
    for literal, shared_with in iter_source_literals(setting.expression, setting.steps):
        if splice := _build_hcl_literal_splice(snapshot.files, literal, change):
            require_no_symlink_to_file(snapshot, literal.path, str(literal))
            if shared_with:
                raise build_shared_value_error(str(literal), shared_with)
            _require_literal_not_shared(snapshot, resource, literal, change)
            return literal.path, splice
    raise EditRefused(f"{change.dotted_path} is computed at {setting.expression}: no one literal gives it")


def _build_hcl_literal_splice(files: Files, literal: Expression, change: FieldChange) -> Splice | None:
    literal_text, file = read_node_text(literal.node), decode_text_file(files[literal.path])
    text = literal_text.lstrip(":@")  # the text after an interpolation, as in "${var.repository}:1.2"
    value = compute_literal_replacement(change, text)
    if file is None or value is None or not _SAFE_VALUE_PATTERN.fullmatch(value):
        return None
    row, column = literal.node.start_point
    start = (
        sum(len(line) + 1 for line in file.text.split("\n")[:row])
        + column
        + (row == 0 and file.text[0] == "\ufeff")
    )
    # Columns count bytes, so the position is wrong after a non-ASCII character.
    if not file.text[start - column : start].isascii() or not file.text.startswith(literal_text, start):
        return None
    needs_no_quotes = literal.node.type != "numeric_lit" or _NUMBER_PATTERN.fullmatch(value)
    return file.build_splice(
        start + len(literal_text) - len(text),
        start + len(literal_text),
        value if needs_no_quotes else f'"{value}"',
    )


def _require_literal_not_shared(
    snapshot: Snapshot, resource: _Resource, literal: Expression, change: FieldChange
) -> None:
    location = str(literal)
    for lifecycle in resource.block.find_nested_blocks("lifecycle"):
        ignored = lifecycle.attributes.get("ignore_changes")
        if ignored and any(
            word in read_node_text(ignored.expression).lower() for word in ("all", "spec", "set", "manifest")
        ):
            raise EditRefused(
                f"{resource} has ignore_changes, so Terraform may leave {change.dotted_path} as it is"
            )
    _require_single_instance(resource.block, resource.path, location)
    module, is_at_or_above_literal = resource.module, False
    while module.caller:
        is_at_or_above_literal |= module is literal.module
        if is_at_or_above_literal and (module_calls := _list_module_calls(snapshot.files, module.folder))[1:]:
            raise build_shared_value_error(
                location, f"every call of that module: {', '.join(module_calls[:3])}"
            )
        module, call = module.caller
        for path, block in module.blocks:
            if (block.kind, block.name) == ("module", call):
                _require_single_instance(block, path, location)
    _require_single_environment(snapshot.files, module, literal)


def _require_single_instance(block: Block, path: str, location: str) -> None:
    count = block.attributes.get("count")
    if "for_each" in block.attributes or (
        count and not _CONDITIONAL_COUNT_PATTERN.fullmatch(read_node_text(count.expression))
    ):
        raise build_shared_value_error(location, f"every instance of {block.name} in {path}")


def _list_module_calls(files: Files, folder: str) -> list[str]:
    """Return the locations that call a module: blocks of any Terraform code in the repository, and Terragrunt
    files that name its folder.
    """
    name = posixpath.basename(folder).encode()
    mentioning_files = {
        path: content
        for path, content in files.items()
        if path.endswith((".tf", ".tofu", ".hcl")) and name in content
    }
    calls = [path for path in mentioning_files if path.endswith(".hcl") and not path.endswith(".lock.hcl")]
    for path, content in mentioning_files.items():
        parsed = parse_hcl_file(content, path)
        calls += [
            f"{path}:{block.line}"
            for block in (parsed.blocks if parsed else ())
            if resolve_local_module_folder(posixpath.dirname(path), block) == folder
        ]
    return calls


def _require_single_environment(files: Files, root: ModuleScope, literal: Expression) -> None:
    """Raise EditRefused if the literal also applies to other environments.

    Environments that use the same root module differ only by their own variable files.
    """
    variable_files = list(root.variable_files)
    has_named_files = bool(root.variables and root.variables.var_files)
    if has_named_files and literal.path == variable_files[-1]:
        return
    prefix = f"{root.folder}/" if root.folder else ""
    environment_files = [
        path
        for path in files
        if path.startswith(prefix) and path.endswith(".tfvars") and path not in variable_files
    ]
    environment_files += [path for path, _ in root.blocks if b"terraform.workspace" in files[path]]
    environment_files += _list_module_calls(files, root.folder) if root.folder else []
    if has_named_files or environment_files:
        raise build_shared_value_error(
            str(literal),
            f"other environments of {root.folder or '.'}/: see {(environment_files or variable_files)[-1]}",
        )

"""The `image_status` tool. A registry that cannot be read leaves the cluster's facts in the result."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing, suppress

from pydantic import Field

from interlock.core.errors import BadInput, NotServed, find_similar_names
from interlock.core.evidence.model import QueryLocator
from interlock.core.evidence.provenance import SourceRead, report_source_reads
from interlock.core.formats.image_names import MAX_REFERENCE_LENGTH, ImageReference, parse_image_reference
from interlock.core.formats.mappings import group_items
from interlock.core.text.wording import format_count
from interlock.tools.analysis.dependencies.graph import resolve_subject_namespace
from interlock.tools.analysis.dependencies.inventory import Inventory
from interlock.tools.analysis.images.report import ImageReport, ImageState, PulledImage, render_image_report
from interlock.tools.analysis.images.scans import find_scans
from interlock.tools.analysis.images.usage import (
    ImageUse,
    find_image_uses,
    find_node_platforms,
    find_workload_images,
)
from interlock.tools.sources.registries.builds import (
    READ_ERRORS,
    describe_read_error,
    normalize_platform,
    read_stored_image,
)
from interlock.tools.sources.registries.client import Registries, RepositoryClient
from interlock.tools.tool import Args, Context
from interlock.tools.typed_tool import TypedResult, TypedTool

_MAX_IMAGES = 10
_MAX_COMPARED_DIGESTS = 5


class ImageStatusArgs(Args):
    """One image, or the images of a workload or namespace."""

    image: str = Field("", max_length=MAX_REFERENCE_LENGTH, description="such as ghcr.io/shop/api:1.4")
    name: str = Field("", max_length=253, description="a workload, instead of `image`")
    namespace: str = Field("", description="alone: all its images")
    platform: str = Field(
        "", pattern=r"^[a-z0-9_/]{0,40}$", description="such as linux/arm64; empty: that of the pods' nodes"
    )
    vulnerability: str = Field("", max_length=100, description="list only this CVE or package")
    cluster: str = Field("", description="empty: the default cluster")


class ImageStatus(TypedTool[ImageStatusArgs, ImageReport]):
    """The tool that compares a registry's images with those of the pods."""

    name = Registries.tool
    title = "Inspect a container image"
    description = (
        "Whether an image's tag exists in its registry, for which architectures, whether it has moved from the "
        "digest that pods run, the commit it was built from, and the vulnerabilities that a scanner reported."
    )
    systems = ("registries",)
    cost = "moderate"
    args = ImageStatusArgs
    data = ImageReport

    def read_data(self, args: ImageStatusArgs, context: Context) -> TypedResult[ImageReport]:
        reader = _ImageReader(args, context)
        uses_by_image = reader.find_images()
        references = list(uses_by_image)
        if omitted_count := len(references[_MAX_IMAGES:]):
            reader.limits.append(f"{omitted_count} more images are left out: name a workload or an image")
        states = [reader.read_state(image, uses_by_image[image]) for image in references[:_MAX_IMAGES]]
        echoes = [f"none that matches {args.vulnerability}"]
        is_in_cluster = any(uses_by_image.values()) or any(state.scans for state in states)
        if not is_in_cluster and all(state.exists is None for state in states):
            echoes += [args.image, *map(str, references)]
        return TypedResult(
            kind="report",
            subject="",
            data=ImageReport(images=states, vulnerability=args.vulnerability),
            locators=tuple(QueryLocator(system="images", query=state.image) for state in states),
            limits=tuple(dict.fromkeys(reader.limits)),
            summary=format_count(len(states), "image"),
            says_none_found=not states,
            echoes=tuple(echoes) if states else None,
        )

    def render_data(self, report: ImageReport) -> str:
        return render_image_report(report)


class _ImageReader:
    """The reads of one call. `limits` says what could not be read."""

    def __init__(self, args: ImageStatusArgs, context: Context) -> None:
        self._args = args
        self._context = context
        self._namespace = args.namespace
        self._inventory: Inventory | None = None
        self.limits = ["no cluster is configured, so pods were not read"]
        if context.resolve_cluster_name(args.cluster):
            self._inventory = Inventory(context.get_cluster_reader(args.cluster))
            self.limits = self._inventory.limits

    def find_images(self) -> dict[ImageReference, list[ImageUse]]:
        args = self._args
        if self._inventory and not args.image and (args.name or args.namespace):
            self._namespace = resolve_subject_namespace(self._inventory, args.namespace, args.name)
            return find_workload_images(self._inventory, self._namespace, args.name)
        reference = parse_image_reference(args.image.strip())
        if reference is None or args.name:
            raise BadInput(
                "give either a valid image reference, or a workload of a configured cluster",
                hint="such as image=ghcr.io/shop/api:1.4 or name=checkout",
            )
        if self._inventory is None:
            return {reference: []}
        return {reference: find_image_uses(self._inventory, reference, args.namespace)}

    def read_state(self, reference: ImageReference, uses: Sequence[ImageUse]) -> ImageState:
        state = self._read_cluster_state(reference, uses)
        try:
            with closing(self._open_repository(reference)) as client:
                state = self._add_stored_image(client, reference, state)
                pulled_images = [
                    self._compare_pulled_image(client, reference, image, state)
                    for image in state.pulled[:_MAX_COMPARED_DIGESTS]
                ]
        except READ_ERRORS as error:
            self.limits.append(f"not read: {describe_read_error(error)}")
            return state
        return state.model_copy(update={"pulled": pulled_images + state.pulled[_MAX_COMPARED_DIGESTS:]})

    def _read_cluster_state(self, reference: ImageReference, uses: Sequence[ImageUse]) -> ImageState:
        platforms = {normalize_platform(self._args.platform)} if self._args.platform else set()
        scans = []
        if self._inventory:
            platforms = platforms or find_node_platforms(self._inventory, uses)
            namespaces = {self._namespace, *(use.pod.namespace for use in uses)} - {""}
            scans = find_scans(self._inventory, reference, namespaces, self._args.vulnerability)
        return ImageState(
            image=str(reference),
            needed_platforms=sorted(platforms),
            pulled=_group_uses_by_digest(uses),
            scans=scans,
        )

    def _open_repository(self, reference: ImageReference) -> RepositoryClient:
        registries = self._context.get_backend(Registries)
        if registries is None or not (name := registries.find_registry_name(reference.host)):
            raise NotServed(
                f"the registry {reference.host} is not connected", hint="add it to registries.sources"
            )
        self._context.require_permission(registries.build_request(registries.tool, name, self._namespace))
        client = registries.open_repository(name, reference.repository)
        report_source_reads([SourceRead(registries.prefix + name)])
        return client

    def _add_stored_image(
        self, client: RepositoryClient, reference: ImageReference, state: ImageState
    ) -> ImageState:
        tag_or_digest = reference.digest or reference.tag
        stored_image = read_stored_image(client, tag_or_digest, state.needed_platforms, self.limits)
        fields: dict[str, object] = {"exists": stored_image is not None, "stored": stored_image}
        if stored_image:
            fields["missing_platforms"] = stored_image.list_missing_platforms(state.needed_platforms)
        elif not reference.digest:
            with suppress(*READ_ERRORS):  # a login that may pull cannot always list
                fields["similar_tags"] = find_similar_names(reference.tag, client.fetch_tags(), limit=5)
        return state.model_copy(update=fields)

    def _compare_pulled_image(
        self, client: RepositoryClient, reference: ImageReference, image: PulledImage, state: ImageState
    ) -> PulledImage:
        if state.stored and state.stored.has_digest(image.digest):
            return image.model_copy(update={"comparison": "same"})
        if reference.digest or not image.has_repository_digest:
            return image
        old_image = read_stored_image(client, image.digest, state.needed_platforms, self.limits)
        old_builds = old_image.builds if old_image else []
        fields: dict[str, object] = {"is_deleted": old_image is None, "builds": old_builds}
        if state.stored:
            # An index also gets a new digest when only an attestation or another platform changes.
            old_digests = {build.config_digest for build in old_builds}
            is_same = state.needed_platforms and old_digests and old_digests <= state.stored.config_digests
            fields["comparison"] = "same" if is_same else "moved"
        return image.model_copy(update=fields)


def _group_uses_by_digest(uses: Sequence[ImageUse]) -> list[PulledImage]:
    uses_by_digest = group_items(uses, lambda use: use.digest)
    return [
        PulledImage(
            digest=digest,
            pods=sorted({f"{use.pod.namespace}/{use.pod.name}" for use in digest_uses}),
            has_repository_digest=any(use.has_repository_digest for use in digest_uses),
        )
        for digest, digest_uses in uses_by_digest.items()
    ]


TOOL = ImageStatus()

"""The data source for OCI registries."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import closing

from interlock.agent.access.source_contract.interface import HealthCheck
from interlock.agent.access.source_contract.named_source import NamedSource
from interlock.agent.access.source_contract.source import RecordingRequest, RecordPart
from interlock.agent.health import Health
from interlock.core.errors import BadInput
from interlock.core.formats.image_names import parse_image_reference
from interlock.tools.sources.registries.builds import read_stored_image
from interlock.tools.sources.registries.client import Registries
from interlock.tools.sources.registries.settings import RegistriesSettings


class RegistrySource(NamedSource[Registries]):
    """The source for `registries.sources`. It has no registries during a replay."""

    name = "registries"
    set_type = Registries
    settings_type = RegistriesSettings
    prefix = Registries.prefix
    systems = frozenset({name})
    toolsets = {"telemetry": ("image_",)}  # noqa: RUF012

    @classmethod
    def plan_recording(cls, request: RecordingRequest) -> Mapping[str, RecordPart]:
        """Report the registries that the recording will lack."""
        if names := request.settings.get_section(RegistriesSettings).sources:
            request.report(f"not recorded: registries ({', '.join(names)})")
        return {}

    def open_backends(self) -> Iterable[object]:
        section = self.runtime.settings.get_section(RegistriesSettings)
        if self.runtime.replay or not section.sources:
            return []
        return [Registries(section, self.runtime.environment)]

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        return super().list_health_checks() if self.find_entries() else {}

    def check_entry_health(self, entries: Registries, name: str) -> Health:
        with closing(entries.open_repository(name)) as client:
            client.check_login()
        settings = entries.configured[name]
        if not settings.sample_image:
            hint = f"name one in registries.sources.{name}.sample_image, such as acme/api:latest"
            return Health(self.name, "warn", f"{name} accepts the login, but no image was read", hint)
        limits = _read_image(entries, name, f"{settings.host}/{settings.sample_image}")
        return Health(self.name, "warn" if limits else "ok", "; ".join([f"{name} answers", *limits]))


def _read_image(registries: Registries, name: str, image: str) -> list[str]:
    """Read an image as the tool does, and return what was not read."""
    reference = parse_image_reference(image)
    if reference is None:
        raise BadInput("sample_image is no image reference", hint="write it like acme/api:latest")
    limits: list[str] = []
    with closing(registries.open_repository(name, reference.repository)) as client:
        if read_stored_image(client, reference.digest or reference.tag, (), limits) is None:
            limits.append(f"its sample_image {image} does not exist")
    return limits


SOURCE = RegistrySource

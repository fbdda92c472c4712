"""Says which data the language models of a turn may receive."""

from __future__ import annotations

from dataclasses import dataclass

from interlock.agent.llm.model_calls import FallbackModel
from interlock.agent.turn.services import TurnServices
from interlock.core.identity import Principal
from interlock.core.policy.egress import Origins, can_send_to_provider


@dataclass(frozen=True)
class TurnModels:
    """`choices` are the primary model and its fallbacks. Without a language model there are none."""

    runtime: TurnServices
    asker: Principal
    choices: list[FallbackModel]

    def can_receive(self, origins: Origins) -> bool:
        """Return whether the policy lets each model, and the checking one, receive data of these origins."""
        providers = [model.provider for model in self.choices]
        if check_model := self.runtime.limits.check_model:
            providers.append(check_model.partition(":")[0])
        return all(
            can_send_to_provider(self.runtime.policy, self.asker, provider, "model", origins)
            for provider in providers
        )

"""Builds the configuration that connects an MCP client to this server.

It writes no file and prints no secret.
"""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from pydantic import JsonValue

SERVER_NAME = "interlock"
TOKEN_ENV_VAR = "INTERLOCK_TOKEN"  # noqa: S105 - not a credential
CALLBACK_PORT = 33418
"""Providers compare the redirect address with a registered one, so the port is fixed."""
ConfigObject = dict[str, JsonValue]


@dataclass(frozen=True)
class McpConnection:
    """How a client reaches this server: by a command that it starts, or at a URL, optionally with a service
    token or a registered OAuth client. `variables` names what the command needs of the environment.
    """

    command: str
    arguments: Sequence[str]
    url: str = ""
    uses_token: bool = False
    client_id: str = ""
    variables: Sequence[str] = ()
    server_name: str = SERVER_NAME


@dataclass(frozen=True)
class McpClient:
    """An MCP client application, with the location and the format of its configuration."""

    config_location: str
    token_hint: str
    build_config: Callable[[McpConnection], ConfigObject]
    is_toml: bool = False

    def render_config(self, connection: McpConnection) -> str:
        """Render the configuration in the format that the client reads."""
        config = self.build_config(connection)
        if not self.is_toml:
            return json.dumps(config, indent=2)
        lines = [f"{key} = {json.dumps(value, ensure_ascii=False)}" for key, value in config.items()]
        return "\n".join([f"[mcp_servers.{connection.server_name}]", *lines])

    def describe_config_location(self, connection: McpConnection) -> str:
        """Describe where to put the configuration and, if a token is used, where the client gets it."""
        return f"{self.config_location}; {self.token_hint}" if connection.uses_token else self.config_location


def _build_vscode_config(connection: McpConnection) -> ConfigObject:
    entry = _build_server_entry(connection, "${env:%s}", "${input:interlock-token}")
    if connection.client_id:
        entry["oauth"] = {"clientId": connection.client_id}
    config: ConfigObject = {
        "servers": {connection.server_name: {"type": "http" if connection.url else "stdio", **entry}}
    }
    if connection.uses_token:
        config["inputs"] = [
            {"type": "promptString", "id": "interlock-token", "description": "Token", "password": True}
        ]
    return config


def _build_cursor_config(connection: McpConnection) -> ConfigObject:
    entry = _build_server_entry(connection, "${env:%s}", f"${{env:{TOKEN_ENV_VAR}}}")
    if connection.client_id:
        entry["auth"] = {"CLIENT_ID": connection.client_id}
    return {"mcpServers": {connection.server_name: entry}}


def _build_claude_config(connection: McpConnection) -> ConfigObject:
    entry = _build_server_entry(connection, "${%s:-}", f"${{{TOKEN_ENV_VAR}}}")
    if connection.url:
        entry["type"] = "http"
    if connection.client_id:
        entry["oauth"] = {"clientId": connection.client_id, "callbackPort": CALLBACK_PORT}
    return {"mcpServers": {connection.server_name: entry}}


def _build_zed_config(connection: McpConnection) -> ConfigObject:
    entry = _build_server_entry(connection, "", "TOKEN")
    if connection.client_id:
        entry["oauth"] = {"client_id": connection.client_id}
    return {"context_servers": {connection.server_name: entry}}


def _build_gemini_config(connection: McpConnection) -> ConfigObject:
    entry = _build_server_entry(connection, "${%s}", f"${{{TOKEN_ENV_VAR}}}")
    if connection.url:
        entry["type"] = "http"
    if connection.client_id:
        redirect_uri = f"http://localhost:{CALLBACK_PORT}/oauth/callback"
        entry["oauth"] = {"enabled": True, "clientId": connection.client_id, "redirectUri": redirect_uri}
    return {"mcpServers": {connection.server_name: entry}}


def _build_codex_config(connection: McpConnection) -> ConfigObject:
    entry = _build_server_entry(connection, "", "")
    if connection.variables:
        entry["env_vars"] = [*connection.variables]
    if connection.uses_token:
        entry["bearer_token_env_var"] = TOKEN_ENV_VAR
    if connection.client_id:
        entry["oauth.client_id"] = connection.client_id
        entry["oauth.callback_port"] = CALLBACK_PORT
    entry["tool_timeout_sec"] = 600  # as long as a question may take by default
    return entry


def _build_server_entry(
    connection: McpConnection, variable_template: str, token_placeholder: str
) -> ConfigObject:
    """Build the keys that clients share. An empty template or placeholder means that the client has no such syntax."""
    if connection.url:
        entry: ConfigObject = {"url": connection.url}
    else:
        entry = {"command": connection.command, "args": [*connection.arguments]}
    if connection.uses_token and token_placeholder:
        entry["headers"] = {"Authorization": f"Bearer {token_placeholder}"}
    if connection.variables and variable_template:
        entry["env"] = {name: variable_template % name for name in connection.variables}
    return entry


def build_wsl_connection(command: str, arguments: Sequence[str], distribution: str) -> McpConnection:
    """Build the connection of a Windows client. A login shell supplies the PATH and the variables inside WSL."""
    selection = ["--distribution", distribution] if distribution else []
    script = shlex.join(["exec", command, *arguments])
    return McpConnection("wsl.exe", [*selection, "--exec", "bash", "-lc", script])


_ENV_TOKEN_HINT = f"the token is taken from ${TOKEN_ENV_VAR}"
CLIENTS: Mapping[str, McpClient] = {
    "vscode": McpClient(
        ".vscode/mcp.json of the workspace", "VS Code asks for the token once", _build_vscode_config
    ),
    "cursor": McpClient(
        ".cursor/mcp.json of the project, or ~/.cursor/mcp.json", _ENV_TOKEN_HINT, _build_cursor_config
    ),
    "claude": McpClient(".mcp.json of the project", _ENV_TOKEN_HINT, _build_claude_config),
    "codex": McpClient("~/.codex/config.toml", _ENV_TOKEN_HINT, _build_codex_config, is_toml=True),
    "gemini": McpClient("~/.gemini/settings.json", _ENV_TOKEN_HINT, _build_gemini_config),
    "zed": McpClient("settings.json of Zed", "replace TOKEN with the token", _build_zed_config),
}

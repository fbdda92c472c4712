"""`interlock serve --demo` triages the alert of its recording, and the fix can be requested."""

import os
import re
import subprocess

import httpx
import pytest

from tests.support.offer_forms import read_offer_form
from tests.support.preloaded.program import find_preloaded_program

pytestmark = pytest.mark.system


@pytest.fixture
def demo_client(tmp_path, recording):
    command = [find_preloaded_program(), "serve", "--demo", "--replay", recording, "--port=0"]
    environment = {**os.environ, "XDG_CACHE_HOME": str(tmp_path)}
    with subprocess.Popen(
        command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as server:
        try:
            ready_line = next(line for line in server.stdout if "listening on" in line)
            url = re.search(r"http://[\d.:]+", ready_line)[0]
            with httpx.Client(base_url=url, trust_env=False, timeout=120, follow_redirects=True) as client:
                yield client
        finally:
            server.terminate()
            server.communicate()


@pytest.mark.parametrize("recording", ["demo"])
def test_the_demo_has_a_triaged_incident_with_its_fix(demo_client):
    (incident,) = demo_client.get("/api/v1/incidents").json()["incidents"]
    assert incident["brief"].startswith("checkout-api fails because feature-store")
    incident_path = f"/incidents/{incident['id']}"
    incident_page = demo_client.get(incident_path).text
    assert "Request: Roll feature-store back" in incident_page

    request_path = re.search(r'action="([^"]+/request)"', incident_page)[1]
    change_page = demo_client.post(request_path, data=read_offer_form(incident_page))
    assert "The diagnosis finds" in change_page.text
    assert demo_client.get(f"/conversations/{incident['conversation']}").url.path == incident_path
    assert f'href="{change_page.url.path}"' in demo_client.get("/audit").text


@pytest.mark.parametrize("recording", ["issuer_declines"])
def test_a_recording_without_an_alert_points_to_one_that_has_one(demo_client):
    assert "interlock serve --demo --open" in demo_client.get("/incidents").text

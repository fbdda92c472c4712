"""Five providers' client libraries against a stand-in that bills, throttles, pauses and cuts."""

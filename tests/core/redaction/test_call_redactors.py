"""What the redactor of a tool call carries from its readers to its result."""

from interlock.core.redaction import Redactor

SECRET = "Xk3v" + "Pq9LmZ27"


def test_a_result_hides_the_copy_of_a_secret_that_a_reader_found():
    call_redactor = Redactor(marker_key=b"key").copy_for_call()
    call_redactor.clean_text(f"password={SECRET}")
    assert SECRET in call_redactor.clean_text(f"retry with {SECRET}"), "a record must not depend on others"
    assert (
        call_redactor.copy_for_result("{}").clean_text(f"retry with {SECRET}") == "retry with <secret:copy>"
    )


def test_another_call_knows_nothing_of_it():
    redactor = Redactor(marker_key=b"key")
    redactor.copy_for_call().clean_text(f"password={SECRET}")
    assert SECRET in redactor.copy_for_call().copy_for_result("{}").clean_text(f"retry with {SECRET}")


def test_a_result_repeats_a_right_guess_like_a_wrong_one():
    result_redactor = Redactor(marker_key=b"key").copy_for_call().copy_for_result(f'{{"name": "{SECRET}"}}')
    redacted_text = result_redactor.clean_text(f"password={SECRET}\nno service is named {SECRET}")
    assert redacted_text == f"password=<secret:password>\nno service is named {SECRET}"


def test_a_keyed_digest_follows_the_text_and_the_key():
    digests = [
        Redactor(marker_key=key).compute_keyed_digest(text)
        for key, text in ((b"one", "a"), (b"one", "a"), (b"one", "b"), (b"two", "a"), (b"", "a"))
    ]
    assert digests[0] == digests[1]
    assert len(set(digests)) == 4

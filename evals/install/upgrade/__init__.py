"""The proof `install-upgrade`: the pods of the last release are upgraded with their data, and then used."""

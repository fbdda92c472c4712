"""Reads HCL, and evaluates Terraform code as far as its files allow. Nothing here runs a program."""

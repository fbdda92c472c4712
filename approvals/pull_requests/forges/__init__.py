"""Reads GitHub, GitLab, Gitea and Azure DevOps for the approvals service, and builds the requests that the mutator sends to
them.
"""

"""A declared request is a task that sends one HTTP call, which a reviewed file describes.

The chat service, the approvals service and the task's Job share these modules. None of them sends anything.
"""

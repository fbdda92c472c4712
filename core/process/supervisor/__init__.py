"""The process that starts a program under Landlock and seccomp, and stays outside to watch it.

`core.process.landlock` states the guarantees. The supervisor starts for every Git command, so it loads this package
under the name `supervisor`, without the rest of Interlock. Its modules import only each other and cheap parts of the
standard library.
"""

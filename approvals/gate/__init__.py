"""The trusted core: all code that can let a change run, or let fewer people sign it.

`review` builds a proposal and takes the votes, `rules` says who must sign, and `execution` sends the signed
writes once. The modules beside them define what is signed and stored, and which writes exist at all.
"""

"""The processes behind `interlock serve` and `interlock approvals`. Their app factories mount the surfaces."""

"""On-call tasks on a day of logs in real log stores."""

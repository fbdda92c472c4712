"""A declared request in the lab, against real Airflow."""
